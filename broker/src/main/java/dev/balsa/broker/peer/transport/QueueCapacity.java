package dev.balsa.broker.peer.transport;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Bounds the messages that wait for the connections of one type to one peer. Thread-safe. */
final class QueueCapacity {
    /** The default queue holds two large entries, whatever their size, and has room for others beside them. */
    private static final int MAX_CHARGED_BYTES = 12 << 20;

    private final long maxBytes;
    private final QueuedLargeEntries largeEntries;
    private final AtomicInteger reservedLargeEntries = new AtomicInteger();
    private final AtomicLong reservedBytes = new AtomicLong();

    QueueCapacity(long maxBytes, QueuedLargeEntries largeEntries) {
        this.maxBytes = maxBytes;
        this.largeEntries = largeEntries;
    }

    /** The capacity that a message takes. */
    static long chargedBytes(GroupMessage message) {
        return Math.min(MAX_CHARGED_BYTES, MessageCodec.maxEncodedBytes(message.message()));
    }

    /** Returns the message's first entry if it is large. Raft's size limits put such an entry first. */
    static @Nullable Entry largeEntry(GroupMessage message) {
        return message.message() instanceof RaftMessage.AppendEntries append
                        && !append.entries().isEmpty()
                        && append.entries().getFirst().sizeBytes() > Entry.MAX_REGULAR_BYTES
                ? append.entries().getFirst()
                : null;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** Reserves capacity, or returns false if the queue is full. */
    boolean tryReserve(long bytes) {
        if (reservedBytes.addAndGet(bytes) <= maxBytes) {
            return true;
        }
        reservedBytes.addAndGet(-bytes);
        return false;
    }

    /** Reserves capacity for one message with a large entry, also in the broker's limit. */
    boolean tryReserve(long bytes, Entry large) {
        if (!tryReserve(bytes)) {
            return false;
        }
        if (!largeEntries.tryAdd(large, reservedLargeEntries.get() == 0)) {
            reservedBytes.addAndGet(-bytes);
            return false;
        }
        reservedLargeEntries.incrementAndGet();
        return true;
    }

    void release(GroupMessage message) {
        reservedBytes.addAndGet(-chargedBytes(message));
        Entry large = largeEntry(message);
        if (large != null) {
            reservedLargeEntries.decrementAndGet();
            largeEntries.remove(large);
        }
    }
}
