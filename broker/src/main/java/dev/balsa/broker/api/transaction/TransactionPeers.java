package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.coordinator.transaction.MarkerSender;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Transaction requests to other brokers. Thread-safe and non-blocking. */
public interface TransactionPeers {
    /** Calls {@link ParticipantRegistrar#registerLocally} or {@link ParticipantRegistrar#relay} on another broker. */
    CompletableFuture<Long> register(
            int brokerId,
            TransactionIdentity transaction,
            List<RaftGroupId> participants,
            boolean relay,
            long timeoutNanos);

    /**
     * Calls {@link MarkerRouter#writeLocally} on another broker, or {@link MarkerRouter#relay}, and returns the error
     * of each delivery, if any.
     */
    CompletableFuture<List<Optional<Failure>>> writeMarkers(
            int brokerId, List<MarkerSender.Delivery> deliveries, boolean relay, long timeoutNanos);

    /** Calls {@link UnfinishedTransactions#findLocally} on another broker. */
    CompletableFuture<UnfinishedTransactions.Found> findUnfinished(
            int brokerId, Set<Long> producerIds, long timeoutNanos);

    /** Calls {@link UnfinishedTransactions#abortLocally} on another broker. */
    CompletableFuture<Boolean> abortUnfinished(
            int brokerId, String transactionalId, long transactionNumber, long timeoutNanos);

    /** Lists the transactional ids that another broker coordinates. */
    CompletableFuture<ListTransactionsResponse> list(
            RequestContext client, int brokerId, ListTransactionsRequest query, long timeoutNanos);
}
