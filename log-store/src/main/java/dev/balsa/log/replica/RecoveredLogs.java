package dev.balsa.log.replica;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.log.UnreadableEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Derives the initial state of a Raft core from a replica's durable log. */
public final class RecoveredLogs {
    private RecoveredLogs() {}

    /**
     * Reads the last entry of the segments, so it blocks.
     *
     * @param log null if the log was reset to {@code base} and has no segments yet
     * @param unstored the durable entries that follow the segments
     */
    public static RecoveredLog of(
            HardState hardState,
            SnapshotMetadata base,
            @Nullable SegmentedLog log,
            List<Entry> unstored,
            long commitHint)
            throws IOException {
        long baseIndex = base.id().index();
        List<EntryId> terms = log == null ? new ArrayList<>() : new ArrayList<>(log.terms());
        List<ConfigurationAt> configurations = log == null ? new ArrayList<>() : new ArrayList<>(log.configurations());
        for (Entry entry : unstored) {
            if (terms.isEmpty() || terms.getLast().term() != entry.term()) {
                terms.add(entry.id());
            }
            var configuration = entry.configuration();
            if (configuration != null) {
                configurations.add(new ConfigurationAt(entry.index(), configuration));
            }
        }
        // Include the newest stored entry: the core needs its last entry in memory even if it truncates the whole tail.
        List<Entry> last = new ArrayList<>();
        @Nullable UnreadableEntry unreadable = null;
        long storedIndex = log == null ? baseIndex : log.end().lastIndex();
        if (log != null && storedIndex > baseIndex) {
            try {
                if (log.entryHeader(storedIndex).lengthBytes() > Entry.MAX_RESIDENT_BYTES) {
                    unreadable = log.end().prefix().toUnreadableEntry();
                } else {
                    last.addAll(log.readFromIndex(storedIndex, 1));
                }
            } catch (CorruptEntryException corrupt) {
                // The entry, or one on the way to it, is corrupt. Peers will repair it, so do not fail the startup.
                unreadable = log.end().prefix().toUnreadableEntry();
            }
        }
        last.addAll(unstored);
        long lastIndex = unstored.isEmpty() ? storedIndex : unstored.getLast().index();
        return new RecoveredLog(
                hardState,
                base,
                List.copyOf(terms),
                List.copyOf(configurations),
                List.copyOf(last),
                lastIndex,
                storedIndex,
                Math.max(commitHint, storedIndex),
                unreadable);
    }
}
