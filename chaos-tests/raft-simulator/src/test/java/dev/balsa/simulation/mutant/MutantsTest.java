package dev.balsa.simulation.mutant;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.core.RaftCore;
import dev.balsa.simulation.Simulation;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the simulator detects mutants within a few seeds. Runs a time-limited subset that rotates daily; {@code
 * -Dbalsa.mutants.rotation=<number>} overrides the rotation and {@code raft-simulator/mutants} runs them all.
 */
@Tag("full")
class MutantsTest {
    private static final List<Mutant> ALL = new MutantCatalogue(Path.of("")).mutants();
    private static final int MIN_MUTANTS = 3;
    private static final Duration BUDGET = Duration.ofSeconds(20);

    @TestFactory
    Stream<DynamicTest> mutantsAreDetected() {
        long rotation = Long.getLong(
                "balsa.mutants.rotation", LocalDate.now(ZoneOffset.UTC).toEpochDay() * MIN_MUTANTS);
        List<Mutant> rotated = new ArrayList<>(ALL);
        Collections.rotate(rotated, -Math.floorMod(rotation, ALL.size()));
        long startedNanos = System.nanoTime();
        return rotated.stream()
                .takeWhile(mutant ->
                        rotated.indexOf(mutant) < MIN_MUTANTS || System.nanoTime() - startedNanos < BUDGET.toNanos())
                .map(mutant -> DynamicTest.dynamicTest(mutant.name(), () -> find(mutant)));
    }

    private static void find(Mutant mutant) throws Exception {
        MutantRunner.Detection found = MutantRunner.of(mutant).run(MutantRunner.SEED_BUDGET);
        assertNotNull(found, () -> "no seed of " + MutantRunner.SEED_BUDGET + " finds the mutant " + mutant);
        System.out.printf(
                Locale.ROOT,
                "mutant %-44s seed %3d %6.2f s  %s%n",
                mutant,
                found.seed(),
                found.seconds(),
                found.invariant());
    }

    @Test
    void catalogueHasEnoughMutants() {
        assertTrue(ALL.size() >= 15, () -> "only " + ALL);
    }

    /** Only a subset runs each day, but a source change can break any mutant. */
    @Test
    void allMutantsApplyAndCompile() throws Exception {
        MutantCatalogue catalogue = new MutantCatalogue(Path.of(""));
        for (Mutant mutant : ALL) {
            assertFalse(mutant.description().isEmpty(), () -> mutant + " has no description");
            assertFalse(mutant.original().equals(mutant.replacement()), () -> mutant + " changes nothing");
            assertFalse(mutant.compile().isEmpty());
        }
    }

    /** Rules out failures caused by the class loading itself. */
    @Test
    void unmutatedCorePasses() throws Exception {
        assertNull(MutantRunner.unmutated().run(10));
    }

    /** Failures must be reproducible. */
    @Test
    void aFailureIsTheSameInAnotherJvm(@TempDir Path mutated) throws Exception {
        Mutant mutant = ALL.stream()
                .filter(each -> each.name().equals("half-is-a-majority"))
                .findFirst()
                .orElseThrow();
        MutantRunner runner = MutantRunner.of(mutant);
        MutantRunner.Detection found = runner.run(MutantRunner.SEED_BUDGET);
        assertNotNull(found);
        for (Map.Entry<String, byte[]> type : runner.classes().entrySet()) {
            Path file = mutated.resolve(type.getKey().replace('.', '/') + ".class");
            Files.createDirectories(file.getParent());
            Files.write(file, type.getValue());
        }
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-cp",
                        mutated + File.pathSeparator + System.getProperty("java.class.path"),
                        SeedProbe.class.getName(),
                        String.valueOf(found.seed()))
                .redirectErrorStream(true)
                .start();
        String printed = new String(other.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, other.waitFor(), printed);
        assertEquals(found.result(), printed.stripTrailing());
    }

    @Test
    void mutantsAreNotShipped() throws IOException {
        for (Class<?> shipped : List.of(Simulation.class, RaftCore.class)) {
            List<String> names = names(Path.of(URI.create(
                    shipped.getProtectionDomain().getCodeSource().getLocation().toString())));
            assertTrue(names.contains(shipped.getName().replace('.', '/') + ".class"), names::toString);
            assertEquals(
                    List.of(),
                    names.stream()
                            .filter(name -> name.toLowerCase(Locale.ROOT).contains("mutant"))
                            .toList());
        }
        for (Mutant mutant : ALL) {
            assertNull(MutantsTest.class.getResource("/" + mutant.name() + MutantCatalogue.SUFFIX));
        }
    }

    /** Lists the entries of a jar or class directory. */
    private static List<String> names(Path jarOrDirectory) throws IOException {
        if (Files.isRegularFile(jarOrDirectory)) {
            try (ZipFile jar = new ZipFile(jarOrDirectory.toFile())) {
                return jar.stream().map(ZipEntry::getName).toList();
            }
        }
        try (Stream<Path> files = Files.walk(jarOrDirectory)) {
            return files.map(file -> jarOrDirectory.relativize(file).toString()).toList();
        }
    }
}
