package dev.balsa.chaos.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that every mutant still applies to the sources and that none is shipped. */
class ChaosMutantsTest {
    @TempDir
    private Path directory;

    static List<ChaosMutant> mutants() throws IOException {
        return ChaosMutants.all();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void compiles(ChaosMutant mutant) throws IOException {
        ChaosMutants.compile(mutant, directory);
        try (Stream<Path> files = Files.walk(directory)) {
            assertTrue(files.anyMatch(file -> file.toString().endsWith(".class")));
        }
        boolean needsAnomalies = mutant.test() == null && mutant.violates().isEmpty();
        assertEquals(needsAnomalies, !mutant.finds().isEmpty());
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isDocumented(ChaosMutant mutant) throws IOException {
        assertTrue(Files.readString(Path.of("../docs/internals/cluster-testing.md"))
                .contains("`" + mutant.name() + "`"));
    }

    @Test
    void mutantsAreNotShipped() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("target/classes"))) {
            assertTrue(files.noneMatch(file -> file.toString().contains("mutant")));
        }
    }
}
