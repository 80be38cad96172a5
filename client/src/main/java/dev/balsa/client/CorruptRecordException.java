package dev.balsa.client;

import dev.balsa.common.record.InvalidBatchException;

/** A fetched batch is corrupt. Seek past it to continue. */
public final class CorruptRecordException extends BalsaException {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Exceptions of this library are not serialised.
    private final TopicPartition partition;

    private final long offset;

    public CorruptRecordException(TopicPartition partition, long offset, InvalidBatchException cause) {
        super(
                "CORRUPT_BATCH",
                "the batch of " + partition + " at offset " + offset + " cannot be read: " + cause.getMessage()
                        + "; seek past it to continue",
                false,
                true,
                cause);
        this.partition = partition;
        this.offset = offset;
    }

    /** Returns the partition of the corrupt batch. */
    public TopicPartition partition() {
        return partition;
    }

    /** Position at which reading stopped. */
    public long offset() {
        return offset;
    }
}
