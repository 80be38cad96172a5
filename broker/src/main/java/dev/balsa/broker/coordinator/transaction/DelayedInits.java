package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Holds back the response to an initialization until the participants have committed the markers of the id's earlier
 * transactions. Otherwise the new producer could read the offsets from before its predecessor's last commit. Event loop
 * only.
 */
final class DelayedInits {
    /** Well below the request timeouts of clients, which retry. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final int MAX_DELAYED = 1_000;

    private record Delayed(
            TransactionCommand command, TransactionReply reply, long transactionNumber, long sinceNanos) {
        String name() {
            return command.request.transactionalId();
        }
    }

    private final MarkerDelivery markers;
    private final List<Delayed> delayed = new ArrayList<>();

    DelayedInits(MarkerDelivery markers) {
        this.markers = markers;
    }

    /** @param transactionNumber of the last transaction before the initialization, whose end must be committed */
    void completeOrDelay(TransactionCommand command, TransactionReply reply, long transactionNumber, long nowNanos) {
        Delayed init = new Delayed(command, reply, transactionNumber, nowNanos);
        if (isComplete(init)) {
            command.reply().complete(reply);
        } else if (delayed.size() < MAX_DELAYED) {
            delayed.add(init);
        } else {
            timeOut(init);
        }
    }

    /** All participants have confirmed a marker of this id. */
    void onConfirmed(String name) {
        remove(init -> init.name().equals(name) && isComplete(init))
                .forEach(init -> init.command().reply().complete(init.reply()));
    }

    void tick(long nowNanos) {
        remove(init -> nowNanos - init.sinceNanos() >= MAX_WAIT_NANOS
                        || init.command().isExpired(nowNanos))
                .forEach(DelayedInits::timeOut);
    }

    void failAll(Failure failure) {
        remove(_ -> true).forEach(init -> init.command().fail(failure));
    }

    private boolean isComplete(Delayed init) {
        return markers.areConfirmed(init.name(), init.transactionNumber());
    }

    private List<Delayed> remove(Predicate<Delayed> condition) {
        List<Delayed> removed = delayed.stream().filter(condition).toList();
        delayed.removeIf(condition);
        return removed;
    }

    private static void timeOut(Delayed init) {
        init.command().fail(TransactionErrors.awaitingMarkers(init.name()).failure());
    }
}
