package dev.balsa.broker.partition.queue;

import java.util.concurrent.atomic.AtomicLong;

/** The broker-wide budgets of queues. Thread-safe. */
public final class QueueMemory {
    /** Unfinished records, on leaders and followers. */
    final Budget state;
    /** Batches that await their delivery, and dead letters in flight. */
    final Budget records;

    /** Gives each budget a sixteenth of the heap. */
    public QueueMemory(long heapBytes) {
        this.state = new Budget(heapBytes / 16);
        this.records = new Budget(heapBytes / 16);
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

        long freeBytes() {
            return maxBytes - usedBytes.get();
        }

        boolean isExhausted() {
            return usedBytes.get() >= maxBytes;
        }
    }
}
