package dev.balsa.log.mutant;

import dev.balsa.mutation.MutantCompiler;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * A bug.
 *
 * @param name for people and reports
 * @param sourceFile under the module's source root
 * @param probe finds it within some seeds: says what is wrong, or nothing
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
