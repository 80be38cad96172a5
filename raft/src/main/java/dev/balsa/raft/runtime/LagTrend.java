package dev.balsa.raft.runtime;

/**
 * Tracks whether a replica gains on its leader. Catch-up yields to other writes only while it does, so that it ends
 * even if the log grows faster than background work may run.
 */
final class LagTrend {
    private long lowestEntries = Long.MAX_VALUE;

    boolean isShrinking(long lagEntries) {
        return lagEntries < lowestEntries;
    }

    void onStep(long lagEntries) {
        lowestEntries = Math.min(lowestEntries, lagEntries);
    }

    void reset() {
        lowestEntries = Long.MAX_VALUE;
    }
}
