package dev.balsa.raft.log;

import dev.balsa.raft.Check;
import java.util.Arrays;

/**
 * Tracks the durable index while writes are in flight. If the log is truncated and appended to again, a late write
 * completion must not mark the replacement entries durable (the ABA problem). Sequence numbers are therefore never
 * reused, and truncation lowers the last index of every in-flight write.
 */
public final class DurabilityTracker {
    private static final int MIN_CAPACITY = 8;

    // In-flight writes, oldest first, in three parallel ring buffers. The capacity is a power of two.
    private long[] seqs = new long[MIN_CAPACITY];
    private long[] lastIndexes = new long[MIN_CAPACITY];
    private long[] ticks = new long[MIN_CAPACITY];
    private int head;
    private int size;

    private long lastSeq;
    private long durableSeq;
    private long durableIndex;

    /** @param durableIndex the last index that recovery found on disk */
    public DurabilityTracker(long durableIndex) {
        this.durableIndex = durableIndex;
    }

    public long nextSeq() {
        return ++lastSeq;
    }

    /**
     * Records the last index of the newest write. May be called repeatedly as that write grows.
     *
     * @param tick the current tick; a write's age counts from the first call
     */
    public void trackWrite(long seq, long upToIndex, long tick) {
        Check.that(
                seq == lastSeq && seq > durableSeq,
                "write {} cannot be extended: the newest is {}, and those up to {} are durable",
                seq,
                lastSeq,
                durableSeq);
        if (size > 0 && seqs[position(size - 1)] == seq) {
            lastIndexes[position(size - 1)] = upToIndex;
            return;
        }
        if (size == seqs.length) {
            grow();
        }
        int at = position(size);
        seqs[at] = seq;
        lastIndexes[at] = upToIndex;
        ticks[at] = tick;
        size++;
    }

    /** Marks entries from {@code index} on as not durable, including those of in-flight writes. */
    public void truncateFrom(long index) {
        for (int i = 0; i < size; i++) {
            int at = position(i);
            lastIndexes[at] = Math.min(lastIndexes[at], index - 1);
        }
        durableIndex = Math.min(durableIndex, index - 1);
    }

    /**
     * Records that all writes up to {@code seq} are durable.
     *
     * @return false if that was already known
     */
    public boolean onPersisted(long seq) {
        Check.that(seq <= lastSeq, "storage completed write {}, but the last one submitted is {}", seq, lastSeq);
        if (seq <= durableSeq) {
            return false;
        }
        durableSeq = seq;
        while (size > 0 && seqs[head] <= seq) {
            durableIndex = lastIndexes[head];
            head = (head + 1) & (seqs.length - 1);
            size--;
        }
        return true;
    }

    public long durableIndex() {
        return durableIndex;
    }

    /** Whether this write is durable. Sequence number 0 denotes the recovered state. */
    public boolean isDurable(long seq) {
        return seq <= durableSeq;
    }

    /** Counts the age of all in-flight writes from this tick. */
    public void restartAges(long tick) {
        Arrays.fill(ticks, tick);
    }

    /** The age of the oldest in-flight write, or 0 if there is none. */
    public long oldestAgeTicks(long tick) {
        return size == 0 ? 0 : tick - ticks[head];
    }

    private int position(int offset) {
        return (head + offset) & (seqs.length - 1);
    }

    private void grow() {
        seqs = unrolled(seqs);
        lastIndexes = unrolled(lastIndexes);
        ticks = unrolled(ticks);
        head = 0;
    }

    private long[] unrolled(long[] column) {
        long[] grown = Arrays.copyOf(column, column.length * 2);
        for (int i = 0; i < size; i++) {
            grown[i] = column[(head + i) & (column.length - 1)];
        }
        return grown;
    }
}
