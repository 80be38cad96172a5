package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Requests that wait for the markers of pending offsets. They proceed at their deadline anyway. Event loop only. */
final class MarkerWaiters {
    private static final int MAX_WAITERS = 1_000;

    record Waiter(Predicate<PendingOffsets> isStable, long deadlineNanos, CompletableFuture<Void> done) {}

    private final List<Waiter> waiters = new ArrayList<>();

    void add(Waiter waiter, GroupsState state) {
        if (waiters.size() == MAX_WAITERS || waiter.isStable().test(state.pending())) {
            waiter.done().complete(null);
        } else {
            waiters.add(waiter);
        }
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    void onCommit(GroupsState state) {
        release(waiter -> waiter.isStable().test(state.pending()));
    }

    void tick(long nowNanos) {
        release(waiter -> nowNanos - waiter.deadlineNanos() >= 0);
    }

    void releaseAll() {
        release(_ -> true);
    }

    private void release(Predicate<Waiter> condition) {
        List<Waiter> released = new ArrayList<>();
        waiters.removeIf(waiter -> condition.test(waiter) && released.add(waiter));
        released.forEach(waiter -> waiter.done().complete(null));
    }
}
