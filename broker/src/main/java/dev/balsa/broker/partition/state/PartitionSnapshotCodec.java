package dev.balsa.broker.partition.state;

import dev.balsa.broker.replication.store.PieceStream;
import dev.balsa.broker.replication.store.SnapshotSource;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the state of a partition, as a stream. Big-endian: version u32, applied index u64, the rows, a zero byte,
 * and a CRC32C u32 of all preceding bytes. A row is its tag u8, key u64, length u32 and value.
 */
public final class PartitionSnapshotCodec {
    private static final int VERSION = 6;
    private static final byte END = 0;

    /** Returns rows one by one, and null at the end. */
    @FunctionalInterface
    interface Cursor {
        @Nullable
        StateRow next() throws IOException;
    }

    /** Receives decoded rows. */
    @FunctionalInterface
    interface Visitor {
        void visit(StateRow row) throws IOException;
    }

    private PartitionSnapshotCodec() {}

    /** Encodes a state without evicted rows or removals. */
    public static InputStream encode(SavedState state) {
        Iterator<StateRow> rows = state.rows().iterator();
        return encode(state.appliedIndex(), () -> rows.hasNext() ? rows.next() : null);
    }

    static InputStream encode(long appliedIndex, Cursor rows) {
        return new PieceStream() {
            private final CRC32C crc = new CRC32C();
            private boolean hasHeader;
            private boolean hasChecksum;

            @Override
            protected byte @Nullable [] nextPiece() throws IOException {
                if (!hasHeader) {
                    hasHeader = true;
                    return checksummed(ByteBuffer.allocate(4 + 8)
                            .putInt(VERSION)
                            .putLong(appliedIndex)
                            .array());
                } else if (hasChecksum) {
                    return null;
                }
                StateRow row = rows.next();
                if (row == null) {
                    hasChecksum = true;
                    crc.update(END);
                    return ByteBuffer.allocate(1 + 4)
                            .put(END)
                            .putInt((int) crc.getValue())
                            .array();
                }
                byte[] value = row.value();
                return checksummed(ByteBuffer.allocate(1 + 8 + 4 + value.length)
                        .put((byte) row.tag())
                        .putLong(row.key())
                        .putInt(value.length)
                        .put(value)
                        .array());
            }

            private byte[] checksummed(byte[] piece) {
                crc.update(piece);
                return piece;
            }
        };
    }

    /**
     * Decodes a snapshot that fits in the heap.
     *
     * @throws IOException if it is corrupt or has another version
     */
    public static SavedState decode(SnapshotSource snapshot) throws IOException {
        List<StateRow> rows = new ArrayList<>();
        return new SavedState(decode(snapshot, rows::add), rows);
    }

    /** Passes the rows to the visitor, and returns the applied index. The checksum is verified last. */
    static long decode(SnapshotSource snapshot, Visitor rows) throws IOException {
        CRC32C crc = new CRC32C();
        try (DataInputStream in = new DataInputStream(new CheckedInputStream(snapshot.open(), crc))) {
            int version = in.readInt();
            if (version != VERSION) {
                throw new IOException("the partition snapshot has version " + version
                        + ", but this broker supports only " + VERSION + "; run the release that wrote it");
            }
            long appliedIndex = in.readLong();
            for (byte tag = in.readByte(); tag != END; tag = in.readByte()) {
                // Allocates only as much as the stream holds, and rejects a negative length.
                rows.visit(StateRow.of(tag, in.readLong(), in.readNBytes(in.readInt())));
            }
            int checksum = (int) crc.getValue();
            if (in.readInt() != checksum || in.read() >= 0 || appliedIndex < 0) {
                throw new IOException("the partition snapshot is corrupt");
            }
            return appliedIndex;
        } catch (EOFException | IllegalArgumentException e) {
            throw new IOException("the partition snapshot is corrupt: " + e, e);
        }
    }
}
