package dev.balsa.chaos.mutant;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.mutation.MutantCompiler;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A deliberately injected bug.
 *
 * @param edits by source file, whose path is relative to the project root
 * @param test the test that detects it; null if chaos runs do
 * @param finds the anomalies that count as detection; empty if a test detects it
 * @param simulatedFaults plan lines with which the whole-cluster simulator detects it; empty if that takes real
 *     processes or a test
 * @param load the simulator's features
 * @param violates the invariants and anomalies with which the simulator detects it, in place of {@code finds}
 * @param seeds seeds that are known to detect it
 */
record ChaosMutant(
        String name,
        String description,
        Map<String, List<Edit>> edits,
        @Nullable UnitTest test,
        Set<Anomaly> finds,
        List<String> simulatedFaults,
        List<String> load,
        List<String> violates,
        List<Long> seeds) {
    boolean isSimulated() {
        return !simulatedFaults.isEmpty() || !violates.isEmpty();
    }

    Map<String, byte[]> compile() throws IOException {
        Map<String, byte[]> classes = new TreeMap<>();
        for (Map.Entry<String, List<Edit>> file : edits.entrySet()) {
            classes.putAll(MutantCompiler.compile(name, Path.of("..", file.getKey()), file.getValue()));
        }
        return classes;
    }

    @Override
    public String toString() {
        return name;
    }
}
