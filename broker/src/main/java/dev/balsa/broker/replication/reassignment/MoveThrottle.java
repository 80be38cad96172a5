package dev.balsa.broker.replication.reassignment;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.CatchUpThrottle;
import dev.balsa.raft.runtime.MonotonicClock;

/**
 * This broker's budget for copying records to the new replicas of reassignments: a token bucket that all partitions
 * share. A replica that replaces a lost disk is exempt, because its partition is a voter short until it has caught up.
 * Thread-safe.
 */
public final class MoveThrottle implements CatchUpThrottle {

    /** The budget that accumulates while nothing is copied. Two Raft ticks, so that a late tick loses none of it. */
    private static final double BURST_SECONDS = 0.1;

    /** Bounds the budget that new writes add while learners are too slow to use it. */
    private static final double MAX_CREDIT_BYTES = 8 << 20;

    private final MetadataSource metadata;
    private final MonotonicClock clock;

    /** Negative after a read that exceeded the budget. */
    private double balanceBytes;

    private long refilledNanos;

    public MoveThrottle(MetadataSource metadata, MonotonicClock clock) {
        this.metadata = metadata;
        this.clock = clock;
        this.refilledNanos = clock.nanos();
    }

    @Override
    public boolean appliesTo(RaftGroupId group, ReplicaId learner) {
        MetadataImage image = metadata.image();
        PartitionAssignment assignment =
                image.membership().throttleBytesPerSecond() == 0 ? null : image.partition(group);
        return assignment != null && !assignment.partition().currentBrokers().contains(learner.brokerId());
    }

    @Override
    public synchronized boolean tryAcquire(int bytes) {
        long nowNanos = clock.nanos();
        double rate = rate();
        if (balanceBytes < rate * BURST_SECONDS) {
            balanceBytes =
                    Math.min(rate * BURST_SECONDS, balanceBytes + rate * (double) (nowNanos - refilledNanos) / 1e9);
        }
        refilledNanos = nowNanos;
        if (balanceBytes < 0) {
            return false;
        }
        balanceBytes -= bytes;
        return true;
    }

    @Override
    public synchronized void release(long bytes) {
        balanceBytes = Math.min(balanceBytes + (double) bytes, rate() * BURST_SECONDS + MAX_CREDIT_BYTES);
    }

    private double rate() {
        return (double) metadata.image().membership().throttleBytesPerSecond();
    }
}
