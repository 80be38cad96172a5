package dev.balsa.broker.peer;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.transaction.TransactionMessages;
import dev.balsa.broker.api.transaction.TransactionPeers;
import dev.balsa.broker.api.transaction.UnfinishedTransactions;
import dev.balsa.broker.coordinator.transaction.MarkerSender;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.proto.internal.v1.AbortUnfinishedRequest;
import dev.balsa.proto.internal.v1.AbortUnfinishedResponse;
import dev.balsa.proto.internal.v1.FindUnfinishedRequest;
import dev.balsa.proto.internal.v1.MarkerResult;
import dev.balsa.proto.internal.v1.MarkerWrite;
import dev.balsa.proto.internal.v1.RegisterParticipantsRequest;
import dev.balsa.proto.internal.v1.RegisterParticipantsResponse;
import dev.balsa.proto.internal.v1.TransactionPeerServiceGrpc;
import dev.balsa.proto.internal.v1.UnfinishedTransaction;
import dev.balsa.proto.internal.v1.WriteMarkersRequest;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Sends transaction requests to other brokers over gRPC.
 *
 * @param peers channels to peer listeners
 * @param coordinators channels to the client services of other brokers
 */
public record TransactionClient(String clusterId, BrokerChannels peers, BrokerChannels coordinators)
        implements TransactionPeers {
    @Override
    public CompletableFuture<Long> register(
            int brokerId,
            TransactionIdentity transaction,
            List<RaftGroupId> participants,
            boolean relay,
            long timeoutNanos) {
        RegisterParticipantsRequest.Builder request = RegisterParticipantsRequest.newBuilder()
                .setClusterId(clusterId)
                .setTransaction(TransactionMessages.message(transaction))
                .setRelay(relay);
        participants.forEach(participant -> request.addParticipants(participant.value()));
        return peers.call(
                        brokerId,
                        TransactionPeerServiceGrpc.getRegisterParticipantsMethod(),
                        request.build(),
                        timeoutNanos)
                .thenApply(RegisterParticipantsResponse::getTransactionNumber);
    }

    @Override
    public CompletableFuture<List<Optional<Failure>>> writeMarkers(
            int brokerId, List<MarkerSender.Delivery> deliveries, boolean relay, long timeoutNanos) {
        WriteMarkersRequest.Builder request =
                WriteMarkersRequest.newBuilder().setClusterId(clusterId).setRelay(relay);
        for (MarkerSender.Delivery delivery : deliveries) {
            TransactionMarker marker = delivery.marker();
            request.addMarkers(MarkerWrite.newBuilder()
                    .setParticipant(delivery.participant().value())
                    .setProducerId(marker.producerId())
                    .setProducerEpoch(marker.producerEpoch())
                    .setTransactionNumber(marker.transactionNumber())
                    .setCommit(marker.isCommit())
                    .setFencesEpoch(marker.fencesEpoch()));
        }
        return peers.call(brokerId, TransactionPeerServiceGrpc.getWriteMarkersMethod(), request.build(), timeoutNanos)
                .thenApply(response -> IntStream.range(0, deliveries.size())
                        .mapToObj(index -> error(response.getResults(index)))
                        .toList());
    }

    @Override
    public CompletableFuture<UnfinishedTransactions.Found> findUnfinished(
            int brokerId, Set<Long> producerIds, long timeoutNanos) {
        FindUnfinishedRequest request = FindUnfinishedRequest.newBuilder()
                .setClusterId(clusterId)
                .addAllProducerIds(producerIds)
                .build();
        return peers.call(brokerId, TransactionPeerServiceGrpc.getFindUnfinishedMethod(), request, timeoutNanos)
                .thenApply(response -> new UnfinishedTransactions.Found(
                        response.getTransactionsList().stream()
                                .map(TransactionClient::unfinished)
                                .toList(),
                        response.getCoveredPartitionsList()));
    }

    @Override
    public CompletableFuture<Boolean> abortUnfinished(
            int brokerId, String transactionalId, long transactionNumber, long timeoutNanos) {
        AbortUnfinishedRequest request = AbortUnfinishedRequest.newBuilder()
                .setClusterId(clusterId)
                .setTransactionalId(transactionalId)
                .setTransactionNumber(transactionNumber)
                .build();
        return peers.call(brokerId, TransactionPeerServiceGrpc.getAbortUnfinishedMethod(), request, timeoutNanos)
                .thenApply(AbortUnfinishedResponse::getAborted);
    }

    private static UnfinishedTransactions.Unfinished unfinished(UnfinishedTransaction message) {
        return new UnfinishedTransactions.Unfinished(
                message.getTransactionalId(),
                new ProducerEpoch(message.getProducerId(), (short) message.getProducerEpoch()),
                message.getTransactionNumber());
    }

    private static Optional<Failure> error(MarkerResult result) {
        return result.hasError() ? Optional.of(GrpcErrors.toFailure(result.getError())) : Optional.empty();
    }

    @Override
    public CompletableFuture<ListTransactionsResponse> list(
            RequestContext client, int brokerId, ListTransactionsRequest query, long timeoutNanos) {
        ListTransactionsRequest request = query.toBuilder().setNoForward(true).build();
        return coordinators
                .onBehalfOf(client)
                .call(brokerId, TransactionServiceGrpc.getListTransactionsMethod(), request, timeoutNanos);
    }
}
