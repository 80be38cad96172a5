package dev.balsa.broker.partition.fetch;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The long polls of one partition, for the high watermark and for the last stable offset. Event loop only. */
final class CommitWaiters {
    private final List<CommitWaiter> uncommitted = new ArrayList<>();
    private final List<CommitWaiter> committed = new ArrayList<>();
    private long highWatermark;
    private long lastStableOffset;

    int size() {
        return uncommitted.size() + committed.size();
    }

    /** Whether at least so many requests are waiting. */
    boolean hasRequests(int count) {
        return size() >= count
                && Stream.concat(uncommitted.stream(), committed.stream())
                                .filter(waiter -> !waiter.isWatch() && !waiter.isDone())
                                .count()
                        >= count;
    }

    void add(CommitWaiter waiter, Isolation isolation) {
        (isolation == Isolation.READ_COMMITTED ? committed : uncommitted).add(waiter);
    }

    /** @param bytes the record bytes committed since the previous call */
    void afterCommit(long bytes, long newHighWatermark, long newStableOffset) {
        update(uncommitted, waiter -> waiter.onCommitted(bytes));
        if (newStableOffset > lastStableOffset) {
            // After a transaction ends, only another read can tell how many bytes have become visible.
            boolean areBytesVisible = lastStableOffset == highWatermark && newStableOffset == newHighWatermark;
            update(committed, areBytesVisible ? waiter -> waiter.onCommitted(bytes) : CommitWaiter::wake);
        } else {
            update(committed, waiter -> waiter.onCommitted(0));
        }
        highWatermark = newHighWatermark;
        lastStableOffset = newStableOffset;
    }

    void expire(long nowNanos) {
        update(uncommitted, waiter -> waiter.expire(nowNanos));
        update(committed, waiter -> waiter.expire(nowNanos));
    }

    long nanosToExpiry(long nowNanos) {
        return Math.min(nanosToExpiry(uncommitted, nowNanos), nanosToExpiry(committed, nowNanos));
    }

    private static long nanosToExpiry(List<CommitWaiter> waiters, long nowNanos) {
        long nanos = Long.MAX_VALUE;
        for (int i = 0; i < waiters.size(); i++) {
            nanos = Math.min(nanos, waiters.get(i).deadlineNanos() - nowNanos);
        }
        return nanos;
    }

    void wakeAll() {
        update(uncommitted, CommitWaiter::wake);
        update(committed, CommitWaiter::wake);
    }

    private static void update(List<CommitWaiter> waiters, Consumer<CommitWaiter> action) {
        waiters.forEach(action);
        waiters.removeIf(CommitWaiter::isDone);
    }
}
