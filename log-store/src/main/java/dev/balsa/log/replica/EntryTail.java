package dev.balsa.log.replica;

import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/**
 * A group's durable entries that are not yet part of its segments, each with its journal LSN. The journal thread
 * appends and truncates at the end, and the segment writer removes from the front. Event loops never take the lock.
 */
public final class EntryTail {
    /** @param isDirect whether the entry was written directly to its segment */
    private record Slot(Entry entry, long lsn, boolean isDirect) {}

    /**
     * The next entries to move to segments.
     *
     * @param areDirect whether all were written directly to the segment; otherwise none was
     */
    public record Front(List<Entry> entries, boolean areDirect) {
        static final Front NONE = new Front(List.of(), false);

        public void moveTo(SegmentedLog segments) throws IOException {
            if (areDirect) {
                segments.adopt(entries);
            } else {
                segments.append(entries);
            }
        }
    }

    /**
     * The no-op entries that a log may hold before it needs a segment. Every election appends one, so an empty
     * partition has no files until it has had this many leaders.
     */
    private static final int MAX_ENTRIES_WITHOUT_SEGMENT = 8;

    private final Deque<Slot> slots = new ArrayDeque<>(1);
    /** A LongAdder avoids cache-line contention between the two threads that update it on every write. */
    private final LongAdder total;
    /** Set with the lock, read without it. */
    private final AtomicLong bytes = new AtomicLong();

    /** The segments have the entries up to here. After a cancelled copy they are ahead of the journal. */
    private long storedIndex;

    /** @param total counts the bytes of all tails of a store */
    public EntryTail(LongAdder total) {
        this.total = total;
    }

    /** @param areDirect whether the entries were written directly to their segment */
    public synchronized void append(List<Entry> entries, long lsn, boolean areDirect) {
        long added = 0;
        for (Entry entry : entries) {
            if (entry.index() <= storedIndex) {
                continue;
            }
            Slot last = slots.peekLast();
            if (last != null && entry.index() != last.entry().index() + 1) {
                throw new IllegalStateException("entry " + entry + " cannot follow " + last.entry());
            }
            slots.addLast(new Slot(entry, lsn, areDirect));
            added += entry.sizeBytes();
        }
        addBytes(added);
    }

    public synchronized void truncate(long fromIndex) {
        for (Slot last = slots.peekLast(); last != null && last.entry().index() >= fromIndex; last = slots.peekLast()) {
            slots.removeLast();
            addBytes(-last.entry().sizeBytes());
        }
    }

    private void addBytes(long delta) {
        bytes.setRelease(bytes.getPlain() + delta);
        total.add(delta);
    }

    synchronized void clear() {
        truncate(0);
    }

    /**
     * The next entries for these segments: from the front up to {@code toIndex}, up to {@code maxBytes} but at least
     * one if there is one. None while the log is too small to need a segment.
     */
    public synchronized Front front(SegmentedLog segments, long toIndex, long maxBytes) {
        Slot first = slots.peekFirst();
        if (first == null || !(segments.hasSegments() || needsSegment(toIndex))) {
            return Front.NONE;
        }
        return new Front(select(0, toIndex, maxBytes, slot -> slot.isDirect() == first.isDirect()), first.isDirect());
    }

    /** As {@link #front} without a last index, but skips the entries that the segments already have. */
    synchronized Front after(SegmentedLog segments, long maxBytes) {
        long fromIndex = segments.end().lastIndex() + 1;
        if (segments.hasSegments() || needsSegment(Long.MAX_VALUE)) {
            for (Slot first : slots) {
                if (first.entry().index() >= fromIndex) {
                    return new Front(
                            select(fromIndex, Long.MAX_VALUE, maxBytes, slot -> slot.isDirect() == first.isDirect()),
                            first.isDirect());
                }
            }
        }
        return Front.NONE;
    }

    private boolean needsSegment(long toIndex) {
        int count = 0;
        for (Slot slot : slots) {
            if (slot.entry().index() > toIndex) {
                break;
            }
            if (slot.entry().kind() != EntryKind.NOOP || ++count > MAX_ENTRIES_WITHOUT_SEGMENT) {
                return true;
            }
        }
        return false;
    }

    /** Entries from {@code fromIndex} on, up to {@code maxBytes} but at least one if there is one. */
    public synchronized List<Entry> range(long fromIndex, long maxBytes) {
        return select(fromIndex, Long.MAX_VALUE, maxBytes, any -> true);
    }

    /** Entries from {@code fromIndex} on, up to {@code maxBytes}; possibly none. */
    public synchronized List<Entry> from(long fromIndex, long maxBytes) {
        List<Entry> entries = range(fromIndex, maxBytes);
        return !entries.isEmpty() && entries.getFirst().sizeBytes() > maxBytes ? List.of() : entries;
    }

    private List<Entry> select(long fromIndex, long toIndex, long maxBytes, Predicate<Slot> filter) {
        List<Entry> entries = new ArrayList<>();
        long size = 0;
        for (Slot slot : slots) {
            Entry entry = slot.entry();
            if (entry.index() < fromIndex) {
                continue;
            }
            size += entry.sizeBytes();
            if (entry.index() > toIndex || !filter.test(slot) || (size > maxBytes && !entries.isEmpty())) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    public synchronized void removeThrough(long index) {
        storedIndex = index;
        long removed = 0;
        for (Slot first = slots.peekFirst();
                first != null && first.entry().index() <= index;
                first = slots.peekFirst()) {
            slots.removeFirst();
            removed += first.entry().sizeBytes();
        }
        addBytes(-removed);
    }

    /** Records that all entries of frames before {@code lsn} were copied forward to that frame or a later one. */
    synchronized void moveTo(long lsn) {
        List<Slot> moved = new ArrayList<>();
        for (Iterator<Slot> each = slots.iterator(); each.hasNext(); ) {
            Slot slot = each.next();
            if (slot.lsn() >= lsn) {
                break;
            }
            each.remove();
            moved.add(new Slot(slot.entry(), lsn, slot.isDirect()));
        }
        for (int i = moved.size() - 1; i >= 0; i--) {
            slots.addFirst(moved.get(i));
        }
    }

    /** LSN of the first entry, or 0 if empty. */
    public synchronized long firstLsn() {
        Slot first = slots.peekFirst();
        return first == null ? 0 : first.lsn();
    }

    /** Returns 0 if empty. */
    public synchronized long firstIndex() {
        Slot first = slots.peekFirst();
        return first == null ? 0 : first.entry().index();
    }

    /** Returns 0 if empty. */
    public synchronized long lastIndex() {
        Slot last = slots.peekLast();
        return last == null ? 0 : last.entry().index();
    }

    /** Lock-free. */
    public long bytes() {
        return bytes.get();
    }

    public synchronized List<Entry> all() {
        return slots.stream().map(Slot::entry).toList();
    }
}
