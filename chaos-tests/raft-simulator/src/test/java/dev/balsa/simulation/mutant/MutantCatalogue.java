package dev.balsa.simulation.mutant;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the mutants in {@code src/mutants}, one per file: {@code #} lines describe it, {@code file:} names a {@code
 * raft} source, and {@code +} lines replace {@code -} lines. The directory is not a source or resource root, so it
 * cannot end up in a jar.
 */
final class MutantCatalogue {
    static final String SUFFIX = ".mutant";

    private final Path module;

    /** @param module the directory of this module */
    MutantCatalogue(Path module) {
        this.module = module;
    }

    /** In order of their names. */
    List<Mutant> mutants() {
        try (Stream<Path> files = Files.list(module.resolve("src/mutants"))) {
            return files.filter(file -> file.toString().endsWith(SUFFIX))
                    .sorted()
                    .map(MutantCatalogue::read)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Mutant read(Path file) {
        List<String> description = new ArrayList<>();
        List<String> original = new ArrayList<>();
        List<String> replacement = new ArrayList<>();
        String sourceFile = "";
        try {
            for (String line : Files.readAllLines(file)) {
                if (line.startsWith("#")) {
                    description.add(line.substring(1).strip());
                } else if (line.startsWith("file:")) {
                    sourceFile = line.substring("file:".length()).strip();
                } else if (line.startsWith("-")) {
                    original.add(content(line));
                } else if (line.startsWith("+")) {
                    replacement.add(content(line));
                } else {
                    throw new IllegalStateException(
                            file + " has a line that is neither # nor file: nor - nor +: " + line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String name = String.valueOf(file.getFileName());
        return new Mutant(
                name.substring(0, name.length() - SUFFIX.length()),
                String.join(" ", description),
                sourceFile,
                String.join("\n", original),
                String.join("\n", replacement));
    }

    /** Strips the sign and one space, preserving the source's indentation. */
    private static String content(String line) {
        return line.length() < 2 ? "" : line.substring(2);
    }
}
