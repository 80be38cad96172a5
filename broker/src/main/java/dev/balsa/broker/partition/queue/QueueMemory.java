package dev.balsa.broker.partition.queue;

import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.atomic.AtomicLong;

/** The broker-wide budgets of queues. Thread-safe. */
public final class QueueMemory {
    static final int MAX_REGULAR_BYTES = 2 << 20;

    /** Unfinished records, on leaders and followers. */
    final Budget state;
    /** Batches that await their delivery, and dead letters in flight. */
    final Budget records;
    /** The same above {@link #MAX_REGULAR_BYTES} each, so that they cannot starve the others. */
    final Budget largeRecords;

    final long heapBytes;

    /** Gives each budget a sixteenth of the heap. */
    public QueueMemory(long heapBytes) {
        this.state = new Budget(heapBytes / 16);
        this.records = new Budget(heapBytes / 16);
        this.largeRecords = new Budget(heapBytes / 16);
        this.heapBytes = heapBytes;
    }

    Budget forRecords(long sizeBytes) {
        return sizeBytes > MAX_REGULAR_BYTES ? largeRecords : records;
    }

    /** Adds one allocation, or releases one if negative. */
    void addRecords(long bytes) {
        forRecords(Math.abs(bytes)).add(bytes);
    }

    static Failure exhausted() {
        return Failure.of(
                        ErrorReason.THROTTLED,
                        "this broker's memory for the records of queues is in use; try again, or give it a larger heap")
                .withRetryAfterMs(100);
    }

    /** The estimated heap of the unfinished records. */
    public long stateBytes() {
        return state.usedBytes.get();
    }

    /** Beyond this, a queue gets new records only while it has very few unfinished ones. */
    public long maxStateBytes() {
        return state.maxBytes;
    }

    static final class Budget {
        private final long maxBytes;
        private final AtomicLong usedBytes = new AtomicLong();

        Budget(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        void add(long bytes) {
            usedBytes.addAndGet(bytes);
        }

        /** Whether others have left any room. What the caller holds must not keep it from using that. */
        boolean admits(long ownBytes) {
            return freeBytes() + ownBytes > 0;
        }

        synchronized boolean tryAdd(long bytes, long ownBytes) {
            boolean isAdmitted = admits(ownBytes);
            add(isAdmitted ? bytes : 0);
            return isAdmitted;
        }

        long freeBytes() {
            return maxBytes - usedBytes.get();
        }

        boolean isExhausted() {
            return usedBytes.get() >= maxBytes;
        }
    }
}
