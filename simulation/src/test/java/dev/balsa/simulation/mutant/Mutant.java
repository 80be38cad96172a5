package dev.balsa.simulation.mutant;

import dev.balsa.mutation.MutantCompiler;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A bug of one line.
 *
 * @param name for people and reports
 * @param meaning what the bug does, and who had it
 * @param sourceFile under the source root of {@code raft}
 * @param original text that occurs exactly once in it
 * @param replacement what stands there instead
 */
record Mutant(String name, String meaning, String sourceFile, String original, String replacement) {
    Map<String, byte[]> compile() throws IOException {
        return MutantCompiler.compile(
                name, Path.of("../raft/src/main/java", sourceFile), List.of(new Edit(original, replacement)));
    }

    @Override
    public String toString() {
        return name;
    }
}
