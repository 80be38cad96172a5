package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica from serving queues after it has lost both its state and its snapshot file. Replay tells it nothing
 * about compacted and tiered records, so it would skip unfinished ones, or restart the queues on all replicas. Event
 * loop only, unless noted.
 */
final class LostQueueState {
    private static final Logger LOG = LoggerFactory.getLogger(LostQueueState.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final QueueHost host;
    private volatile Optional<Failure> problem = Optional.empty();
    private long nextConfirmNanos;
    private boolean wasLost;

    LostQueueState(QueueHost host) {
        this.host = host;

        this.nextConfirmNanos = host.clock().nanos();
    }

    /** Empty unless the loss affects a queue. Thread-safe. */
    Optional<Failure> problem() {
        return problem;
    }

    boolean isLost() {
        return host.committed().lostOffset() > 0;
    }

    Failure describe() {
        return Failure.of(
                ErrorReason.NO_LEADER,
                "a replica of " + host.partition() + " has lost the state of its queues before offset "
                        + host.committed().lostOffset()
                        + " and does not serve them; reassign the partition away from its broker and"
                        + " back. If no replica has the state, stop the consumers and delete all queues of the topic");
    }

    long sleepNanos() {
        return wasLost || isLost() ? POLL_NANOS : Long.MAX_VALUE;
    }

    /** Returns whether the loss has just ended. */
    boolean tick() {
        boolean isAffected = isLost() && !host.policies().isEmpty();
        if (isAffected || problem.isPresent()) {
            if (problem.isEmpty()) {
                LOG.error("{}", describe().message());
            }
            problem = isAffected ? Optional.of(describe()) : Optional.empty();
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
                        host.committed().forgetLoss();
                    }
                }));
    }
}
