package dev.balsa.chaos.run;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.nemesis.Nemesis;
import dev.balsa.chaos.nemesis.PlanTime;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.run.StepGuard.Step;
import dev.balsa.chaos.workload.Load;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Takes a load through the phases of a run against real brokers, and records them in the history.
 *
 * @param progress receives one line per phase, and whenever the plan waits
 */
public record Phases(HistoryWriter history, Load load, Consumer<String> progress) {
    /** The time that a healed cluster has to become healthy. */
    public static final Duration HEAL_TIMEOUT = Duration.ofSeconds(60);

    static final long READ_TIMEOUT_MS = 60_000;
    /** Duration of traffic after healing, to detect partitions that do not recover. */
    private static final long RECOVERY_TRAFFIC_MS = 5_000;
    /** The most that a run is extended for a workload with too few operations, as on a slow machine. */
    private static final long MAX_EXTENSION_MS = 30_000;

    private static final long POLL_MS = 250;
    /** Allows for several rebalances that each wait for a session to expire. */
    private static final long KAFKA_PROGRESS_TIMEOUT_MS = 120_000;

    /** Starts the load and lets it run without faults. */
    public void quiet(long durationMs) throws IOException, InterruptedException {
        begin(Phase.QUIET, "traffic without faults");
        load.start();
        PlanTime.elapse(durationMs);
        load.awaitKafkaProgress(KAFKA_PROGRESS_TIMEOUT_MS);
    }

    /**
     * Injects and heals the plan's faults, closes the nemesis, and lets the load run for a while longer.
     *
     * @param awaitStarted runs before the time for recovery starts
     * @return false if {@code shouldStop} ended the run
     */
    public boolean faults(Nemesis nemesis, Plan plan, BooleanSupplier shouldStop, Runnable awaitStarted)
            throws IOException, InterruptedException {
        try (nemesis) {
            nemesis.resolveTargets(plan);
            begin(Phase.FAULTS, plan.faults().size() + " faults in " + plan.durationMs() / 1_000 + " s");
            int injected = nemesis.run(plan, shouldStop, progress);
            if (shouldStop.getAsBoolean()) {
                progress.accept("stopping early");
                return false;
            }
            awaitStarted.run();
            begin(Phase.HEALED, injected + " faults injected and healed");
        }
        PlanTime.elapse(RECOVERY_TRAFFIC_MS);
        return true;
    }

    /**
     * Runs the final read. If the cluster does not recover, the history ends with the cause, for the checker to report.
     *
     * @param beforeEnd adds the last events, whether or not the read succeeded
     * @return whether every step succeeded
     */
    public boolean finish(StepGuard guard, Step awaitHealth, Step beforeEnd) throws IOException, InterruptedException {
        boolean hasResumed = guard.attempt(() -> load.awaitKafkaProgress(KAFKA_PROGRESS_TIMEOUT_MS));
        boolean isRead = guard.attempt(() -> {
            awaitHealth.run();
            for (long ms = 0; ms < MAX_EXTENSION_MS && !history.hasEnoughSuccesses(); ms += POLL_MS) {
                PlanTime.elapse(POLL_MS);
            }
            load.stop();
            begin(Phase.FINAL_READ, "reading everything");
            load.readAll(READ_TIMEOUT_MS);
        });
        beforeEnd.run();
        if (hasResumed && isRead) {
            begin(Phase.END, "done");
        }
        return hasResumed && isRead;
    }

    private void begin(Phase phase, String message) {
        history.event(new HistoryEvent.PhaseBegan(phase));
        progress.accept(message);
    }
}
