package dev.balsa.raft.core;

/**
 * Numbers a leader's heartbeat rounds and records their send ticks. A response confirms leadership as of the time its
 * round was sent, not the time the response arrived.
 */
final class HeartbeatRounds {
    // Ring buffer of recent rounds. The capacity is a power of two.
    private final long[] sentTicks;
    private long latest;
    private long latestPeriodic;

    HeartbeatRounds(RaftSettings settings) {
        int minCapacity = 2 + settings.electionTicksMax() / settings.heartbeatTicks();
        this.sentTicks = new long[Integer.highestOneBit(minCapacity) * 2];
    }

    /** Starts a round on the heartbeat interval. Only periodic rounds are used to detect lost messages. */
    long beginPeriodic(long tick) {
        latestPeriodic = begin(tick);
        return latestPeriodic;
    }

    /** Starts an on-demand round for ReadIndex, at most one per round trip. */
    long begin(long tick) {
        latest++;
        sentTicks[slot(latest)] = tick;
        return latest;
    }

    /** The latest round, or 0. */
    long latest() {
        return latest;
    }

    /** The latest periodic round, or 0. */
    long latestPeriodic() {
        return latestPeriodic;
    }

    /** Whether this round was sent and is still in the ring buffer. */
    boolean isKnown(long round) {
        return round >= 1 && round <= latest && round > latest - sentTicks.length;
    }

    long sentTick(long round) {
        return sentTicks[slot(round)];
    }

    private int slot(long round) {
        return (int) round & (sentTicks.length - 1);
    }
}
