package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.PieceStream;
import dev.balsa.broker.replication.store.RowCursor;
import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a group's rows as a snapshot. Big-endian: the format version (1 byte), then for each row the key without the
 * group's prefix and the value, each preceded by its length (4 bytes).
 */
final class RowCodec {
    static final byte VERSION = 1;

    private RowCodec() {}

    /** Returns the rows with the group's prefix. Closing the stream closes the view. */
    static InputStream encode(StateStore.View view, byte[] group) {
        RowCursor cursor = new RowCursor(view, Family.META, group);
        return new PieceStream() {
            private boolean hasVersion;

            @Override
            protected byte @Nullable [] nextPiece() throws IOException {
                if (!hasVersion) {
                    hasVersion = true;
                    return new byte[] {VERSION};
                }
                StateRows.Row row = cursor.next();
                return row == null ? null : encode(row, group.length);
            }

            @Override
            public void close() {
                view.close();
            }
        };
    }

    private static byte[] encode(StateRows.Row row, int groupBytes) {
        int keyBytes = row.key().length - groupBytes;
        return ByteBuffer.allocate(Integer.BYTES + keyBytes + Integer.BYTES + row.value().length)
                .putInt(keyBytes)
                .put(row.key(), groupBytes, keyBytes)
                .putInt(row.value().length)
                .put(row.value())
                .array();
    }

    /**
     * @param group precedes every key
     * @throws IOException if the snapshot is malformed
     */
    static void decode(SnapshotSource snapshot, byte[] group, StateRows.Visitor visitor) throws IOException {
        try (InputStream in = snapshot.open()) {
            if (in.read() != VERSION) {
                throw new IOException(
                        "the state that another replica sent has an unknown format; run the same version everywhere");
            }
            for (byte[] length = in.readNBytes(Integer.BYTES);
                    length.length > 0;
                    length = in.readNBytes(Integer.BYTES)) {
                byte[] key = StateKeys.concat(group, field(in, length));
                visitor.visit(key, field(in, in.readNBytes(Integer.BYTES)));
            }
        }
    }

    private static byte[] field(InputStream in, byte[] encodedLength) throws IOException {
        int length = encodedLength.length < Integer.BYTES
                ? -1
                : ByteBuffer.wrap(encodedLength).getInt();
        // Allocates only as much as the stream holds.
        byte[] field = in.readNBytes(Math.max(0, length));
        if (field.length != length) {
            throw new IOException("the state that another replica sent is truncated or malformed");
        }
        return field;
    }
}
