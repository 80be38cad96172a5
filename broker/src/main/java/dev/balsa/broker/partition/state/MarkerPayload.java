package dev.balsa.broker.partition.state;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The payload of a MARKER entry. Big-endian: producer id u64, producer epoch u16, transaction number u64, flags u8 (1
 * for commit, 2 if the epoch is fenced).
 */
public final class MarkerPayload {
    private static final int BYTES = 8 + 2 + 8 + 1;
    private static final int COMMIT = 1;
    private static final int FENCES_EPOCH = 2;

    private MarkerPayload() {}

    public static byte[] encode(TransactionMarker marker) {
        return ByteBuffer.allocate(BYTES)
                .putLong(marker.producerId())
                .putShort(marker.producerEpoch())
                .putLong(marker.transactionNumber())
                .put((byte) ((marker.isCommit() ? COMMIT : 0) | (marker.fencesEpoch() ? FENCES_EPOCH : 0)))
                .array();
    }

    /** Returns null for another kind of entry, and for a malformed payload, which every replica ignores alike. */
    public static @Nullable TransactionMarker decode(Entry entry) {
        if (entry.kind() != ControlKinds.MARKER) {
            return null;
        }
        ByteBuffer in = EntryFrame.payload(entry);
        if (in.remaining() != BYTES) {
            return null;
        }
        long producerId = in.getLong();
        short epoch = in.getShort();
        long number = in.getLong();
        int flags = in.get();
        return new TransactionMarker(producerId, epoch, number, (flags & COMMIT) != 0, (flags & FENCES_EPOCH) != 0);
    }
}
