package dev.balsa.raft.log;

import dev.balsa.raft.membership.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * A Raft log entry.
 *
 * @param index position in the log, contiguous from 1
 * @param term the term in which the leader created it, at least 1
 * @param frame the encoded entry with its header, identical in the journal, in segments and on the wire. Opaque to Raft
 *     and shared, so it must not be modified.
 * @param configuration non-null exactly for {@link EntryKind#CONFIGURATION}
 */
public record Entry(
        long index,
        int term,
        EntryKind kind,
        byte[] frame,
        @Nullable Configuration configuration) implements Predecessor {
    public Entry {
        if ((kind == EntryKind.CONFIGURATION) != (configuration != null)) {
            throw new IllegalArgumentException(
                    "entry " + index + " of kind " + kind + " with configuration " + configuration);
        }
    }

    @Override
    public EntryId id() {
        return new EntryId(index, term);
    }

    public int sizeBytes() {
        return frame.length;
    }

    @Override
    public String toString() {
        return kind + " " + index + "@" + term;
    }
}
