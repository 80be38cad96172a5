package dev.balsa.chaos.history;

import java.util.List;

/**
 * The first line of a history, which describes the run.
 *
 * @param name the name of the run or scenario
 * @param plan the lines of the fault plan
 * @param replay the command that reproduces the run, or empty
 * @param started ISO-8601 start time, for display
 * @param recordsElections whether the history contains every leader change
 * @param minimumActivity the thresholds below which the run is inconclusive
 */
public record HistoryHeader(
        String name,
        long seed,
        int brokers,
        List<String> plan,
        String replay,
        String started,
        boolean recordsElections,
        MinimumActivity minimumActivity,
        Limits limits) {
    /** The version of the format that this code writes, and the newest it reads. */
    public static final int VERSION = 2;

    public HistoryHeader {
        plan = List.copyOf(plan);
    }

    /**
     * @param operations records sent or returned
     * @param faults faults injected
     */
    public record MinimumActivity(long operations, int faults) {
        /** Applies when the header sets no minimum, so that a trivial history cannot pass. */
        public static final MinimumActivity DEFAULT = new MinimumActivity(1000, 1);
    }

    /**
     * @param gapMs the shortest gap between acknowledgements that counts as unavailability
     * @param recoveryMs the time allowed for each partition to recover after all faults are healed
     */
    public record Limits(int gapMs, int recoveryMs) {
        public static final Limits DEFAULT = new Limits(100, 5000);
    }
}
