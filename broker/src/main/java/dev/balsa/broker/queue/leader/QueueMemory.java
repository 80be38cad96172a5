package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.common.error.ErrorReason;

/** The broker-wide budgets of queues. Thread-safe. */
public final class QueueMemory {
    static final int MAX_REGULAR_BYTES = 2 << 20;

    /** Unfinished records, on leaders and followers. */
    final Budget state;

    final StateShares shares;
    /** Batches that await their delivery, and dead letters in flight. */
    final Budget records;
    /** The same above {@link #MAX_REGULAR_BYTES} each, so that they cannot starve the others. */
    final Budget largeRecords;

    public QueueMemory(HeapBudget heap) {
        this.state = new Budget(heap.account(HeapUse.QUEUE_STATE), Long.MAX_VALUE);
        this.shares = new StateShares(state);
        this.records = new Budget(heap.account(HeapUse.QUEUE_RECORDS), Long.MAX_VALUE);
        // The rest of that row is for the one batch that may exceed this.
        this.largeRecords = new Budget(heap.account(HeapUse.QUEUE_LARGE_RECORDS), records.account.maxBytes());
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
        return state.account.usedBytes();
    }

    /** Beyond this, a queue gets new records only while it has very few unfinished ones. */
    public long maxStateBytes() {
        return state.account.limitBytes();
    }

    static final class Budget {
        final HeapAccount account;
        private final long maxBytes;

        Budget(HeapAccount account, long maxBytes) {
            this.account = account;
            this.maxBytes = maxBytes;
        }

        void add(long bytes) {
            account.add(bytes);
        }

        /** Whether others have left any room. What the caller holds must not keep it from using that. */
        boolean admits(long ownBytes) {
            return freeBytes() + ownBytes > 0;
        }

        synchronized boolean tryAdd(long bytes, long ownBytes) {
            boolean isAdmitted =
                    admits(ownBytes) && (bytes <= MAX_REGULAR_BYTES || bytes <= account.freeBytes() + ownBytes);
            add(isAdmitted ? bytes : 0);
            return isAdmitted;
        }

        long freeBytes() {
            return Math.min(maxBytes, account.limitBytes()) - account.usedBytes();
        }

        boolean isExhausted() {
            return freeBytes() <= 0;
        }
    }
}
