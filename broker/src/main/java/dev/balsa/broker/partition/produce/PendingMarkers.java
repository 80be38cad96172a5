package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.raft.log.Entry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The transaction markers that a leader has been asked to write, until they commit. Event loop only. */
final class PendingMarkers {
    /** Twice the open transactions that a partition can have by default. */
    private static final int MAX_PENDING = 20_000;

    record Request(TransactionMarker marker, CompletableFuture<Void> committed) {
        void fail(Failure failure) {
            committed.completeExceptionally(failure.toException());
        }
    }

    private record Appended(long index, int term, Request request) {}

    private final List<Request> queued = new ArrayList<>();
    private final ArrayDeque<Appended> uncommitted = new ArrayDeque<>();

    void add(Request request) {
        if (queued.size() + uncommitted.size() >= MAX_PENDING) {
            request.fail(ProducePath.throttled("this partition has too many uncommitted transaction markers"));
        } else {
            queued.add(request);
        }
    }

    boolean hasQueued() {
        return !queued.isEmpty();
    }

    boolean isEmpty() {
        return queued.isEmpty() && uncommitted.isEmpty();
    }

    /** Removes and returns the markers that await proposal. */
    List<Request> takeQueued() {
        List<Request> taken = List.copyOf(queued);
        queued.clear();
        return taken;
    }

    void onAppended(Request request, Entry entry) {
        uncommitted.add(new Appended(entry.index(), entry.term(), request));
    }

    /** @param lost the error for markers whose entry was replaced */
    void onCommitted(Entry entry, Supplier<Failure> lost) {
        while (!uncommitted.isEmpty() && uncommitted.element().index() <= entry.index()) {
            Appended next = uncommitted.remove();
            if (next.index() == entry.index() && next.term() == entry.term()) {
                next.request().committed().complete(null);
            } else {
                next.request().fail(lost.get());
            }
        }
    }

    /** Fails the appended markers after a loss of leadership. They may still commit. */
    void failUncommitted(Failure failure) {
        while (!uncommitted.isEmpty()) {
            uncommitted.remove().request().fail(failure);
        }
    }
}
