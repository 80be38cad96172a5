package dev.balsa.cli.log;

import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.raft.log.Entry;
import java.util.List;

/** Formats a journal record as one line. */
final class JournalRecordFormat {
    private JournalRecordFormat() {}

    static String of(JournalRecord record) {
        return switch (record) {
            case JournalRecord.HardStateSet set -> set.group() + " hard state: " + set.state();
            case JournalRecord.Entries entries -> entries.group() + " entries: " + range(entries.entries());
            case JournalRecord.DirectEntries entries ->
                entries.group() + " entries in segments: " + range(entries.refs());
            case JournalRecord.Truncated truncated ->
                truncated.group() + " truncated from index " + truncated.fromIndex();
            case JournalRecord.CommitHint hint -> hint.group() + " committed to index " + hint.commitIndex();
            case JournalRecord.GroupCreated created ->
                created.group() + " created: " + created.descriptor().topic() + "-"
                        + created.descriptor().partition();
            case JournalRecord.GroupDropped drop -> drop.group() + " dropped";
            case JournalRecord.GroupState state ->
                state.group() + " state: segments to index " + state.position().lastIndex() + ", replay from frame "
                        + state.sinceLsn() + ", " + state.hardState();
            case JournalRecord.LogReset reset ->
                reset.group() + " reset to a snapshot at " + reset.prefix().previous() + " at offset "
                        + reset.prefix().startOffset();
            case JournalRecord.Checkpoint checkpoint ->
                "checkpoint: frames before " + checkpoint.liveLsn() + " are free";
        };
    }

    private static String range(EntryRefs locations) {
        return locations.firstIndex() + " to " + locations.lastIndex() + ", " + locations.sizeBytes()
                + " bytes at position " + locations.position() + " of the segment from offset "
                + locations.segmentNumber();
    }

    private static String range(List<Entry> entries) {
        return entries.isEmpty()
                ? "none"
                : describe(entries.getFirst()) + " to " + describe(entries.getLast()) + ", "
                        + entries.stream().mapToLong(Entry::sizeBytes).sum() + " bytes";
    }

    private static String describe(Entry entry) {
        return EntryKindNames.of(entry.kind()) + " " + entry.index() + "@" + entry.term();
    }
}
