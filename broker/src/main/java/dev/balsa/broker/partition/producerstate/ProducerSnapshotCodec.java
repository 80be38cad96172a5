package dev.balsa.broker.partition.producerstate;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.zip.CRC32C;

/**
 * Serializes a partition's producer snapshot. Big-endian: version u32, applied index u64, lists, then a CRC32C u32 of
 * all preceding bytes. A list is a count u32, and per element a length u32 and its bytes. Version 1 has a list of
 * {@link ProducerState}. Version 2 adds lists of {@link TransactionState} and {@link AbortedChunk}; it is written only
 * if they have elements. Version 3 adds a list of one {@link CompactionState}; it is written only for a compacted
 * partition.
 */
final class ProducerSnapshotCodec {
    private static final int WITHOUT_TRANSACTIONS = 1;
    private static final int WITHOUT_COMPACTION = 2;
    private static final int VERSION = 3;
    private static final int FIXED_BYTES = 4 + 8 + 4 + 4;

    private ProducerSnapshotCodec() {}

    static byte[] encode(ProducerStateStore.Saved state) {
        boolean hasTransactions =
                !state.transactions().isEmpty() || !state.aborted().isEmpty();
        List<List<byte[]>> lists = new ArrayList<>();
        lists.add(state.producers().stream().map(ProducerState::encode).toList());
        int version = state.compaction().isCompacted()
                ? VERSION
                : hasTransactions ? WITHOUT_COMPACTION : WITHOUT_TRANSACTIONS;
        if (version >= WITHOUT_COMPACTION) {
            lists.add(
                    state.transactions().stream().map(TransactionState::encode).toList());
            lists.add(state.aborted().stream().map(AbortedChunk::encode).toList());
        }
        if (version == VERSION) {
            lists.add(List.of(state.compaction().encode()));
        }
        int sizeBytes = lists.stream()
                .flatMap(List::stream)
                .mapToInt(bytes -> 4 + bytes.length)
                .sum();
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + 4 * (lists.size() - 1) + sizeBytes)
                .putInt(version)
                .putLong(state.appliedIndex());
        for (List<byte[]> list : lists) {
            out.putInt(list.size());
            list.forEach(bytes -> out.putInt(bytes.length).put(bytes));
        }
        return out.putInt(checksum(out.array(), out.position())).array();
    }

    /** @throws IOException if the snapshot is corrupt or has an unsupported version */
    static ProducerStateStore.Saved decode(byte[] bytes) throws IOException {
        if (bytes.length < FIXED_BYTES
                || ByteBuffer.wrap(bytes).getInt(bytes.length - 4) != checksum(bytes, bytes.length - 4)) {
            throw new IOException("the producer snapshot is corrupt: " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes, 0, bytes.length - 4);
        int version = in.getInt();
        if (version < WITHOUT_TRANSACTIONS || version > VERSION) {
            throw new IOException("the producer snapshot has version " + version + ", but this broker supports "
                    + VERSION + "; run a newer version");
        }
        long appliedIndex = in.getLong();
        ProducerStateStore.Saved state;
        try {
            List<ProducerState> producers = list(in, ProducerState::decode);
            state = version == WITHOUT_TRANSACTIONS
                    ? new ProducerStateStore.Saved(appliedIndex, producers)
                    : new ProducerStateStore.Saved(
                            appliedIndex,
                            producers,
                            list(in, TransactionState::decode),
                            list(in, AbortedChunk::decode),
                            version == VERSION ? compaction(in) : CompactionState.NONE);
        } catch (IllegalArgumentException e) {
            throw new IOException("cannot parse the producer snapshot: " + e.getMessage(), e);
        }
        if (appliedIndex < 0 || in.hasRemaining()) {
            throw new IOException("inconsistent producer snapshot: applied index " + appliedIndex + ", "
                    + in.remaining() + " bytes left over");
        }
        return state;
    }

    private static CompactionState compaction(ByteBuffer in) {
        List<CompactionState> states = list(in, CompactionState::decode);
        if (states.size() != 1) {
            throw new IllegalArgumentException(states.size() + " compaction states");
        }
        return states.getFirst();
    }

    /** Whether a snapshot that begins with these bytes has a compaction state. */
    static boolean isCompacted(byte[] bytes) {
        return bytes.length >= Integer.BYTES && ByteBuffer.wrap(bytes).getInt() == VERSION;
    }

    private static <T> List<T> list(ByteBuffer in, Function<byte[], T> decoder) {
        List<T> list = new ArrayList<>();
        for (int left = size(in); left > 0; left--) {
            byte[] element = new byte[size(in)];
            in.get(element);
            list.add(decoder.apply(element));
        }
        return list;
    }

    /** Reads a count or length, neither of which can exceed the remaining bytes. */
    private static int size(ByteBuffer in) {
        int size = in.remaining() < 4 ? -1 : in.getInt();
        if (size < 0 || size > in.remaining()) {
            throw new IllegalArgumentException("a list is truncated");
        }
        return size;
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
