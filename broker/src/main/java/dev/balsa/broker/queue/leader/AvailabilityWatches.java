package dev.balsa.broker.queue.leader;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/** The callers that wait for a queue's records. Wakes only as many as the records can satisfy. Event loop only. */
final class AvailabilityWatches {
    private static final int MAX_WATCHES = 10_000;
    private static final int MIN_PURGE_SIZE = 16;
    /** How long records are left to a woken caller, which may have found others elsewhere. */
    private static final long RESERVATION_MS = 50;

    private record Watch(int maxRecords, CompletableFuture<Void> done) {}

    private final QueueClock clock;
    private final ArrayDeque<Watch> watches = new ArrayDeque<>();
    private int purgeSize = MIN_PURGE_SIZE;
    private long reservedRecords;
    private long reservedUntilNanos;

    AvailabilityWatches(QueueClock clock) {
        this.clock = clock;
    }

    /** Returns false if there are too many. */
    boolean add(int maxRecords, CompletableFuture<Void> done) {
        if (watches.size() >= purgeSize) {
            watches.removeIf(watch -> watch.done().isDone());
            purgeSize = Math.clamp(2L * watches.size(), MIN_PURGE_SIZE, MAX_WATCHES);
        }
        return watches.size() < MAX_WATCHES && watches.add(new Watch(Math.max(1, maxRecords), done));
    }

    boolean isEmpty() {
        while (!watches.isEmpty() && watches.getFirst().done().isDone()) {
            watches.remove();
        }
        return watches.isEmpty();
    }

    void onAcquisition(int maxRecords) {
        reservedRecords = Math.max(0, reservedRecords - maxRecords);
    }

    void wake(long deliverable) {
        if (deliverable == 0 || clock.nanos() >= reservedUntilNanos) {
            reservedRecords = 0;
        }
        while (reservedRecords < deliverable && !isEmpty()) {
            Watch watch = watches.remove();
            reservedRecords = Math.min(deliverable, reservedRecords + watch.maxRecords());
            reservedUntilNanos = clock.inMs(RESERVATION_MS);
            watch.done().complete(null);
        }
    }

    long deadlineNanos() {
        return reservedRecords == 0 || isEmpty() ? QueueClock.NEVER : reservedUntilNanos;
    }

    void wakeAll() {
        while (!watches.isEmpty()) {
            watches.remove().done().complete(null);
        }
    }
}
