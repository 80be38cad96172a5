package dev.balsa.broker.partition.state;

import dev.balsa.broker.replication.statemachine.TableSweep;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expired producers from this broker's replicas by the cluster's time, also from partitions that receive no
 * writes, and takes heap back from idle replicas. Visits only replicas that may have expired rows, one at a time.
 */
public final class ProducerExpiry {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerExpiry.class);
    /** The event loop of a replica that is stopped drops its tasks. */
    private static final long VISIT_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Supplier<List<PartitionStateSaver>> replicas;
    private final ProducerBudget budget;
    private final long expiryMs;
    private final ClusterClock clusterClock;
    private final MonotonicClock clock;
    private final Executor reader;
    private final Queue<PartitionStateSaver> remaining = new ConcurrentLinkedQueue<>();
    private volatile CompletableFuture<Void> visit = CompletableFuture.completedFuture(null);
    private volatile long visitedNanos;
    private long dueNanos;

    /** @param reader the executor that writes the state database */
    public ProducerExpiry(
            Supplier<List<PartitionStateSaver>> replicas,
            ProducerBudget budget,
            long expiryMs,
            ClusterClock clusterClock,
            MonotonicClock clock,
            Executor reader) {
        this.replicas = replicas;
        this.budget = budget;
        this.expiryMs = expiryMs;
        this.clusterClock = clusterClock;
        this.clock = clock;
        this.reader = reader;
        this.dueNanos = clock.nanos() + TableSweep.pauseNanos(expiryMs, 0);
    }

    /** Call it about once per second, from one thread. Does not block. */
    public void poll() {
        if (budget.isOverCache()) {
            replicas.get().forEach(PartitionStateSaver::trimSoon);
        }
        long nowNanos = clock.nanos();
        if (!visit.isDone()) {
            if (nowNanos - visitedNanos >= VISIT_TIMEOUT_NANOS) {
                visit.complete(null);
            }
        } else if (remaining.isEmpty() && nowNanos - dueNanos >= 0) {
            dueNanos = nowNanos + TableSweep.pauseNanos(expiryMs, budget.rows());
            long cutoffMs = clusterClock.now().expiryMs(expiryMs) - expiryMs;
            replicas.get().stream()
                    .filter(replica -> replica.mayHaveRowsBefore(cutoffMs))
                    .forEach(remaining::add);
            visitNext(cutoffMs);
        }
    }

    private void visitNext(long cutoffMs) {
        PartitionStateSaver next = remaining.poll();
        if (next != null) {
            visitedNanos = clock.nanos();
            visit = next.expire(cutoffMs, reader);
            var _ = visit.whenCompleteAsync(
                    (_, error) -> {
                        if (error != null) {
                            LOG.warn("Failed to read producer state for expiry; retrying later", error);
                        }
                        visitNext(cutoffMs);
                    },
                    reader);
        }
    }
}
