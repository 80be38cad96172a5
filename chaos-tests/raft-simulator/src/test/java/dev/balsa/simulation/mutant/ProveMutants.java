package dev.balsa.simulation.mutant;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * {@code raft-simulator/mutants [--table FILE] [NAME...]}: runs all mutants, or those whose names contain a NAME, and
 * prints a Markdown table. With {@code --table}, also replaces the table between the markers in FILE.
 */
public final class ProveMutants {
    private static final Pattern TABLE =
            Pattern.compile("(<!-- mutants: begin -->\n).*(<!-- mutants: end -->)", Pattern.DOTALL);

    private ProveMutants() {}

    /** @throws IllegalStateException if a mutant was not found */
    public static void main(String[] arguments) throws Exception {
        List<String> names = new ArrayList<>(List.of(arguments));
        Path table = null;
        if (names.contains("--table")) {
            int at = names.indexOf("--table");
            names.remove(at);
            table = Path.of(names.remove(at));
        }
        List<Mutant> mutants = new MutantCatalogue(Path.of(""))
                .mutants().stream()
                        .filter(mutant -> names.isEmpty()
                                || names.stream().anyMatch(name -> mutant.name().contains(name)))
                        .toList();
        List<String> missed = new ArrayList<>();
        String text = prove(mutants, missed, System.err);
        System.out.print(text);
        if (table != null) {
            write(table, text);
        }
        if (!missed.isEmpty()) {
            throw new IllegalStateException("not found within " + MutantRunner.SEED_BUDGET + " seeds: " + missed);
        }
    }

    private static String prove(List<Mutant> mutants, List<String> missed, PrintStream progress)
            throws InterruptedException, ExecutionException {
        StringBuilder text = new StringBuilder();
        text.append("| mutant | what it does | first seed | CPU s | rule |\n|---|---|---|---|---|\n");
        try (ExecutorService workers =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
            List<Future<MutantRunner.@Nullable Detection>> runs = new ArrayList<>();
            mutants.forEach(mutant ->
                    runs.add(workers.submit(() -> MutantRunner.of(mutant).run(MutantRunner.SEED_BUDGET))));
            for (int i = 0; i < mutants.size(); i++) {
                Mutant mutant = mutants.get(i);
                MutantRunner.Detection found = runs.get(i).get();
                if (found == null) {
                    missed.add(mutant.name());
                }
                text.append(row(mutant, found));
                progress.println(row(mutant, found).strip());
            }
        }
        return text.toString();
    }

    private static String row(Mutant mutant, MutantRunner.@Nullable Detection found) {
        return found == null
                ? "| " + mutant.name() + " | " + mutant.description() + " | none | | |\n"
                : String.format(
                        Locale.ROOT,
                        "| %s | %s | %d | %.1f | %s |%n",
                        mutant.name(),
                        mutant.description(),
                        found.seed(),
                        found.seconds(),
                        found.invariant());
    }

    private static void write(Path file, String table) throws IOException {
        String before = Files.exists(file) ? Files.readString(file) : "";
        if (!TABLE.matcher(before).find()) {
            throw new IllegalStateException(
                    file + " has no mutant table markers; see docs/internals/raft-testing.md for an example");
        }
        Files.writeString(
                file,
                TABLE.matcher(before)
                        .replaceFirst(match -> match.group(1).replace("$", "\\$")
                                + table.replace("\\", "\\\\").replace("$", "\\$")
                                + match.group(2)));
    }
}
