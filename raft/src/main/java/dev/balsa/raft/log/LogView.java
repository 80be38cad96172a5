package dev.balsa.raft.log;

import dev.balsa.raft.Check;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The core's in-memory view of the log: the terms of all entries, and a suffix of the entries themselves. Stored
 * entries (those in segments) are evicted when they exceed the cache limit.
 *
 * <p>Stored entries are never truncated, and the one at {@link #storedIndex} is evicted only if it is large. The last
 * entry, which the entry factory needs, is therefore always in memory, or represented by an {@link UnreadableEntry}.
 */
public final class LogView {
    private SnapshotMetadata snapshot;
    private final int cacheBytes;
    private final TermBoundaries terms;
    private final EntryWindow window;
    private long lastIndex;
    private long storedIndex;

    /**
     * Placeholder for the entry at {@link #storedIndex} if it is large or was unreadable. Cleared when that index
     * advances.
     */
    private @Nullable UnreadableEntry unreadable;

    /** Bytes in memory of entries up to {@link #storedIndex}. */
    private long cachedBytes;

    /** @throws dev.balsa.raft.InvariantViolation if the recovered log is inconsistent */
    public LogView(RecoveredLog recovered, int cacheBytes) {
        EntryId base = recovered.baseId();
        this.snapshot = recovered.base();
        this.cacheBytes = cacheBytes;
        this.terms = new TermBoundaries(base);
        this.lastIndex = recovered.lastIndex();
        this.storedIndex = Math.max(base.index(), recovered.storedIndex());
        this.unreadable = recovered.unreadable();
        for (EntryId boundary : recovered.terms()) {
            Check.that(
                    boundary.index() > base.index(),
                    "term {} begins at index {}, expected after the base index {}",
                    boundary.term(),
                    boundary.index(),
                    base.index());
            terms.append(boundary.index(), boundary.term());
        }
        List<Entry> tail = recovered.tail();
        this.window =
                new EntryWindow(tail.isEmpty() ? lastIndex + 1 : tail.getFirst().index());
        for (Entry entry : tail) {
            Check.that(
                    entry.term() == termAt(entry.index()),
                    "recovered entry {} has term {}, expected term {}",
                    entry.index(),
                    entry.term(),
                    termAt(entry.index()));
            window.append(entry);
            cachedBytes += entry.index() <= storedIndex ? entry.sizeBytes() : 0;
        }
        Check.that(
                window.firstIndex() + window.size() == lastIndex + 1,
                "recovered tail ends at index {}, expected the last index {}",
                window.firstIndex() + window.size() - 1,
                lastIndex);
        Check.that(storedIndex <= lastIndex, "stored index {} is beyond the last index {}", storedIndex, lastIndex);
        // The tail must include the entry at storedIndex, if there is one. See the class comment.
        UnreadableEntry placeholder = unreadable;
        if (placeholder != null) {
            EntryId lastStored = new EntryId(storedIndex, termAt(storedIndex));
            if (!placeholder.id().equals(lastStored)) {
                throw Check.violation(
                        "unreadable entry is {}, expected the last stored entry {}", placeholder.id(), lastStored);
            }
        }
        Check.that(
                window.firstIndex() <= Math.max(storedIndex + (placeholder == null ? 0 : 1), base.index() + 1),
                "tail begins at index {}, after the newest stored entry {}",
                window.firstIndex(),
                storedIndex);
    }

    /** The entry before the first one; everything up to it is committed. */
    public EntryId base() {
        return snapshot.id();
    }

    public SnapshotMetadata snapshot() {
        return snapshot;
    }

    public long lastIndex() {
        return lastIndex;
    }

    public int lastTerm() {
        return terms.lastTerm();
    }

    public EntryId lastId() {
        return new EntryId(lastIndex, lastTerm());
    }

    public long storedIndex() {
        return storedIndex;
    }

    public long firstIndexInMemory() {
        return window.firstIndex();
    }

    /** The last entry, its placeholder if unreadable, or the snapshot metadata if the log is empty. */
    public Predecessor last() {
        if (window.contains(lastIndex)) {
            return window.get(lastIndex);
        }
        UnreadableEntry placeholder = unreadable;
        if (placeholder != null && placeholder.id().index() == lastIndex) {
            return placeholder;
        }
        Check.that(
                lastIndex == snapshot.id().index(),
                "the last entry {} is neither in memory nor the base {}",
                lastIndex,
                snapshot.id().index());
        return snapshot;
    }

    /** Returns an entry, which must be in memory. */
    public Entry get(long index) {
        return window.get(index);
    }

    /** Term of the entry at an index from the base to the last one. It must be {@link #isTermKnown known}. */
    public int termAt(long index) {
        Check.that(index <= lastIndex, "index {} is beyond the last index {}", index, lastIndex);
        return terms.termAt(index);
    }

    /** For messages: like {@link #termAt}, but returns {@link EntryId#UNKNOWN_TERM} instead of failing. */
    public int termOrUnknown(long index) {
        return terms.termOrUnknown(index);
    }

    /** False for an entry that was corrupt at startup, unless its neighbors imply its term. It is committed. */
    public boolean isTermKnown(long index) {
        return terms.isKnown(index);
    }

    /**
     * Whether the entry at this index, from the base to the last one, is the one that a leader or storage has with this
     * term. An entry with an unknown term always is, because it is committed.
     */
    public boolean matches(long index, int term) {
        Check.that(index <= lastIndex, "index {} is after the end of the log, which is {}", index, lastIndex);
        return terms.matches(index, term);
    }

    /**
     * Learns the terms of repaired entries.
     *
     * @param termStarts the first entry of each term in the segments
     * @throws dev.balsa.raft.InvariantViolation if the terms are inconsistent with this log
     */
    public void repairTerms(List<EntryId> termStarts) {
        terms.fillUnknown(termStarts);
        for (EntryId first : termStarts) {
            boolean isStored = first.index() > snapshot.id().index() && first.index() <= storedIndex;
            Check.that(
                    !isStored || first.term() == EntryId.UNKNOWN_TERM || matches(first.index(), first.term()),
                    "the repaired entry {} has term {}, which conflicts with the log's term there",
                    first.index(),
                    first.term());
        }
    }

    public long firstIndexOfTermAt(long index) {
        Check.that(index <= lastIndex, "index {} is beyond the last index {}", index, lastIndex);
        return terms.firstIndexOfTermAt(index);
    }

    /** The last index whose entry has this term, -1 if there is none. */
    public long lastIndexOfTerm(int term) {
        return terms.lastIndexOfTerm(term, lastIndex);
    }

    public void append(Entry entry) {
        window.append(entry);
        terms.append(entry.index(), entry.term());
        lastIndex = entry.index();
    }

    /** Discards this entry and all later ones. Stored entries are committed and cannot be truncated. */
    public void truncateFrom(long index) {
        Check.that(
                index > storedIndex && index <= lastIndex,
                "cannot truncate from index {}: expected an index from {} to {}",
                index,
                storedIndex + 1,
                lastIndex);
        window.truncateFrom(index);
        terms.truncateFrom(index);
        lastIndex = index - 1;
    }

    /** Records that entries up to {@code index} are in segments, and evicts them down to {@code shareBytes}. */
    public void onStored(long index, long shareBytes) {
        Check.that(index <= lastIndex, "stored index {} is beyond the last index {}", index, lastIndex);
        for (long i = Math.max(storedIndex + 1, window.firstIndex()); i <= index; i++) {
            cachedBytes += window.get(i).sizeBytes();
        }
        if (index > storedIndex) {
            storedIndex = index;
            unreadable = null;
        }
        long limitBytes = Math.min(cacheBytes, shareBytes);
        while (cachedBytes > limitBytes && window.firstIndex() < storedIndex) {
            cachedBytes -= window.get(window.firstIndex()).sizeBytes();
            window.removeFirst();
        }
    }

    /**
     * Replaces the last stored entry by a placeholder if it is large. Idle groups would otherwise fill the heap.
     *
     * @param context returns {@link UnreadableEntry#context}
     */
    public void evictLargeEntry(Function<Entry, byte[]> context) {
        if (window.contains(storedIndex) && window.get(storedIndex).sizeBytes() > Entry.MAX_RESIDENT_BYTES) {
            Entry entry = window.get(storedIndex);
            unreadable = new UnreadableEntry(entry.id(), context.apply(entry));
            while (window.firstIndex() <= storedIndex) {
                window.removeFirst();
            }
            cachedBytes = 0;
        }
    }

    /** Advances the log start to just after a stored entry. Cached entries remain until evicted. */
    public void startAfter(SnapshotMetadata newSnapshot) {
        EntryId id = newSnapshot.id();
        Check.that(
                id.index() > base().index() && id.index() <= storedIndex,
                "the new base has index {}, expected a stored index from {} to {}",
                id.index(),
                base().index() + 1,
                storedIndex);
        terms.startAfter(id, lastIndex);
        snapshot = newSnapshot;
    }

    /** Discards all entries and continues after the snapshot, which may lie beyond the end of the log. */
    public void resetTo(SnapshotMetadata newSnapshot) {
        EntryId id = newSnapshot.id();
        terms.resetTo(id);
        window.reset(id.index() + 1);
        unreadable = null;
        snapshot = newSnapshot;
        lastIndex = id.index();
        storedIndex = id.index();
        cachedBytes = 0;
    }

    /** Entries {@code fromIndex..toIndex} inclusive; all of them must be in memory. */
    public List<Entry> range(long fromIndex, long toIndex) {
        List<Entry> range = new ArrayList<>((int) Math.max(0, toIndex - fromIndex + 1));
        for (long index = fromIndex; index <= toIndex; index++) {
            range.add(window.get(index));
        }
        return range;
    }

    /**
     * Entries from {@code fromIndex} on, which must be in memory: at least one, and no more than fit into
     * {@code maxBytes}.
     */
    public List<Entry> slice(long fromIndex, int maxBytes) {
        Entry first = window.get(fromIndex);
        long bytes = first.sizeBytes();
        long to = fromIndex;
        while (to < lastIndex && bytes + window.get(to + 1).sizeBytes() <= maxBytes) {
            to++;
            bytes += window.get(to).sizeBytes();
        }
        if (to == fromIndex) {
            return List.of(first);
        }
        Entry[] slice = new Entry[(int) (to - fromIndex + 1)];
        Arrays.setAll(slice, i -> window.get(fromIndex + i));
        return List.of(slice);
    }
}
