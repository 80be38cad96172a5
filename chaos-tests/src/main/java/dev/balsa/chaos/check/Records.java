package dev.balsa.chaos.check;

import com.carrotsearch.hppc.LongIntHashMap;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Columnar table of all sent records, addressed by row number. A record takes about 80 bytes. */
final class Records {
    static final int NONE = -1;
    private static final long NO_OFFSET = Response.NONE;

    private static final byte OK = 1;
    private static final byte REJECTED = 2;
    private static final byte IDEMPOTENT = 4;
    private static final byte IN_FINAL_READ = 8;
    private static final byte IN_COMMITTED_FINAL_READ = 16;

    private final StepCounter steps;
    private final LongIntHashMap byValue = new LongIntHashMap();
    private int count;
    private long[] values = new long[1024];
    private int[] partitions = new int[1024];
    private int[] invokedLines = new int[1024];
    private int[] completedLines = new int[1024];
    private int[] readLines = new int[1024];
    private long[] ackedOffsets = new long[1024];
    private long[] readOffsets = new long[1024];
    private long[] committedReadOffsets = new long[1024];
    private int[] terms = new int[1024];
    private @Nullable Transaction[] transactions = new @Nullable Transaction[1024];
    private byte[] flags = new byte[1024];
    private AckLevel[] acks = new AckLevel[1024];
    private @Nullable AckLevel[] reached = new @Nullable AckLevel[1024];

    Records(StepCounter steps) {
        this.steps = steps;
    }

    int count() {
        return count;
    }

    /** Returns the record with this value, or {@link #NONE} if it was never sent. */
    int ofValue(long value) {
        steps.add(1);
        return byValue.getOrDefault(value, NONE);
    }

    /** Returns false if the value was sent before. */
    boolean sent(long value, int partition, long line, Request.Send send, @Nullable Transaction transaction) {
        if (!byValue.putIfAbsent(value, count)) {
            return false;
        }
        if (count == values.length) {
            grow(2 * count);
        }
        values[count] = value;
        partitions[count] = partition;
        invokedLines[count] = Math.toIntExact(line);
        ackedOffsets[count] = NO_OFFSET;
        readOffsets[count] = NO_OFFSET;
        committedReadOffsets[count] = NO_OFFSET;
        terms[count] = (int) Response.NONE;
        transactions[count] = transaction;
        acks[count] = send.acks();
        flags[count] = send.idempotent() ? IDEMPOTENT : 0;
        count++;
        return true;
    }

    private void grow(int size) {
        values = Arrays.copyOf(values, size);
        partitions = Arrays.copyOf(partitions, size);
        invokedLines = Arrays.copyOf(invokedLines, size);
        completedLines = Arrays.copyOf(completedLines, size);
        readLines = Arrays.copyOf(readLines, size);
        ackedOffsets = Arrays.copyOf(ackedOffsets, size);
        readOffsets = Arrays.copyOf(readOffsets, size);
        committedReadOffsets = Arrays.copyOf(committedReadOffsets, size);
        terms = Arrays.copyOf(terms, size);
        transactions = Arrays.copyOf(transactions, size);
        flags = Arrays.copyOf(flags, size);
        acks = Arrays.copyOf(acks, size);
        reached = Arrays.copyOf(reached, size);
    }

    void acknowledged(int record, long line, Response.Sent sent, int index) {
        flags[record] |= OK;
        completedLines[record] = Math.toIntExact(line);
        reached[record] = sent.reached();
        terms[record] = (int) Math.min(sent.term(), Integer.MAX_VALUE);
        ackedOffsets[record] = sent.offsets().length == 0 ? NO_OFFSET : sent.offsets()[index];
    }

    void rejected(int record, long line) {
        flags[record] |= REJECTED;
        completedLines[record] = Math.toIntExact(line);
    }

    void read(int record, long line, long offset, boolean isFinal, boolean readCommitted) {
        if (readOffsets[record] == NO_OFFSET) {
            readOffsets[record] = offset;
            readLines[record] = Math.toIntExact(line);
        }
        if (readCommitted && committedReadOffsets[record] == NO_OFFSET) {
            committedReadOffsets[record] = offset;
        }
        if (isFinal) {
            flags[record] |= readCommitted ? IN_COMMITTED_FINAL_READ : IN_FINAL_READ;
        }
    }

    long value(int record) {
        return values[record];
    }

    int partition(int record) {
        return partitions[record];
    }

    long invokedLine(int record) {
        return invokedLines[record];
    }

    /** Returns the line of the send's completion, or 0 if the outcome is unknown. */
    long completedLine(int record) {
        return completedLines[record];
    }

    /** Returns the line of the first poll that returned the record, or 0. */
    long readLine(int record) {
        return readLines[record];
    }

    boolean isAcknowledged(int record) {
        return (flags[record] & OK) != 0;
    }

    boolean isRejected(int record) {
        return (flags[record] & REJECTED) != 0;
    }

    boolean isIdempotent(int record) {
        return (flags[record] & IDEMPOTENT) != 0;
    }

    boolean isRead(int record) {
        return readOffsets[record] != NO_OFFSET;
    }

    boolean isInFinalRead(int record) {
        return (flags[record] & IN_FINAL_READ) != 0;
    }

    boolean isInCommittedFinalRead(int record) {
        return (flags[record] & IN_COMMITTED_FINAL_READ) != 0;
    }

    @Nullable
    Transaction transaction(int record) {
        return transactions[record];
    }

    AckLevel acks(int record) {
        return acks[record];
    }

    /** Returns the acks level reached, or null if unacknowledged. */
    @Nullable
    AckLevel reached(int record) {
        return reached[record];
    }

    /** Returns the term of the acknowledging leader, or {@link Response#NONE}. */
    long term(int record) {
        return terms[record];
    }

    /** Returns the acknowledged offset, or {@link Response#NONE}. */
    long ackedOffset(int record) {
        return ackedOffsets[record];
    }

    /**
     * Whether the record must be at its acknowledged offset. With acks=1 another record may replace it, and without
     * idempotence the acknowledged copy may be lost while an earlier copy survives.
     */
    boolean hasReliableAckedOffset(int record) {
        return isAcknowledged(record)
                && ackedOffsets[record] != NO_OFFSET
                && (reached(record) == AckLevel.ALL || (isIdempotent(record) && isRead(record)));
    }

    /** Whether the record must be in the log because it was read or acknowledged as committed. */
    boolean isCommitted(int record) {
        return isRead(record) || reached(record) == AckLevel.ALL;
    }

    /** Returns the record's confirmed offset, or {@link Response#NONE}. */
    long offset(int record) {
        if (isRead(record)) {
            return readOffsets[record];
        }
        return isCommitted(record) ? ackedOffsets[record] : NO_OFFSET;
    }

    /**
     * Returns the only offset at which a committed read may return a transaction's record, or {@link Response#NONE}. A
     * retry of the whole transaction leaves aborted copies at other offsets.
     */
    long visibleOffset(int record) {
        return ackedOffsets[record] != NO_OFFSET ? ackedOffsets[record] : committedReadOffsets[record];
    }

    /** Returns the line that confirmed the offset. */
    long offsetLine(int record) {
        return isRead(record) ? readLines[record] : completedLines[record];
    }
}
