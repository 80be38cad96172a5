package dev.balsa.broker.queue.leader;

import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.TimeUnit;

/**
 * The clocks of one leadership. Its monotonic time is positive, so that deadlines can be sorted and 0 means at once.
 */
final class QueueClock {
    static final long NEVER = Long.MAX_VALUE;

    private final MonotonicClock monotonic;
    private final ClusterClock cluster;
    private final long originNanos;

    QueueClock(MonotonicClock monotonic, ClusterClock cluster) {
        this.monotonic = monotonic;
        this.cluster = cluster;
        this.originNanos = monotonic.nanos() - 1;
    }

    long nanos() {
        return monotonic.nanos() - originNanos;
    }

    long inMs(long delayMs) {
        return nanos() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    }

    ClusterTime clusterTime() {
        return cluster.now();
    }
}
