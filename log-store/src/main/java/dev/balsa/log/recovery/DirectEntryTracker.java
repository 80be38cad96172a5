package dev.balsa.log.recovery;

import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.raft.RaftGroupId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Tracks entries written directly to a segment, for which the journal holds only a reference. Records must be applied
 * in order.
 */
public final class DirectEntryTracker {
    /** @param ref refers to a single entry */
    private record TrackedRef(long lsn, EntryRefs ref) {}

    private final Map<RaftGroupId, NavigableMap<Long, TrackedRef>> byGroup = new HashMap<>();

    public void apply(long lsn, JournalRecord record) {
        switch (record) {
            case JournalRecord.DirectEntries entries ->
                entries.refs()
                        .split()
                        .forEach(ref -> refsOf(entries.group()).put(ref.firstIndex(), new TrackedRef(lsn, ref)));
            case JournalRecord.Entries entries ->
                entries.entries().forEach(entry -> refsOf(entries.group()).remove(entry.index()));
            case JournalRecord.Truncated truncated ->
                refsOf(truncated.group()).tailMap(truncated.fromIndex(), true).clear();
            case JournalRecord.GroupCreated created -> byGroup.remove(created.group());
            case JournalRecord.GroupDropped dropped -> byGroup.remove(dropped.group());
            case JournalRecord.LogReset reset -> byGroup.remove(reset.group());
            case JournalRecord.HardStateSet ignored -> {}
            case JournalRecord.CommitHint ignored -> {}
            case JournalRecord.GroupState ignored -> {}
            case JournalRecord.Checkpoint ignored -> {}
        }
    }

    private NavigableMap<Long, TrackedRef> refsOf(RaftGroupId group) {
        return byGroup.computeIfAbsent(group, any -> new TreeMap<>());
    }

    /**
     * Returns one reference per entry that recovery needs.
     *
     * @param position the checkpointed end of the segments
     * @param sinceLsn earlier frames are ignored
     */
    public List<EntryRefs> after(RaftGroupId group, SegmentPosition position, long sinceLsn) {
        return refsOf(group).tailMap(position.lastIndex(), false).values().stream()
                .filter(tracked -> tracked.lsn() >= sinceLsn)
                .map(TrackedRef::ref)
                .toList();
    }
}
