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
    /** Queues and reserves are sized for entries up to this size. Larger ones get special treatment. */
    public static final int MAX_REGULAR_BYTES = (8 << 20) + 64;

    /** A larger entry leaves memory once it is stored, even if it is the last of its log. */
    public static final int MAX_RESIDENT_BYTES = 2 << 20;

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
