package dev.balsa.broker.queue.state;

/**
 * One step of a queue's state. The state is valid after each, so a round may span entries. End offsets are exclusive.
 */
public sealed interface QueueChange {
    /** Creates or moves the queue, which then has no unfinished records. */
    record Reset(long offset) implements QueueChange {}

    /** Sets the state of records, and moves the next offset past them. */
    record Put(RecordRange range) implements QueueChange {}

    /** Finishes records, and moves the next offset past them. */
    record Finish(long firstOffset, long endOffset, RecordOutcome outcome) implements QueueChange {}

    /**
     * Remembers an acknowledgement, so that repeating it succeeds.
     *
     * @param type 1 to accept, 2 to release, 3 to reject, 4 to return
     */
    record Remember(long firstOffset, long endOffset, long acquisitionId, int type) implements QueueChange {}

    /** Forgets all but the latest acknowledgements. */
    record Forget(int kept) implements QueueChange {}

    /** Forgets the offsets that a forced recovery has removed from the log. */
    record Truncate(long endOffset) implements QueueChange {}

    /** Deletes the queue. */
    record Drop() implements QueueChange {}
}
