package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.PartitionReplica;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The queues of one partition replica. Thread-safe. Futures complete on the event loop, so their dependents must not
 * block. They fail with a {@code FailureException}: a leadership error, THROTTLED, or UNKNOWN_GROUP if this broker's
 * metadata lacks the queue. They have no deadline; cancel or complete a future to abandon its call.
 */
public interface PartitionQueues {
    static PartitionQueues of(PartitionReplica replica) {
        return replica.component(PartitionQueues.class);
    }

    /**
     * Acknowledges and then acquires records, and completes after the commit. Does not wait for new records, and only
     * briefly for a slow read. If the call is abandoned, its acquisitions are undone.
     */
    CompletableFuture<QueueResult> acknowledgeAndAcquire(QueueRequest request);

    /**
     * Completes when an acquisition may return records, or the leadership or queue ends. Acquires nothing.
     * Only as many watches
     * complete, oldest first, as the records can satisfy; others follow shortly if the records remain.
     *
     * @param maxRecords how many records the caller will ask for
     */
    CompletableFuture<Void> watch(long queueId, int maxRecords);

    /** Takes back records that never reached a consumer. Their delivery does not count. */
    CompletableFuture<Void> undo(long queueId, List<AcquiredRange> acquired);

    /**
     * Releases a holder's records without a backoff.
     *
     * @param mayBeWorking true if the holder has not said that it stopped; with key order, its locks then run out
     * instead
     */
    CompletableFuture<Void> releaseHolder(long queueId, String holder, boolean mayBeWorking);

    /**
     * Includes all acknowledgements that were confirmed before the call. Also works for a queue that was never used.
     */
    CompletableFuture<QueueStats> describe(long queueId);

    /**
     * Moves the queue and forgets its unfinished records. Fails with GROUP_NOT_EMPTY while a record is locked or awaits
     * its dead letter.
     *
     * @param offset clamped to the log's bounds
     */
    CompletableFuture<Moved> reset(long queueId, long offset, boolean validateOnly);

    /**
     * Describes all queues of the topic without waking the Raft group. Empty unless this replica leads. Never fails.
     */
    CompletableFuture<List<QueueStats>> stats();

    /** Reports that a queue of this topic was created or deleted, or that its options changed. */
    void onMetadataChanged();

    /** Describes a loss of this replica's state that affects a queue, with the remedy. */
    Optional<Failure> lostState();

    record Moved(long oldStartOffset, long newStartOffset) {}
}
