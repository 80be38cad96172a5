package dev.balsa.broker.partition.state;

import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.partition.state.PartitionStateStore.Saved;
import dev.balsa.broker.replication.store.PieceStream;
import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.log.RemoteSegment;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a partition's producer snapshot, as a stream. Big-endian: version u32, applied index u64, lists, then a
 * CRC32C u32 of all preceding bytes. A list is a count u32, and per element a length u32 and its bytes. Version 1 has a
 * list of {@link ProducerState}. Version 2 adds lists of {@link TransactionState} and {@link AbortedChunk}; it is
 * written only if they have elements. Version 3 adds a list of one {@link CompactionState}; it is written only for a
 * compacted partition. Version 4 adds lists of {@link RemoteSegment} and of the offsets of one {@link RemoteSegments};
 * it is written only for a tiered partition. Version 5 adds lists of {@link SavedQueues.Row} and of one {@link
 * SavedQueues#lostOffset}; it is written only for a partition with queues, or with a loss of their state that
 * {@link RemoteSegments#lostOffset} does not imply.
 */
final class PartitionSnapshotCodec {
    private static final int WITHOUT_TRANSACTIONS = 1;
    private static final int WITHOUT_COMPACTION = 2;
    private static final int WITHOUT_TIERING = 3;
    private static final int WITHOUT_QUEUES = 4;
    private static final int VERSION = 5;

    /** Returns encoded elements one by one, and null at the end. */
    @FunctionalInterface
    interface Cursor {
        byte @Nullable [] next() throws IOException;
    }

    /** The elements of a list, which are read once to count them and once to write them. */
    @FunctionalInterface
    interface Elements {
        Cursor open();

        static <T> Elements of(List<T> values, Function<T, byte[]> encoder) {
            return () -> {
                Iterator<T> iterator = values.iterator();
                return () -> iterator.hasNext() ? encoder.apply(iterator.next()) : null;
            };
        }
    }

    /** Receives decoded elements. */
    @FunctionalInterface
    interface Visitor<T> {
        void visit(T element) throws IOException;
    }

    private PartitionSnapshotCodec() {}

    /** Encodes a state without evicted rows. */
    static InputStream encode(Saved state) throws IOException {
        return encode(
                state,
                Elements.of(state.producers(), ProducerState::encode),
                Elements.of(state.transactions(), TransactionState::encode));
    }

    /** @param state supplies all but the rows */
    static InputStream encode(Saved state, Elements producers, Elements transactions) throws IOException {
        boolean hasTransactions =
                !state.aborted().isEmpty() || transactions.open().next() != null;
        int version = state.compaction().isCompacted()
                ? WITHOUT_TIERING
                : hasTransactions ? WITHOUT_COMPACTION : WITHOUT_TRANSACTIONS;
        if (!state.queues().rows().isEmpty()
                || state.queues().lostOffset() > state.remote().lostOffset()) {
            version = VERSION;
        } else if (!state.remote().isEmpty()) {
            version = WITHOUT_QUEUES;
        }
        Queue<Elements> lists = new ArrayDeque<>(List.of(producers));
        if (version >= WITHOUT_COMPACTION) {
            lists.add(transactions);
            lists.add(Elements.of(state.aborted(), AbortedChunk::encode));
        }
        if (version >= WITHOUT_TIERING) {
            lists.add(Elements.of(List.of(state.compaction()), CompactionState::encode));
        }
        if (version >= WITHOUT_QUEUES) {
            lists.add(Elements.of(state.remote().segments(), RemoteSegment::encode));
            lists.add(Elements.of(List.of(state.remote()), RemoteSegments::encodeOffsets));
        }
        if (version == VERSION) {
            lists.add(Elements.of(state.queues().rows(), SavedQueues.Row::encode));
            lists.add(Elements.of(List.of(state.queues().lostOffset()), StateKeys::value));
        }
        return new Encoder(
                ByteBuffer.allocate(4 + 8)
                        .putInt(version)
                        .putLong(state.appliedIndex())
                        .array(),
                lists);
    }

    private static final class Encoder extends PieceStream {
        private final Queue<Elements> lists;
        private final CRC32C crc = new CRC32C();
        private byte @Nullable [] header;
        private Cursor elements = () -> null;
        private boolean hasChecksum;

        Encoder(byte[] header, Queue<Elements> lists) {
            this.header = header;
            this.lists = lists;
        }

        @Override
        protected byte @Nullable [] nextPiece() throws IOException {
            if (hasChecksum) {
                return null;
            }
            byte[] piece = header == null ? nextOfLists() : header;
            header = null;
            if (piece == null) {
                hasChecksum = true;
                return ByteBuffer.allocate(4).putInt((int) crc.getValue()).array();
            }
            crc.update(piece);
            return piece;
        }

        private byte @Nullable [] nextOfLists() throws IOException {
            byte[] element = elements.next();
            if (element != null) {
                return ByteBuffer.allocate(4 + element.length)
                        .putInt(element.length)
                        .put(element)
                        .array();
            }
            Elements list = lists.poll();
            if (list == null) {
                return null;
            }
            int count = 0;
            for (Cursor counted = list.open(); counted.next() != null; ) {
                count++;
            }
            elements = list.open();
            return ByteBuffer.allocate(4).putInt(count).array();
        }
    }

    /**
     * Passes the rows to the visitor, and returns the rest of the state. The checksum is verified last.
     *
     * @throws IOException if the snapshot is corrupt or has an unsupported version
     */
    static Saved decode(SnapshotSource snapshot, Visitor<ProducerRow> rows) throws IOException {
        CRC32C crc = new CRC32C();
        try (DataInputStream in = new DataInputStream(new CheckedInputStream(snapshot.open(), crc))) {
            int version = in.readInt();
            if (version < WITHOUT_TRANSACTIONS || version > VERSION) {
                throw new IOException("the producer snapshot has version " + version + ", but this broker supports "
                        + VERSION + "; run a newer version");
            }
            long appliedIndex = in.readLong();
            List<AbortedChunk> aborted = new ArrayList<>();
            List<CompactionState> compaction = new ArrayList<>();
            list(in, bytes -> rows.visit(ProducerState.decode(bytes)));
            if (version >= WITHOUT_COMPACTION) {
                list(in, bytes -> rows.visit(TransactionState.decode(bytes)));
                list(in, bytes -> aborted.add(AbortedChunk.decode(bytes)));
            }
            if (version >= WITHOUT_TIERING) {
                list(in, bytes -> compaction.add(CompactionState.decode(bytes)));
            } else {
                compaction.add(CompactionState.NONE);
            }
            RemoteSegments remote = version >= WITHOUT_QUEUES ? remote(in) : RemoteSegments.NONE;
            SavedQueues queues = version == VERSION ? queues(in) : new SavedQueues(List.of(), remote.lostOffset());
            int checksum = (int) crc.getValue();
            if (in.readInt() != checksum || in.read() >= 0 || appliedIndex < 0 || compaction.size() != 1) {
                throw new IOException("the producer snapshot is corrupt");
            }
            return Saved.of(appliedIndex, List.of(), 0, aborted, compaction.getFirst())
                    .withRemote(remote)
                    .withQueues(queues);
        } catch (EOFException | IllegalArgumentException e) {
            throw new IOException("the producer snapshot is corrupt: " + e, e);
        }
    }

    private static RemoteSegments remote(DataInputStream in) throws IOException {
        List<RemoteSegment> segments = new ArrayList<>();
        List<byte[]> offsets = new ArrayList<>();
        list(in, bytes -> segments.add(RemoteSegment.decode(bytes)));
        list(in, offsets::add);
        return RemoteSegments.decode(segments, offsets.size() == 1 ? offsets.getFirst() : new byte[0]);
    }

    private static SavedQueues queues(DataInputStream in) throws IOException {
        List<SavedQueues.Row> rows = new ArrayList<>();
        List<byte[]> offsets = new ArrayList<>();
        list(in, bytes -> rows.add(SavedQueues.Row.decode(bytes)));
        list(in, offsets::add);
        return new SavedQueues(rows, SavedQueues.number(offsets.size() == 1 ? offsets.getFirst() : new byte[0]));
    }

    private static void list(DataInputStream in, Visitor<byte[]> visitor) throws IOException {
        for (int left = in.readInt(); left > 0; left--) {
            // Allocates only as much as the stream holds, and rejects a negative length.
            visitor.visit(in.readNBytes(in.readInt()));
        }
    }
}
