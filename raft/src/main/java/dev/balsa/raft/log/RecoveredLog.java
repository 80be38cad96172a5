package dev.balsa.raft.log;

import dev.balsa.raft.membership.Configuration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The durable state that storage passes to a core at startup.
 *
 * @param hardState the last durable term and vote
 * @param base the snapshot before the first entry; {@link SnapshotMetadata#initial} if the log starts at 1
 * @param terms the first entry of each term after the base, oldest first; see {@link EntryId#UNKNOWN_TERM}
 * @param configurations all configuration entries after the base, oldest first
 * @param tail all entries not in segments, and at least the last one that is, so that the last entry is in memory after
 *     any truncation. Contiguous; empty only if the log is empty or ends with {@code unreadable}
 * @param lastIndex index of the last entry, or of the base if there is none
 * @param storedIndex index of the last entry in segments
 * @param commitHint an index known to be committed; not needed for safety
 * @param unreadable placeholder if the entry at {@code storedIndex} is unreadable, in which case the tail starts after
 *     it
 */
public record RecoveredLog(
        HardState hardState,
        SnapshotMetadata base,
        List<EntryId> terms,
        List<ConfigurationAt> configurations,
        List<Entry> tail,
        long lastIndex,
        long storedIndex,
        long commitHint,
        @Nullable UnreadableEntry unreadable) {

    /** A configuration and the index of the entry that holds it. */
    public record ConfigurationAt(long index, Configuration configuration) {}

    public EntryId baseId() {
        return base.id();
    }

    public Configuration baseConfiguration() {
        return base.configuration();
    }

    /** The log of a replica that was just created with the topic. */
    public static RecoveredLog empty(Configuration initial) {
        return new RecoveredLog(
                HardState.INITIAL, SnapshotMetadata.initial(initial), List.of(), List.of(), List.of(), 0, 0, 0, null);
    }
}
