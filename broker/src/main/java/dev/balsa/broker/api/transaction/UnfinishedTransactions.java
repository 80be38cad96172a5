package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.coordinator.transaction.TransactionalId;
import dev.balsa.broker.coordinator.transaction.TransactionsState;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.AbortUnfinishedRequest;
import dev.balsa.proto.internal.v1.AbortUnfinishedResponse;
import dev.balsa.proto.internal.v1.FindUnfinishedRequest;
import dev.balsa.proto.internal.v1.FindUnfinishedResponse;
import dev.balsa.proto.internal.v1.TransactionPeerServiceGrpc;
import dev.balsa.proto.internal.v1.UnfinishedTransaction;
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

    private final TransactionRouter router;
    private final PeerCalls peers;
    private final Executor executor;
    private final MonotonicClock clock;

    /** @param executor scans the states, which may take too long for an event loop */
    public UnfinishedTransactions(TransactionRouter router, PeerCalls peers, Executor executor, MonotonicClock clock) {
        this.router = router;
        this.peers = peers;
        this.executor = executor;
        this.clock = clock;
    }

    /** Serves the requests of all brokers, including this one. */
    public void serve(PeerHandlers handlers) {
        handlers.add(
                TransactionPeerServiceGrpc.getFindUnfinishedMethod(),
                (_, request) -> findLocally(Set.copyOf(request.getProducerIdsList())));
        handlers.add(TransactionPeerServiceGrpc.getAbortUnfinishedMethod(), (_, request) -> abortLocally(request));
    }

    /** Finds the transactions of these producers. Fails unless all coordinators respond. */
    CompletableFuture<List<Unfinished>> find(Set<Long> producerIds) {
        int partitions = router.partitions();
        var request = FindUnfinishedRequest.newBuilder()
                .addAllProducerIds(producerIds)
                .build();
        List<CompletableFuture<FindUnfinishedResponse>> parts = new ArrayList<>(List.of(findLocally(producerIds)));
        router.remoteLeaders()
                .forEach(leader -> parts.add(peers.call(
                        leader, TransactionPeerServiceGrpc.getFindUnfinishedMethod(), request, TIMEOUT_NANOS)));
        return merge(parts)
                .thenCompose(found -> partitions > 0
                                && Set.copyOf(found.getCoveredPartitionsList()).size() == partitions
                        ? CompletableFuture.completedFuture(found.getTransactionsList().stream()
                                .map(UnfinishedTransactions::decode)
                                .toList())
                        : Futures.failed(Failures.noLeader("some transaction coordinators are unreachable")));
    }

    /** Like {@link #find}, for the coordinators that this broker leads. */
    private CompletableFuture<FindUnfinishedResponse> findLocally(Set<Long> producerIds) {
        return merge(router.localPartitions().stream()
                .map(partition -> router.onReplica(
                                partition, coordinator -> coordinator.read(clock.nanos() + TIMEOUT_NANOS))
                        .thenApplyAsync(state -> encode(scan(state, producerIds), partition), executor))
                .toList());
    }

    /** Has the coordinator abort the transaction. Completes with false if it has ended, with either outcome. */
    CompletableFuture<Boolean> abort(Unfinished transaction) {
        String name = transaction.transactionalId();
        var request = AbortUnfinishedRequest.newBuilder()
                .setTransactionalId(name)
                .setTransactionNumber(transaction.transactionNumber())
                .build();
        return router.find(name)
                .thenApply(coordinator -> coordinator.leader().leaderId())
                .thenCompose(leaderId -> peers.call(
                        leaderId, TransactionPeerServiceGrpc.getAbortUnfinishedMethod(), request, TIMEOUT_NANOS))
                .thenApply(AbortUnfinishedResponse::getAborted)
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
    private CompletableFuture<AbortUnfinishedResponse> abortLocally(AbortUnfinishedRequest request) {
        var abort = new TransactionRequest.Abort(
                request.getTransactionalId(), OptionalLong.of(request.getTransactionNumber()));
        return router.submit(abort, clock.nanos() + TIMEOUT_NANOS)
                .thenApply(reply -> AbortUnfinishedResponse.newBuilder()
                        .setAborted(((TransactionReply.Done) reply).hasChanged())
                        .build());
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

    private static CompletableFuture<FindUnfinishedResponse> merge(
            List<CompletableFuture<FindUnfinishedResponse>> parts) {
        return Futures.all(parts).thenApply(all -> {
            FindUnfinishedResponse.Builder merged = FindUnfinishedResponse.newBuilder();
            all.forEach(merged::mergeFrom);
            return merged.build();
        });
    }

    private static FindUnfinishedResponse encode(List<Unfinished> transactions, int partition) {
        FindUnfinishedResponse.Builder response =
                FindUnfinishedResponse.newBuilder().addCoveredPartitions(partition);
        for (Unfinished transaction : transactions) {
            response.addTransactions(UnfinishedTransaction.newBuilder()
                    .setTransactionalId(transaction.transactionalId())
                    .setProducerId(transaction.producer().producerId())
                    .setProducerEpoch(transaction.producer().epoch())
                    .setTransactionNumber(transaction.transactionNumber()));
        }
        return response.build();
    }

    private static Unfinished decode(UnfinishedTransaction message) {
        return new Unfinished(
                message.getTransactionalId(),
                new ProducerEpoch(message.getProducerId(), (short) message.getProducerEpoch()),
                message.getTransactionNumber());
    }
}
