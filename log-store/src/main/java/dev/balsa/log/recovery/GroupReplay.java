package dev.balsa.log.recovery;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.journal.JournalRecovery;
import dev.balsa.log.replica.CheckpointedLog;
import dev.balsa.log.replica.EntryTail;
import dev.balsa.log.replica.RecoveredLogs;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds one group from its journal records. Entries up to the commit hint go to segments; only possibly uncommitted
 * entries stay in memory.
 */
public final class GroupReplay {
    private static final long BATCH_BYTES = 1 << 20;

    /** Ensures that the group's directory exists before its first segment is created. */
    interface DirectoryCreator {
        void create() throws IOException;
    }

    private final DirectoryCreator creator;
    private final GroupDescriptor descriptor;
    private final long sinceLsn;
    private final @Nullable LogPrefix reset;
    private @Nullable SegmentedLog segments;
    private final SegmentPosition checkpoint;
    private final CheckpointedLog checkpointed;
    private final EntryTail tail;
    private final JournalRecovery journal;
    private HardState hardState;
    private long commitHint;
    private long lastIndex;
    private long storedEntries;
    /** The next entry was not found at the segment position that the journal references. */
    private boolean isDirectEntryMissing;

    /**
     * @param reset the point to which the log was reset, or null if it continues its segments. The reset record may not
     *     be durable yet, so the old segments are kept until {@link #applyReset}
     */
    GroupReplay(
            JournalRecord.GroupState state,
            @Nullable SegmentedLog segments,
            @Nullable LogPrefix reset,
            EntryTail tail,
            JournalRecovery journal,
            DirectoryCreator creator) {
        this.creator = creator;
        this.descriptor = state.descriptor();
        this.sinceLsn = state.sinceLsn();
        this.segments = segments;
        this.reset = reset;
        this.checkpoint = state.position();
        this.checkpointed = segments == null ? CheckpointedLog.NONE : CheckpointedLog.at(checkpoint);
        this.hardState = state.hardState();
        // Not the state's hint: it applies at the state record's position, and replay starts earlier.
        this.commitHint = checkpoint.lastIndex();
        this.tail = tail;
        this.journal = journal;
        this.lastIndex = checkpoint.lastIndex();
    }

    void replay(long lsn, JournalRecord record) throws IOException {
        if (lsn < sinceLsn) {
            return;
        }
        switch (record) {
            case JournalRecord.HardStateSet set -> keepHigher(set.state());
            case JournalRecord.Entries entries -> append(lsn, entries.entries(), false);
            case JournalRecord.DirectEntries entries -> appendDirect(lsn, entries.refs());
            case JournalRecord.Truncated truncated -> truncate(truncated.fromIndex());
            case JournalRecord.CommitHint hint -> commitHint = Math.max(commitHint, hint.commitIndex());
            case JournalRecord.GroupState state -> commitHint = Math.max(commitHint, state.commitHint());
            case JournalRecord.GroupCreated ignored -> {}
            case JournalRecord.GroupDropped ignored -> {}
            case JournalRecord.LogReset ignored -> {}
            case JournalRecord.Checkpoint ignored -> {}
        }
        if (record instanceof JournalRecord.CommitHint && tail.bytes() > Entry.MAX_RESIDENT_BYTES) {
            // One chunk of the journal can refer to a large direct entry of every group.
            store();
        }
    }

    private void keepHigher(HardState state) {
        boolean higher = state.term() > hardState.term();
        if (higher || (state.term() == hardState.term() && state.votedFor() != null)) {
            hardState = state;
        }
    }

    /**
     * Replays direct-to-segment entries. They are overwritten only after their truncation is journaled, so a truncation
     * record must follow a missing one. Until then nothing can be appended.
     */
    private void appendDirect(long lsn, EntryRefs refs) throws IOException {
        SegmentedLog log = segments;
        append(lsn, log == null ? List.of() : log.read(refs, lastIndex + 1), true);
        isDirectEntryMissing |= lastIndex < refs.lastIndex();
        if (tail.bytes() >= BATCH_BYTES) {
            // References are small, so one chunk of the journal can refer to more entries than fit in memory.
            store();
        }
    }

