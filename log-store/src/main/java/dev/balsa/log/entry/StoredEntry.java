package dev.balsa.log.entry;

import dev.balsa.raft.log.Entry;
import java.nio.ByteBuffer;

/**
 * A verified entry that may share its buffer with others.
 *
 * @param payload a view from position 0 to the limit; must not be modified. It may be direct.
 */
public record StoredEntry(EntryHeader header, ByteBuffer payload) {
    public static StoredEntry of(Entry entry) {
        return new StoredEntry(EntryFrame.header(entry), EntryFrame.sharedPayload(entry));
    }
}
