package dev.balsa.chaos.command;

import dev.balsa.chaos.coverage.Counter;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.MigrationEvent;
import dev.balsa.chaos.coverage.MigrationInvariant;
import dev.balsa.chaos.simulated.MigrationRun;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.simulation.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Implements {@code balsa simulate --migrations}. Its methods return the exit code.
 *
 * @param verbose prints every event of a replay, otherwise a line for every seed
 */
record MigrationSimulator(boolean verbose, Terminal terminal) {
    static final int SEEDS_FOR_ALL_COUNTERS = 100;

    int runSeeds(long from, int seeds, int threads) throws InterruptedException {
        Coverage total = new Coverage();
        List<Long> failed = new ArrayList<>();
        Seeds.run(from, seeds, threads, seed -> MigrationRun.run(seed, null), result -> {
            if (result.violation() != null) {
                failed.add(result.seed());
            }
            if (verbose || result.violation() != null) {
                terminal.progress(result.toString());
            } else if ((result.seed() - from + 1) % 25 == 0) {
                terminal.progress((result.seed() - from + 1) + " of " + seeds + " seeds");
            }
            total.add(result.coverage());
            return true;
        });
        List<String> unreached = new ArrayList<>(print("CHECKER", MigrationInvariant.values(), total));
        unreached.addAll(print("EVENT", MigrationEvent.values(), total));
        if (!unreached.isEmpty()) {
            terminal.line("never reached: " + String.join(", ", unreached));
        }
        failed.stream()
                .findFirst()
                .ifPresent(seed -> terminal.line("reproduce: balsa simulate --migrations --verbose --replay " + seed));
        boolean passed = failed.isEmpty() && (unreached.isEmpty() || seeds < SEEDS_FOR_ALL_COUNTERS);
        terminal.result(
                Json.of("passed", passed, "seeds", seeds, "failed_seeds", failed, "unreached", unreached),
                seeds + " seeds, " + failed.size() + " violations");
        return passed ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Returns the names of the counters that are zero. */
    private List<String> print(String heading, Counter[] counters, Coverage total) {
        Table table = new Table(heading, "COUNT");
        Arrays.stream(counters).forEach(counter -> table.row(counter.text(), total.get(counter)));
        table.lines().forEach(terminal::line);
        terminal.line("");
        return Arrays.stream(counters)
                .filter(counter -> total.get(counter) == 0)
                .map(Counter::text)
                .toList();
    }

    int replay(long seed) {
        MigrationRun.Result result = MigrationRun.run(seed, verbose ? terminal::line : null);
        boolean passed = result.violation() == null;
        if (result.violation() != null && result.violation().getCause() != null) {
            // The message of an unexpected exception does not say where it was thrown.
            Arrays.stream(result.violation().getCause().getStackTrace())
                    .forEach(frame -> terminal.line("  at " + frame));
        }
        terminal.result(Json.of("seed", seed, "passed", passed, "summary", result.toString()), result.toString());
        return passed ? ExitCode.OK : ExitCode.FAILED;
    }
}
