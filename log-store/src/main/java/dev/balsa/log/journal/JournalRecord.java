package dev.balsa.log.journal;

import dev.balsa.log.segment.EntryRefs;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.util.List;

/** A record in a journal frame, about one group or the journal itself. Replayed in write order. */
public sealed interface JournalRecord {
    /** The affected group; the metadata group for journal-wide records. */
    RaftGroupId group();

    /** Term and vote. Replay keeps the highest term and its vote. */
    record HardStateSet(RaftGroupId group, HardState state) implements JournalRecord {}

    /** Contiguous entries; may repeat existing entries unchanged. */
    record Entries(RaftGroupId group, List<Entry> entries) implements JournalRecord {
        public Entries {
            entries = List.copyOf(entries);
        }
    }

    /** References to entries that were written directly to a segment and fsynced before this record. */
    record DirectEntries(RaftGroupId group, EntryRefs refs) implements JournalRecord {}

    /** Discards the entries from {@code fromIndex} on. */
    record Truncated(RaftGroupId group, long fromIndex) implements JournalRecord {}

    /** Marks entries up to {@code commitIndex}, in the log as of this record, as committed. */
    record CommitHint(RaftGroupId group, long commitIndex) implements JournalRecord {}

    record GroupCreated(GroupDescriptor descriptor) implements JournalRecord {
        @Override
        public RaftGroupId group() {
            return descriptor.group();
        }
    }

    /** Deletes the group's replica from this store. */
    record GroupDropped(RaftGroupId group) implements JournalRecord {}

    /**
     * The full state of a group as of this frame. Supersedes its records in frames before {@code sinceLsn}.
     *
     * @param position durable end of its segments; later segment bytes are not trusted
     * @param sinceLsn first frame with live records of the group
     */
    record GroupState(
            GroupDescriptor descriptor, HardState hardState, SegmentPosition position, long sinceLsn, long commitHint)
            implements JournalRecord {
        @Override
        public RaftGroupId group() {
            return descriptor.group();
        }
    }

    /**
     * Resets the log to an installed snapshot and supersedes the group's records in earlier frames. Repeats term and
     * vote, which survive the reset.
     */
    record LogReset(GroupDescriptor descriptor, HardState hardState, LogPrefix prefix) implements JournalRecord {
        @Override
        public RaftGroupId group() {
            return descriptor.group();
        }
    }

    /**
     * No frame before {@code liveLsn} is needed any more.
     *
     * @param groupCount how many groups were alive
     */
    record Checkpoint(long liveLsn, int groupCount) implements JournalRecord {
        @Override
        public RaftGroupId group() {
            return RaftGroupId.METADATA;
        }
    }

    /** Whether recovery must read this record before it replays the others. */
    default boolean isCatalog() {
        return switch (this) {
            case HardStateSet ignored -> false;
            case Entries ignored -> false;
            // Recovery must know not to overwrite segment data beyond the checkpoint before reading it.
            case DirectEntries ignored -> true;
            case Truncated ignored -> false;
            case CommitHint ignored -> false;
            case GroupCreated ignored -> true;
            case GroupDropped ignored -> true;
            case GroupState ignored -> true;
            case LogReset ignored -> true;
            case Checkpoint ignored -> true;
        };
    }
}
