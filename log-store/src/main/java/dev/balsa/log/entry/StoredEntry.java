package dev.balsa.log.entry;

import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A verified entry that may share its buffer with others.
 *
 * @param payload a view from position 0 to the limit; must not be modified. It may be direct.
 * @param inFile takes the place of the payload, which is then empty, in the data entries of a {@link SendfileRead}
 */
public record StoredEntry(
        EntryHeader header, ByteBuffer payload, @Nullable FileBatch inFile) {
    public StoredEntry(EntryHeader header, ByteBuffer payload) {
        this(header, payload, null);
    }

    /** The size of the payload, wherever it is. */
    public int payloadBytes() {
        return inFile == null ? payload.remaining() : inFile.sizeBytes();
    }

    public static StoredEntry of(Entry entry) {
        return new StoredEntry(EntryFrame.header(entry), EntryFrame.sharedPayload(entry));
    }
}
