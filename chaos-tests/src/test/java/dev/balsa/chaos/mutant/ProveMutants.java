package dev.balsa.chaos.mutant;

import dev.balsa.chaos.check.Anomaly;
import dev.balsa.chaos.command.ChaosMain;
import dev.balsa.chaos.plan.Plan;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * {@code chaos-tests/mutants --chaos NAME [OPTION...]} runs {@code balsa chaos run} against one mutant.
 *
 * <p>{@code chaos-tests/mutants [--runs N] [NAME...]} runs N seeds against each mutant and control, optionally filtered
 * by name substring, and prints a Markdown table. It fails if a mutant is detected in under 90% of runs or a control
 * ever gives an unexpected result. {@code --part K/N} selects the K-th of N equal shares of them.
 */
public final class ProveMutants {
    private static final Path HOME = Path.of("target/chaos/mutants").toAbsolutePath();
    private static final String RUNS = "10";

    private final List<String> names;
    private final int runs;
    private final Part part;
    private final ShortRun shortRun = new ShortRun(HOME);
    private final StringBuilder table = new StringBuilder(
            "| brokers | description | as expected | median s | slowest s | found " + "|\n|---|---|---|---|---|---|\n");
    private final StringBuilder tests = new StringBuilder();
    private boolean isProven = true;

    /** Deals out the slow items and the fast ones separately, so that all parts take about the same time. */
    private static final class Part {
        private final int number;
        private final int count;
        private int slowItems;
        private int fastItems;

        Part(String text) {
            String[] fields = text.split("/", 2);
            number = Integer.parseInt(fields[0]);
            count = fields.length == 2 ? Integer.parseInt(fields[1]) : 0;
            if (number < 1 || number > count) {
                throw new IllegalArgumentException("--part is " + text + "; give K/N, with K from 1 to N");
            }
        }

        boolean takesNext(boolean isSlow) {
            return (isSlow ? slowItems++ : fastItems++) % count == number - 1;
        }
    }

    private ProveMutants(List<String> names, int runs, Part part) {
        this.part = part;
        this.names = names;
        this.runs = runs;
    }

    /** @throws IllegalStateException if a mutant survives or a control fails */
    public static void main(String[] arguments) throws Exception {
        List<String> names = new ArrayList<>(List.of(arguments));
        if (names.size() > 1 && names.getFirst().equals("--chaos")) {
            chaos(names.get(1), names.subList(2, names.size()));
            return;
        }
        int runs = Integer.parseInt(removeOption(names, "--runs", RUNS));
        Part part = new Part(removeOption(names, "--part", "1/1"));
        new ProveMutants(names, runs, part).prove();
    }

    private static String removeOption(List<String> arguments, String option, String defaultValue) {
        int at = arguments.indexOf(option);
        if (at < 0) {
            return defaultValue;
        }
        arguments.remove(at);
        return arguments.remove(at);
    }

