package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.Randomness;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides where the worker threads of a run pause, and for how long. One worker pauses at a time, since the simulation
 * continues on its stack.
 */
final class WorkerPauses {
    /**
     * A point just before or after a file operation.
     *
     * @param operation its name and the extension of its file
     */
    record Point(int host, String worker, String operation) {}

    interface Policy {
        /**
         * Returns the length of the pause, or 0.
         *
         * @param pausedUs how long the current task has already paused
         */
        long pauseUs(Point point, long pausedUs);
    }

    /** Below the election timeout, since the journal waits meanwhile. */
    private static final long MAX_TASK_US = 400_000;

    /** Two ticks of the event loop. */
    private static final long MAX_PAUSE_US = 100_000;

    /** Repairs are so rare and short that every visit counts. */
    private static final double REPAIR_PROBABILITY = 0.6;

    private static final double FIRST_VISIT_PROBABILITY = 0.25;
    private static final double MIN_PROBABILITY = 0.001;

    private Policy policy = (_, _) -> 0;
    private boolean isEnabled;
    private boolean isPaused;

    /** Prefers the points that a broker has rarely reached. */
    static Policy random(Randomness random) {
        Map<Point, Integer> visits = new HashMap<>();
        return (point, pausedUs) -> {
            int visit = visits.merge(point, 1, Integer::sum);
            boolean isRepair =
                    point.worker().equals("balsa-repair-") && point.operation().endsWith(".log");
            double probability = isRepair ? REPAIR_PROBABILITY : FIRST_VISIT_PROBABILITY / visit;
            if (!random.chance(Math.max(MIN_PROBABILITY, probability))) {
                return 0;
            }
            long maxUs = isRepair || random.chance(0.5) ? MAX_PAUSE_US : MAX_PAUSE_US / 20;
            return Math.min(random.between(1, maxUs), MAX_TASK_US - pausedUs);
        };
    }

    void enable(Policy chosen) {
        policy = chosen;
        isEnabled = true;
    }

    boolean mayPause() {
        return isEnabled && !isPaused;
    }

    long pauseUs(Point point, long pausedUs) {
        return policy.pauseUs(point, pausedUs);
    }

    /** Runs the rest of the simulation, during which no other worker pauses. */
    void during(Runnable simulation) {
        isPaused = true;
        try {
            simulation.run();
        } finally {
            isPaused = false;
        }
    }
}
