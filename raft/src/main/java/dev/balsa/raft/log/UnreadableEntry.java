package dev.balsa.raft.log;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Placeholder for the last entry in the segments if it is too large to keep in memory, or corrupt. Entries can be
 * appended after it. A corrupt entry cannot be replicated or applied until it has been repaired from a peer.
 *
 * @param context see {@link SnapshotMetadata#context}
 */
public record UnreadableEntry(EntryId id, byte[] context) implements Predecessor {
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof UnreadableEntry entry && id.equals(entry.id) && Arrays.equals(context, entry.context);
    }

    @Override
    public int hashCode() {
        return Objects.hash(id, Arrays.hashCode(context));
    }

    @Override
    public String toString() {
        return "unreadable " + id;
    }
}
