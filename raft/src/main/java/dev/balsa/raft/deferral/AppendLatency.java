package dev.balsa.raft.deferral;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftCore;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how long a broker takes to store a small append, as its leaders on one event loop see it. Like TCP's
 * estimator of the round-trip time, it times one append at a time and smooths the samples.
 */
final class AppendLatency {
    /** The estimate of a broker on which no commit should depend. */
    static final long TOO_SLOW = Long.MAX_VALUE;

    private record Timed(RaftCore leader, ReplicaId replica, long index, long sentNanos) {}

    private final DeferralLimits limits;
    private @Nullable Timed timed;

    /** Negative before the first sample. */
    private long smoothedNanos = -1;

    AppendLatency(DeferralLimits limits) {
        this.limits = limits;
    }

    void onSent(RaftCore leader, ReplicaId replica, long index, long nowNanos) {
        if (timed == null) {
            timed = new Timed(leader, replica, index, nowNanos);
        }
    }

    /** Times an append whose commit is late instead, if the replica still lacks it. */
    void onLateCommit(RaftCore leader, ReplicaId replica, long index, long sentNanos) {
        if (leader.matchIndex(replica) < index) {
            timed = new Timed(leader, replica, index, sentNanos);
        }
    }

    /** Takes a sample if the timed append was stored. One that was lost must not stop the sampling, so it expires. */
    void poll(long nowNanos) {
        Timed current = timed;
        if (current == null) {
            return;
        }
        long matchIndex = current.leader().matchIndex(current.replica());
        long elapsedNanos = nowNanos - current.sentNanos();
        if (matchIndex < 0) {
            timed = null;
        } else if (matchIndex >= current.index() || elapsedNanos >= limits.maxDelayNanos()) {
            timed = null;
            addSample(Math.clamp(elapsedNanos, 0, limits.maxDelayNanos()));
        }
    }

    /** A late sample weighs more, so that one is enough to prefer another follower. */
    private void addSample(long nanos) {
        smoothedNanos +=
                smoothedNanos < 0 ? nanos - smoothedNanos : (nanos - smoothedNanos) / (nanos >= timeoutNanos() ? 2 : 4);
    }

    /** Returns {@link #TOO_SLOW} if the latency is unknown or too high, or while the timed append is late. */
    long estimateNanos(long nowNanos) {
        boolean isLate = timed != null && nowNanos - timed.sentNanos() >= timeoutNanos();
        return isLate || smoothedNanos < 0 || smoothedNanos > limits.maxLatencyNanos() ? TOO_SLOW : smoothedNanos;
    }

    /** The time after which an append counts as late. */
    long timeoutNanos() {
        return Math.clamp(2 * smoothedNanos, limits.minTimeoutNanos(), limits.maxTimeoutNanos());
    }
}
