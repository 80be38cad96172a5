package dev.balsa.chaos.command;

import dev.balsa.cli.Terminal;
import dev.balsa.simulation.SeedResult;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Reports simulation progress every few seconds, and failed seeds immediately. */
final class Progress {
    private static final long REPORT_INTERVAL_NANOS = 5_000_000_000L;

    private final Terminal terminal;
    private final int seeds;
    private final boolean verbose;
    private final LongSupplier nanoTime;
    private final long startedNanos;
    private long reportedNanos;
    private int done;
    private int failed;
    private long simulatedMs;
    private long events;

    /** @param nanoTime used only to report speed; no result depends on it */
    Progress(Terminal terminal, int seeds, boolean verbose, LongSupplier nanoTime) {
        this.terminal = terminal;
        this.seeds = seeds;
        this.verbose = verbose;
        this.nanoTime = nanoTime;
        this.startedNanos = nanoTime.getAsLong();
        this.reportedNanos = startedNanos;
    }

    /** @return always true: the run continues after a failed seed */
    boolean onSeedDone(SeedResult result) {
        done++;
        simulatedMs += result.simulatedMs();
        events += result.events();
        if (!result.passed()) {
            failed++;
        }
        if (verbose || !result.passed()) {
            terminal.progress(result.toString());
        }
        long now = nanoTime.getAsLong();
        if (now - reportedNanos >= REPORT_INTERVAL_NANOS) {
            reportedNanos = now;
            terminal.progress(String.format(
                    Locale.ROOT,
                    "%d of %d seeds, %d failed, %d events, %.0f s simulated in %.0f s",
                    done,
                    seeds,
                    failed,
                    events,
                    simulatedMs / 1e3,
                    elapsedSeconds()));
        }
        return true;
    }

    double elapsedSeconds() {
        return (nanoTime.getAsLong() - startedNanos) / 1e9;
    }
}
