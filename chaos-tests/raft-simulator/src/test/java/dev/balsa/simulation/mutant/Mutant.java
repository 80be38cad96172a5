package dev.balsa.simulation.mutant;

import dev.balsa.mutation.MutantCompiler;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A deliberate bug, defined as a source replacement.
 *
 * @param name shown in reports
 * @param description the bug's effect and the projects that had it
 * @param sourceFile path under the source root of {@code raft}
 * @param original text that occurs exactly once in the file
 * @param replacement the mutated text
 */
record Mutant(String name, String description, String sourceFile, String original, String replacement) {
    Map<String, byte[]> compile() throws IOException {
        return MutantCompiler.compile(
                name, Path.of("../../raft/src/main/java", sourceFile), List.of(new Edit(original, replacement)));
    }

    @Override
    public String toString() {
        return name;
    }
}