    private static void chaos(String name, List<String> options) throws Exception {
        for (ChaosMutant mutant : ChaosMutants.all()) {
            if (mutant.name().equals(name)) {
                List<String> command = new ArrayList<>(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-cp",
                        // Brokers inherit the class path of the harness.
                        compiled(mutant) + File.pathSeparator + System.getProperty("java.class.path"),
                        ChaosMain.class.getName(),
                        "chaos",
                        "run"));
                command.addAll(options);
                int exitCode = new ProcessBuilder(command).inheritIO().start().waitFor();
                System.out.println("exit code " + exitCode);
                return;
            }
        }
        throw new IllegalArgumentException("unknown mutant " + name);
    }

    private static Path compiled(ChaosMutant mutant) throws IOException {
        Path classes = HOME.resolve(mutant.name());
        Files.createDirectories(classes);
        ChaosMutants.compile(mutant, classes);
        return classes;
    }

    private void prove() throws Exception {
        for (ChaosMutant mutant : ChaosMutants.all()) {
            if (isWanted(mutant.name())
                    && (mutant.test() != null || !mutant.isSimulated())
                    && part.takesNext(mutant.test() == null)) {
                Path classes = compiled(mutant);
                if (mutant.test() != null) {
                    isProven &= row(mutant, mutant.test(), classes);
                    continue;
                }
                int detected = row(mutant.name(), mutant.description(), Controls::smoke, classes, mutant.finds(), true);
                isProven &= 10 * detected >= 9 * runs;
            }
        }
        for (Controls control : Controls.values()) {
            if (isWanted(control.text()) && part.takesNext(true)) {
                Set<Anomaly> anything = EnumSet.allOf(Anomaly.class);
                isProven &= row(
                                control.text(),
                                control.description(),
                                control::plan,
                                null,
                                anything,
                                control.expectsAnomaly())
                        == runs;
            }
        }
        if (!tests.isEmpty()) {
            System.out.println("| bug | description | detected by |\n|---|---|---|\n" + tests);
        }
        System.out.print(table);
        if (!isProven) {
            throw new IllegalStateException("a mutant survived or a control failed; see the table");
        }
    }

    private boolean isWanted(String name) {
        return names.isEmpty() || names.stream().anyMatch(name::contains);
    }

    /** Whether the test fails with the bug, and only with it. */
    private boolean row(ChaosMutant mutant, UnitTest test, Path classes) throws Exception {
        UnitTest.Outcome without = test.run(null);
        UnitTest.Outcome with = test.run(classes);
        boolean isExpected = without.tests() > 0
                && without.failed().isEmpty()
                && with.failed().contains(test.method());
        System.err.println(mutant + ": " + (isExpected ? "as expected, " : "UNEXPECTED, ") + with + ", without the bug "
                + without);
        String others = with.failed().size() > 1 ? " and " + (with.failed().size() - 1) + " more" : "";
        tests.append("| `" + mutant + "` | " + mutant.description() + " | "
                + (isExpected ? "`" + test.text() + "`" + others : "nothing") + " |\n");
        return isExpected;
    }

    /** Returns the number of runs with the expected result. */
    private int row(
            String name,
            String description,
            LongFunction<Plan> plans,
            @Nullable Path patch,
            Set<Anomaly> wanted,
            boolean expectsAnomaly)
            throws Exception {
        int expectedRuns = 0;
        List<Double> seconds = new ArrayList<>();
        Map<Anomaly, Integer> found = new EnumMap<>(Anomaly.class);
        for (int seed = 1; seed <= runs; seed++) {
            ShortRun.Outcome outcome = shortRun.run(name, plans.apply(seed), patch, wanted, expectsAnomaly);
            boolean isDetected = !outcome.wanted().isEmpty();
            boolean isExpected = expectsAnomaly ? isDetected : !isDetected && !outcome.isVoid();
            expectedRuns += isExpected ? 1 : 0;
            seconds.add(outcome.seconds());
            outcome.wanted().forEach(anomaly -> found.merge(anomaly, 1, Integer::sum));
            System.err.printf(
                    Locale.ROOT,
                    "%s, seed %d: %s after %.1f s, %s, besides %s; %s%n",
                    name,
                    seed,
                    isExpected ? "as expected" : "UNEXPECTED",
                    outcome.seconds(),
                    texts(outcome.wanted()),
                    texts(outcome.others()),
                    outcome.summary());
        }
        seconds.sort(null);
        List<String> anomalies = new ArrayList<>();
        found.forEach((anomaly, count) -> anomalies.add(anomaly.text() + " " + count));
        table.append(String.format(
                Locale.ROOT,
                "| `%s` | %s | %s %d of %d | %.0f | %.0f | %s |%n",
                name,
                description,
                expectsAnomaly ? "detected" : "clean",
                expectedRuns,
                runs,
                seconds.get(seconds.size() / 2),
                seconds.getLast(),
                String.join(", ", anomalies)));
        return expectedRuns;
    }

    private static List<String> texts(Set<Anomaly> anomalies) {
        return anomalies.stream().map(Anomaly::text).sorted().toList();
    }
}
