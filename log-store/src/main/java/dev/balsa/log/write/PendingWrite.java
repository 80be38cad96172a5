package dev.balsa.log.write;

import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A write queued for the journal. A large write is split across several frames. */
final class PendingWrite {
    /**
     * The portion of a write in one frame: a range of entries and, if {@code head}, the reset, hard state and
     * truncation.
     */
    record Part(PendingWrite pending, boolean head, List<Entry> entries, boolean last) {
        boolean onlyAppends() {
            return !head
                    || (pending.reset == null
                            && pending.write.truncateFrom() == 0
                            && pending.write.hardState() == null);
        }
    }

    private static final int RECORD_OVERHEAD = 64;

    private final ReplicaLog group;
    private final Persist write;
    private final StoreWriter writer;
    private final long ticket;
    private final long sizeBytes;
    private boolean holdsData;
    private final @Nullable LogPrefix reset;
    private int takenEntries;
    private boolean headTaken;

    /** @param reset the point to which the log is reset before the rest of the write, or null */
    PendingWrite(ReplicaLog group, Persist write, StoreWriter writer, long ticket, @Nullable LogPrefix reset) {
        this.reset = reset;
        this.group = group;
        this.write = write;
        this.writer = writer;
        this.ticket = ticket;
        long size = RECORD_OVERHEAD;
        boolean data = false;
        for (Entry entry : write.entries()) {
            size += entry.sizeBytes();
            data |= entry.kind().isClientLoad();
        }
        this.sizeBytes = size;
        this.holdsData = data;
    }

    /** The point to which the log is reset, or null. */
    @Nullable
    LogPrefix reset() {
        return reset;
    }

    /**
     * Whether the write has data entries. Other writes are Raft control traffic, which continues when data is blocked.
     */
    boolean holdsData() {
        return holdsData;
    }

    /** Lets the write use the journal space of control traffic. Call it before the write is queued. */
    void treatAsControl() {
        holdsData = false;
    }

    ReplicaLog group() {
        return group;
    }

    Persist write() {
        return write;
    }

    StoreWriter writer() {
        return writer;
    }

    long ticket() {
        return ticket;
    }

    /** The size without the entries above {@link Entry#MAX_REGULAR_BYTES}. */
    long regularBytes() {
        long bytes = sizeBytes;
        for (Entry entry : write.entries()) {
            bytes -= entry.sizeBytes() > Entry.MAX_REGULAR_BYTES ? entry.sizeBytes() : 0;
        }
        return bytes;
    }

    long sizeBytes() {
        return sizeBytes;
    }

    Part remaining() {
        List<Entry> all = write.entries();
        return new Part(this, !headTaken, takenEntries == 0 ? all : all.subList(takenEntries, all.size()), true);
    }

    /** As many of the remaining entries as {@code maxBytes} allow, but at least one if there is one. */
    Part upTo(int maxBytes) {
        int to = takenEntries;
        long size = RECORD_OVERHEAD;
        while (to < write.entries().size()) {
            size += write.entries().get(to).sizeBytes();
            if (size > maxBytes && to > takenEntries) {
                break;
            }
            to++;
        }
        boolean last = to == write.entries().size();
        return new Part(this, !headTaken, write.entries().subList(takenEntries, to), last);
    }

    void take(Part part) {
        headTaken = true;
        takenEntries += part.entries().size();
    }

    /** Returns the part's records in replay order: reset or hard state, truncation, entries. */
    static List<JournalRecord> records(Part part) {
        var group = part.pending().group.descriptor().group();
        Persist write = part.pending().write;
        if (part.pending().group.isDropped()) {
            // The records would be ignored, but the ticket is still acknowledged.
            return List.of();
        }
        if (part.onlyAppends()) {
            return part.entries().isEmpty() ? List.of() : List.of(new JournalRecord.Entries(group, part.entries()));
        }
        List<JournalRecord> records = new ArrayList<>(3);
        if (part.head()) {
            HardState state = write.hardState();
            LogPrefix reset = part.pending().reset;
            if (reset != null) {
                // All earlier writes of the group are in earlier frames, so its durable hard state is current.
                ReplicaLog log = part.pending().group;
                records.add(new JournalRecord.LogReset(
                        log.descriptor(), state == null ? log.journalState().hardState() : state, reset));
            } else if (state != null) {
                records.add(new JournalRecord.HardStateSet(group, state));
            }
            if (write.truncateFrom() > 0) {
                records.add(new JournalRecord.Truncated(group, write.truncateFrom()));
            }
        }
        if (!part.entries().isEmpty()) {
            records.add(new JournalRecord.Entries(group, part.entries()));
        }
        return records;
    }

    static int sizeOf(List<JournalRecord> records) {
        int size = 0;
        for (JournalRecord record : records) {
            size += Journal.sizeOf(record);
        }
        return size;
    }
}