    private void append(long lsn, List<Entry> entries, boolean areDirect) throws IOException {
        List<Entry> fresh = new ArrayList<>();
        for (Entry entry : entries) {
            if (entry.index() <= lastIndex) {
                // A duplicate: already in the checkpointed segments, or copied forward.
                continue;
            }
            if (entry.index() > lastIndex + 1 && (lsn == sinceLsn || isDirectEntryMissing)) {
                // Either its predecessor was in a superseded frame, so a truncation in this frame (which holds the
                // oldest live entry) removes it too; or it follows an overwritten direct entry, and a later frame
                // truncates it.
                continue;
            }
            if (entry.index() != lastIndex + 1) {
                throw journal.inconsistency("frame " + lsn + ": entry " + entry + " of " + descriptor.group()
                        + " follows index " + lastIndex);
            }
            fresh.add(entry);
            lastIndex = entry.index();
            isDirectEntryMissing = false;
        }
        tail.append(fresh, lsn, areDirect);
    }

    private void truncate(long fromIndex) throws IOException {
        long stored = storedIndex();
        if (fromIndex <= stored && stored > checkpoint.lastIndex()) {
            throw journal.inconsistency(
                    descriptor.group() + " was truncated from " + fromIndex + " after " + stored + " was committed");
        }
        tail.truncate(fromIndex);
        isDirectEntryMissing &= fromIndex > lastIndex + 1;
        lastIndex = Math.min(lastIndex, Math.max(fromIndex - 1, checkpoint.lastIndex()));
    }

    private long storedIndex() {
        return segments == null ? checkpoint.lastIndex() : segments.end().lastIndex();
    }

    /** Moves committed entries from memory to segments; returns the total moved so far. */
    long store() throws IOException {
        SegmentedLog into = segments;
        if (into == null) {
            return storedEntries;
        }
        for (EntryTail.Front front = tail.front(into, commitHint, BATCH_BYTES);
                !front.entries().isEmpty();
                front = tail.front(into, commitHint, BATCH_BYTES)) {
            if (!into.hasSegments()) {
                creator.create();
            }
            front.moveTo(into);
            tail.removeThrough(front.entries().getLast().index());
            storedEntries += front.entries().size();
        }
        return storedEntries;
    }

    /** Ends the replay and returns the Raft core's initial log state. */
    RecoveredLog finish() throws IOException {
        store();
        if (isDirectEntryMissing) {
            throw journal.inconsistency("the entries of " + descriptor.group() + " from " + (lastIndex + 1)
                    + " on are corrupt; they were written directly to a segment, so the journal has no copy");
        }
        SegmentedLog log = segments;
        if (log != null) {
            log.endReplay();
        }
        LogPrefix prefix = log == null ? resetPrefix() : log.prefix();
        return RecoveredLogs.of(
                hardState, prefix.toSnapshotMetadata(descriptor.initialConfiguration()), log, tail.all(), commitHint);
    }

    public GroupDescriptor descriptor() {
        return descriptor;
    }

    private LogPrefix resetPrefix() {
        LogPrefix prefix = reset;
        if (prefix == null) {
            throw new IllegalStateException(descriptor.group() + " has neither segments nor a reset point");
        }
        return prefix;
    }

    /** Replaces the old segments if the log was reset. Call only after the journal is resumed. */
    void applyReset(SegmentPool pool, Path directory) throws IOException {
        if (segments == null) {
            creator.create();
            segments = SegmentedLog.resetTo(pool, descriptor.group(), directory, resetPrefix());
        }
    }

    public boolean isReset() {
        return reset != null;
    }

    public CheckpointedLog checkpointed() {
        return checkpointed;
    }

    List<CorruptRange> corruption() {
        return segments == null ? List.of() : segments.corruption();
    }

    void close() throws IOException {
        if (segments != null) {
            segments.close();
        }
    }

    public SegmentedLog segments() {
        SegmentedLog log = segments;
        if (log == null) {
            throw new IllegalStateException("the segments of " + descriptor.group() + " have not been created yet");
        }
        return log;
    }

    public EntryTail tail() {
        return tail;
    }

    public long sinceLsn() {
        return sinceLsn;
    }

    long storedEntries() {
        return storedEntries;
    }
}
