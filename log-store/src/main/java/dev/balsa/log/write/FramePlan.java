package dev.balsa.log.write;

import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.replica.ReplicaLog;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/** Collects the records of the next journal frame. Journal thread only. */
final class FramePlan {
    private final Journal journal;

    /** Records about existing state precede new writes: a commit hint refers to the log before those writes. */
    private final List<JournalRecord> before = new ArrayList<>();

    private final List<JournalRecord> writes = new ArrayList<>();
    private long[] groups = new long[16];
    private int groupCount;
    private int recordBytes;
    private long number;

    FramePlan(Journal journal) {
        this.journal = journal;
    }

    void clear() {
        before.clear();
        writes.clear();
        groupCount = 0;
        recordBytes = 0;
        number++;
    }

    /** Identifies this frame; each group in it remembers the number. */
    long number() {
        return number;
    }

    boolean isEmpty() {
        return before.isEmpty() && writes.isEmpty();
    }

    int groupCount() {
        return groupCount;
    }

    /** Bytes of the frame's body as planned. */
    int bytes() {
        return journal.groupsSize(groupCount) + recordBytes;
    }

    /** Body size after adding {@code extraBytes} for this group. */
    int bytesWith(ReplicaLog group, int extraBytes) {
        return journal.groupsSize(groupCount + (group.journalState().isInPlan(number) ? 0 : 1))
                + recordBytes
                + extraBytes;
    }

    void addBefore(JournalRecord record) {
        before.add(record);
        recordBytes += Journal.sizeOf(record);
    }

    void addBefore(ReplicaLog group, JournalRecord record) {
        registerGroup(group);
        addBefore(record);
    }

    void addWrite(ReplicaLog group, List<JournalRecord> records, int sizeBytes) {
        registerGroup(group);
        writes.addAll(records);
        recordBytes += sizeBytes;
    }

    /** Replaces all of a group's entries by a reference to their segment. */
    void replaceEntries(JournalRecord.DirectEntries reference) {
        for (Iterator<JournalRecord> each = writes.iterator(); each.hasNext(); ) {
            JournalRecord record = each.next();
            if (record instanceof JournalRecord.Entries && record.group().equals(reference.group())) {
                recordBytes -= Journal.sizeOf(record);
                each.remove();
            }
        }
        writes.add(reference);
        recordBytes += Journal.sizeOf(reference);
    }

    private void registerGroup(ReplicaLog group) {
        if (!group.journalState().isInPlan(number)) {
            group.journalState().onPlanned(number);
            if (groupCount == groups.length) {
                groups = Arrays.copyOf(groups, 2 * groupCount);
            }
            groups[groupCount++] = group.descriptor().group().value();
        }
    }

    long[] groups() {
        return Arrays.copyOf(groups, groupCount);
    }

    List<JournalRecord> records() {
        List<JournalRecord> all = new ArrayList<>(before.size() + writes.size());
        all.addAll(before);
        all.addAll(writes);
        return all;
    }
}
