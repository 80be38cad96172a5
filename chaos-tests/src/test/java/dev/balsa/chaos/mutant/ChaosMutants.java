package dev.balsa.chaos.mutant;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.mutation.MutantCompiler.Edit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Loads the mutants in {@code src/mutants}, one per file. {@code #} lines describe the bug, {@code finds:} lists the
 * expected anomalies, {@code test:} names a module, test class and method, and {@code file:} the source file of the
 * edits after it. {@code -} lines are replaced by the following {@code +} lines. Each {@code simulate:} line is a fault
 * in the plan that {@link SimulatedMutantsTest} runs, and {@code load:} lists the features of its seeds. Without such a
 * line each seed draws its own faults. Seeds run, beginning with {@code seeds:}, until one shows an invariant violation
 * or an anomaly that {@code violates:} or {@code finds:} names. {@code load: fast} selects the fast mix.
 */
final class ChaosMutants {
    private static final String SUFFIX = ".mutant";

    private ChaosMutants() {}

    /** Returns the mutants sorted by name. The working directory must be the module's. */
    static List<ChaosMutant> all() throws IOException {
        List<ChaosMutant> mutants = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of("src/mutants"))) {
            for (Path file : files.sorted().toList()) {
                mutants.add(read(file));
            }
        }
        return mutants;
    }

    private static ChaosMutant read(Path file) throws IOException {
        List<String> description = new ArrayList<>();
        Map<String, List<Edit>> files = new TreeMap<>();
        List<Edit> edits = new ArrayList<>();
        Set<Anomaly> finds = EnumSet.noneOf(Anomaly.class);
        List<String> simulatedFaults = new ArrayList<>();
        List<String> load = List.of();
        List<String> violates = new ArrayList<>();
        List<Long> seeds = new ArrayList<>();
        UnitTest test = null;
        StringBuilder original = new StringBuilder();
        StringBuilder replacement = new StringBuilder();
        for (String line : Files.readAllLines(file)) {
            if (line.startsWith("#")) {
                description.add(line.substring(1).strip());
            } else if (line.startsWith("finds:")) {
                words(line).forEach(word -> finds.add(anomaly(word)));
            } else if (line.startsWith("test:")) {
                List<String> words =
                        List.of(line.substring("test:".length()).strip().split(" ", -1));
                test = new UnitTest(words.get(0), words.get(1), words.get(2));
            } else if (line.startsWith("simulate:")) {
                simulatedFaults.add(line.substring("simulate:".length()).strip());
            } else if (line.startsWith("violates:")) {
                violates.addAll(words(line));
            } else if (line.startsWith("seeds:")) {
                words(line).forEach(word -> seeds.add(Long.valueOf(word)));
            } else if (line.startsWith("load:")) {
                load = words(line);
            } else if (line.startsWith("file:")) {
                endEdit(edits, original, replacement);
                edits = new ArrayList<>();
                files.put(line.substring("file:".length()).strip(), edits);
            } else if (line.startsWith("- ")) {
                endEdit(edits, original, replacement);
                original.append(line.substring(2)).append('\n');
            } else if (line.startsWith("+ ")) {
                replacement.append(line.substring(2)).append('\n');
            } else {
                throw new IllegalStateException(file + " has a line of an unknown kind: " + line);
            }
        }
        endEdit(edits, original, replacement);
        String name = String.valueOf(file.getFileName());
        return new ChaosMutant(
                name.substring(0, name.length() - SUFFIX.length()),
                String.join(" ", description),
                files,
                test,
                finds,
                simulatedFaults,
                load,
                violates,
                seeds);
    }

    /** Adds the edit whose lines have been read, if it has its replacement. */
    private static void endEdit(List<Edit> edits, StringBuilder original, StringBuilder replacement) {
        if (!replacement.isEmpty()) {
            edits.add(new Edit(original.toString(), replacement.toString()));
            original.setLength(0);
            replacement.setLength(0);
        }
    }

    private static List<String> words(String line) {
        return Arrays.stream(line.substring(line.indexOf(':') + 1).split(",", -1))
                .map(String::strip)
                .toList();
    }

    private static Anomaly anomaly(String text) {
        return Arrays.stream(Anomaly.values())
                .filter(anomaly -> anomaly.text().equals(text))
                .findFirst()
                .orElseThrow();
    }

    /** Puts the classes of the mutated source files into this directory, which must exist. */
    static void compile(ChaosMutant mutant, Path directory) throws IOException {
        for (Map.Entry<String, byte[]> compiled : mutant.compile().entrySet()) {
            Path file = directory.resolve(compiled.getKey().replace('.', '/') + ".class");
            Files.createDirectories(file.getParent());
            Files.write(file, compiled.getValue());
        }
    }
}
