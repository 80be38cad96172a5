package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Commits the offsets consumed by earlier polls, periodically and before revocation. */
final class AutoCommit {
    private static final Logger LOG = LoggerFactory.getLogger(AutoCommit.class);

    /** Unchanged offsets are recommitted at this interval so that they do not expire. */
    private static final long RECOMMIT_INTERVAL_MS = 3_600_000;

    private final ConsumerContext context;
    private final Committer committer;
    private final Assignment assignment;
    private long dueMs;
    private long recommitDueMs;
    private @Nullable PendingCommit last;

    AutoCommit(ConsumerContext context, Committer committer, Assignment assignment) {
        this.context = context;
        this.committer = committer;
        this.assignment = assignment;
        this.dueMs = context.clock().nowMs() + context.settings().autoCommitIntervalMs();
        this.recommitDueMs = context.clock().nowMs() + RECOMMIT_INTERVAL_MS;
    }

    boolean isEnabled() {
        return context.settings().autoCommit();
    }

    /**
     * Must run in poll before records are collected, so that positions cover only records the application has received.
     */
    void step(long nowMs) {
        if (!isEnabled() || nowMs < dueMs || (last != null && !last.isComplete())) {
            return;
        }
        dueMs = nowMs + context.settings().autoCommitIntervalMs();
        boolean all = nowMs >= recommitDueMs;
        List<AssignedPartition> moved = new ArrayList<>();
        for (AssignedPartition partition : assignment.all()) {
            if (!partition.isRevoked() && (all || partition.position() != partition.autoCommitted())) {
                moved.add(partition);
            }
        }
        recommitDueMs = all ? nowMs + RECOMMIT_INTERVAL_MS : recommitDueMs;
        Map<TopicPartition, OffsetAndMetadata> offsets = Assignment.consumed(moved);
        if (!offsets.isEmpty()) {
            moved.forEach(partition -> partition.autoCommitted(partition.position()));
            last = committer.submit(
                    offsets,
                    (committed, failure) -> onCommitComplete(moved, failure),
                    false,
                    context.settings().requestTimeoutMs());
        }
    }

    private void onCommitComplete(List<AssignedPartition> partitions, @Nullable Exception failure) {
        if (failure == null) {
            return;
        }
        LOG.warn("Automatic offset commit failed: {}", failure.getMessage());
        partitions.forEach(partition -> partition.autoCommitted(AssignedPartition.NO_POSITION));
        if (failure instanceof BalsaException known && known.isRetriable()) {
            dueMs = Math.min(dueMs, context.clock().nowMs() + context.backoff().delayMs(1));
        }
    }

    /** Starts a commit for partitions about to be revoked. Returns null if there is nothing to commit. */
    @Nullable
    PendingCommit commitBeforeRevoke(Collection<AssignedPartition> partitions, long timeoutMs) {
        if (!isEnabled()) {
            return null;
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = Assignment.consumed(partitions);
        return offsets.isEmpty()
                ? null
                : committer.submit(
                        offsets,
                        (committed, failure) -> {
                            if (failure != null) {
                                LOG.warn(
                                        "Failed to commit offsets of {} before revocation: {}",
                                        committed.keySet(),
                                        failure.getMessage());
                            }
                        },
                        true,
                        timeoutMs);
    }
}
