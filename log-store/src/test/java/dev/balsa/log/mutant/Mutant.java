package dev.balsa.log.mutant;

import dev.balsa.mutation.MutantCompiler;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * A deliberately injected bug.
 *
 * @param name used in reports
 * @param sourceFile relative to the module's source root
 * @param probe detects the bug for some seed; returns the failure, or an empty string
 */
record Mutant(String name, String sourceFile, Class<? extends LongFunction<String>> probe, List<Edit> edits) {
    Map<String, byte[]> compile() throws IOException {
        return MutantCompiler.compile(name, Path.of("src/main/java", sourceFile), edits);
    }

    @Override
    public String toString() {
        return name;
    }
}
