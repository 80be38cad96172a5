package dev.balsa.broker.partition.state;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The committed state of one idempotent producer in one partition.
 *
 * @param batches the latest 1 to {@link #MAX_BATCHES} batches of this epoch, oldest first
 */
public record ProducerState(long producerId, int epoch, List<WrittenBatch> batches) implements ProducerRow {
    /**
     * A producer may have five requests in flight, with four batches of a partition each; a retry of any of them must
     * be recognised (KAFKA-5494).
     */
    public static final int MAX_BATCHES = 20;

    private static final int BYTES_PER_BATCH = 4 + 4 + 8 + 8 + 8 + 4;
    private static final byte FORMAT_VERSION = 1;
    private static final int HEAP_BYTES = 160;
    private static final int HEAP_BYTES_PER_BATCH = 52;

    public ProducerState {
        if (batches.isEmpty() || batches.size() > MAX_BATCHES) {
            throw new IllegalArgumentException(batches.size() + " batches of producer " + producerId);
        }
        batches = List.copyOf(batches);
    }

    public WrittenBatch last() {
        return batches.getLast();
    }

    @Override
    public long index() {
        return last().index();
    }

    @Override
    public long appendTimeMs() {
        return last().appendTimeMs();
    }

    @Override
    public int sizeBytes() {
        return HEAP_BYTES + HEAP_BYTES_PER_BATCH * batches.size();
    }

    /** Big-endian: version u8, producer id, epoch i32, count u8, and per batch its components in order. */
    @Override
    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(1 + 8 + 4 + 1 + batches.size() * BYTES_PER_BATCH);
        out.put(FORMAT_VERSION).putLong(producerId).putInt(epoch).put((byte) batches.size());
        for (WrittenBatch batch : batches) {
            out.putInt(batch.baseSequence())
                    .putInt(batch.lastSequence())
                    .putLong(batch.baseOffset())
                    .putLong(batch.appendTimeMs())
                    .putLong(batch.index())
                    .putInt(batch.term());
        }
        return out.array();
    }

    /** @throws IllegalArgumentException if the bytes are malformed */
    static ProducerState decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < 14 || in.get() != FORMAT_VERSION) {
            throw new IllegalArgumentException("malformed producer state: " + bytes.length + " bytes");
        }
        long producerId = in.getLong();
        int epoch = in.getInt();
        int count = in.get();
        if (in.remaining() != count * BYTES_PER_BATCH) {
            throw new IllegalArgumentException("the state of producer " + producerId + " claims " + count
                    + " batches in " + in.remaining() + " bytes");
        }
        List<WrittenBatch> batches = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            batches.add(
                    new WrittenBatch(in.getInt(), in.getInt(), in.getLong(), in.getLong(), in.getLong(), in.getInt()));
        }
        return new ProducerState(producerId, epoch, batches);
    }

    /** Forgets the batches after this Raft index. Returns null if none remains. */
    @Nullable
    ProducerState truncatedTo(long lastIndex) {
        List<WrittenBatch> kept =
                batches.stream().filter(batch -> batch.index() <= lastIndex).toList();
        return kept.isEmpty() ? null : new ProducerState(producerId, epoch, kept);
    }
}
