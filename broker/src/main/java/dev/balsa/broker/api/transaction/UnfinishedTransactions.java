package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.coordinator.transaction.TransactionalId;
import dev.balsa.broker.coordinator.transaction.TransactionsState;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Asks coordinators for the transactions whose markers they have yet to deliver. Linearizable and thread-safe. */
public final class UnfinishedTransactions {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A transaction that is open or has a pending marker. */
    public record Unfinished(String transactionalId, ProducerEpoch producer, long transactionNumber) {}

    /** @param coveredPartitions the partitions of the transactions topic that were read */
    public record Found(List<Unfinished> transactions, List<Integer> coveredPartitions) {}

    private final TransactionRouter router;
    private final TransactionPeers peers;
    private final Executor executor;
    private final MonotonicClock clock;

    /** @param executor scans the states, which may take too long for an event loop */
    public UnfinishedTransactions(
            TransactionRouter router, TransactionPeers peers, Executor executor, MonotonicClock clock) {
        this.router = router;
        this.peers = peers;
        this.executor = executor;
        this.clock = clock;
    }

    /** Finds the transactions of these producers. Fails unless all coordinators respond. */
    CompletableFuture<List<Unfinished>> find(Set<Long> producerIds) {
        int partitions = router.partitions();
        List<CompletableFuture<Found>> parts = new ArrayList<>(List.of(findLocally(producerIds)));
        router.remoteLeaders().forEach(leader -> parts.add(peers.findUnfinished(leader, producerIds, TIMEOUT_NANOS)));
        return merge(parts)
                .thenCompose(
                        found -> partitions > 0 && found.coveredPartitions().size() == partitions
                                ? CompletableFuture.completedFuture(found.transactions())
                                : Futures.failed(Failures.noLeader("some transaction coordinators are unreachable")));
    }

    /** Like {@link #find}, for the coordinators that this broker leads. */
    public CompletableFuture<Found> findLocally(Set<Long> producerIds) {
        return merge(router.localPartitions().stream()
                .map(partition -> router.onReplica(
                                partition, coordinator -> coordinator.read(clock.nanos() + TIMEOUT_NANOS))
                        .thenApplyAsync(state -> new Found(scan(state, producerIds), List.of(partition)), executor))
                .toList());
    }

    /** Has the coordinator abort the transaction. Completes with false if it has ended, with either outcome. */
    CompletableFuture<Boolean> abort(Unfinished transaction) {
        String name = transaction.transactionalId();
        long number = transaction.transactionNumber();
        return router.find(name)
                .thenApply(coordinator -> coordinator.leader().leaderId())
                .thenCompose(leaderId -> leaderId == router.brokerId()
                        ? abortLocally(name, number)
                        : peers.abortUnfinished(leaderId, name, number, TIMEOUT_NANOS))
                .exceptionallyCompose(thrown -> {
                    // A hint to the coordinator would redirect a request that is meant for a partition's leader.
                    Failure failure = Futures.failure(thrown);
                    return Futures.failed(
                            failure.reason() == ErrorReason.NOT_COORDINATOR
                                    ? Failures.noLeader("the transaction's coordinator has changed")
                                    : failure);
                });
    }

    /** Like {@link #abort}, if this broker is the coordinator. */
    public CompletableFuture<Boolean> abortLocally(String transactionalId, long transactionNumber) {
        var abort = new TransactionRequest.Abort(transactionalId, OptionalLong.of(transactionNumber));
        return router.submit(abort, clock.nanos() + TIMEOUT_NANOS)
                .thenApply(reply -> ((TransactionReply.Done) reply).hasChanged());
    }

    private static List<Unfinished> scan(TransactionsState state, Set<Long> producerIds) {
        List<Unfinished> found = new ArrayList<>();
        for (TransactionalId id : state.ids().resident()) {
            if (id.open() != null) {
                found.add(new Unfinished(id.name(), id.producer(), id.transactionNumber()));
            }
            for (TransactionalId.PendingMarker pending : id.markers()) {
                TransactionMarker marker = pending.marker();
                found.add(new Unfinished(
                        id.name(),
                        new ProducerEpoch(marker.producerId(), marker.producerEpoch()),
                        marker.transactionNumber()));
            }
        }
        found.removeIf(
                transaction -> !producerIds.contains(transaction.producer().producerId()));
        return found;
    }

    private static CompletableFuture<Found> merge(List<CompletableFuture<Found>> parts) {
        return Futures.all(parts)
                .thenApply(all -> new Found(
                        all.stream()
                                .flatMap(part -> part.transactions().stream())
                                .toList(),
                        all.stream()
                                .flatMap(part -> part.coveredPartitions().stream())
                                .distinct()
                                .toList()));
    }
}
