package dev.balsa.broker.queue.leader;

import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.log.PartitionLog;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica from serving queues after it has lost both its state and its snapshot file. Replay tells it nothing
 * about compacted and tiered records, so it would skip unfinished ones, or restart the queues on all replicas. Event
 * loop only, unless noted.
 */
public final class LostQueueState {
    private static final Logger LOG = LoggerFactory.getLogger(LostQueueState.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final QueueHost host;
    private final CommittedProducers producers;
    private final PartitionLog log;
    private volatile String problem = "";
    private long nextConfirmNanos;
    private boolean wasLost;

    public LostQueueState(QueueHost host, CommittedProducers producers, PartitionLog log) {
        this.host = host;
        this.producers = producers;
        this.log = log;
        this.nextConfirmNanos = host.clock().nanos();
    }

    /** Empty unless the loss affects a queue. Thread-safe. */
    public String problem() {
        return problem;
    }

    boolean isLost() {
        return producers.queuesLostOffset() > 0;
    }

    String describe() {
        return "a replica of " + host.partition() + " has lost the state of its queues before offset "
                + producers.queuesLostOffset()
                + " and does not serve them; reassign the partition away from its broker and"
                + " back. If no replica has the state, stop the consumers and delete all queues of the topic";
    }

    long sleepNanos() {
        return wasLost || isLost() ? POLL_NANOS : Long.MAX_VALUE;
    }

    /** Returns whether the loss has just ended. */
    boolean tick() {
        boolean isAffected = isLost() && !host.policies().isEmpty();
        if (isAffected || !problem.isEmpty()) {
            if (problem.isEmpty()) {
                LOG.error("{}", describe());
            }
            problem = isAffected ? describe() : "";
            log.setYieldsLeadership(isAffected);
        }
        if (isLost() && !isAffected && host.clock().nanos() - nextConfirmNanos >= 0) {
            forgetIfWithoutQueues();
        }
        boolean hasEnded = wasLost && !isLost();
        wasLost = isLost();
        return hasEnded;
    }

    /** A queue that is created after the barrier has its whole history in the log. */
    private void forgetIfWithoutQueues() {
        nextConfirmNanos = host.clock().nanos() + POLL_NANOS;
        var _ = host.retention()
                .metadataBarrier()
                .get()
                .thenAccept(isCurrent -> host.group().execute(() -> {
                    if (isCurrent && host.policies().isEmpty()) {
                        producers.forgetQueueLoss();
                    }
                }));
    }
}
