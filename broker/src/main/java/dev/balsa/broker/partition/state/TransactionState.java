package dev.balsa.broker.partition.state;

import dev.balsa.broker.metadata.TransactionMarker;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of one producer in one partition. Transactions are ordered by epoch, then by number.
 *
 * @param endedEpoch the epoch of the latest transaction with a marker, or -1
 * @param endedNumber the number of that transaction; {@link Long#MAX_VALUE} if its marker fenced the epoch
 * @param index the Raft index of the entry that last changed this state
 * @param appendTimeMs the append time of that entry
 */
public record TransactionState(
        long producerId,
        @Nullable OpenTransaction open,
        short endedEpoch,
        long endedNumber,
        long index,
        long appendTimeMs)
        implements ProducerRow {
    static final int HEAP_BYTES = 208;

    private static final byte FORMAT_VERSION = 1;
    private static final int BYTES = 1 + 8 + 2 + 8 + 8 + 2 + 8 + 8 + 8;
    private static final short NO_EPOCH = -1;

    /** Returns the state of a producer that has no transactional batch and no marker in the partition. */
    public static TransactionState initial(long producerId) {
        return new TransactionState(producerId, null, NO_EPOCH, 0, 0, 0);
    }

    /** Whether the marker of this transaction, or of a later one, is in the log. */
    public boolean hasEnded(int epoch, long number) {
        return epoch < endedEpoch || (epoch == endedEpoch && number <= endedNumber);
    }

    /** Returns the state after a transactional batch; this very state unless the batch opens a transaction. */
    public TransactionState afterBatch(short epoch, long baseOffset, long entryIndex, long entryTimeMs) {
        if (open != null) {
            return this;
        }
        OpenTransaction opened = new OpenTransaction(producerId, epoch, baseOffset, entryTimeMs);
        return new TransactionState(producerId, opened, endedEpoch, endedNumber, entryIndex, entryTimeMs);
    }

    /**
     * Returns the state after a marker. Only its own marker ends the open transaction: neither a delayed duplicate of
     * an earlier one, nor one of a later epoch, whose outcome may differ.
     */
    public TransactionState afterMarker(TransactionMarker marker, long entryIndex, long entryTimeMs) {
        short epoch = marker.producerEpoch();
        boolean isNew = !hasEnded(epoch, marker.transactionNumber());
        boolean endsOpen = open != null && open.producerEpoch() == epoch && (isNew || epoch < endedEpoch);
        long number = marker.fencesEpoch() ? Long.MAX_VALUE : marker.transactionNumber();
        return new TransactionState(
                producerId,
                endsOpen ? null : open,
                isNew ? epoch : endedEpoch,
                isNew ? number : endedNumber,
                entryIndex,
                entryTimeMs);
    }

    @Override
    public int sizeBytes() {
        return HEAP_BYTES;
    }

    /**
     * Big-endian: version u8, producer id, then the open transaction's epoch i16 (-1 for none), first offset and start
     * time, then the other components in order.
     */
    @Override
    public byte[] encode() {
        return ByteBuffer.allocate(BYTES)
                .put(FORMAT_VERSION)
                .putLong(producerId)
                .putShort(open == null ? NO_EPOCH : open.producerEpoch())
                .putLong(open == null ? 0 : open.firstOffset())
                .putLong(open == null ? 0 : open.startTimeMs())
                .putShort(endedEpoch)
                .putLong(endedNumber)
                .putLong(index)
                .putLong(appendTimeMs)
                .array();
    }

    /** @throws IllegalArgumentException if the bytes are malformed */
    public static TransactionState decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length != BYTES || in.get() != FORMAT_VERSION) {
            throw new IllegalArgumentException("malformed transaction state: " + bytes.length + " bytes");
        }
        long producerId = in.getLong();
        OpenTransaction open = new OpenTransaction(producerId, in.getShort(), in.getLong(), in.getLong());
        return new TransactionState(
                producerId,
                open.producerEpoch() == NO_EPOCH ? null : open,
                in.getShort(),
                in.getLong(),
                in.getLong(),
                in.getLong());
    }

    /**
     * Forgets a transaction that began in lost entries. One that they ended keeps its outcome, and stays hidden if
     * aborted.
     */
    TransactionState truncatedTo(long lastIndex, long endOffset) {
        return new TransactionState(
                producerId,
                open == null || open.firstOffset() >= endOffset ? null : open,
                endedEpoch,
                endedNumber,
                Math.min(index, lastIndex),
                appendTimeMs);
    }
}
