package dev.balsa.broker.peer;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.transaction.MarkerRouter;
import dev.balsa.broker.api.transaction.ParticipantRegistrar;
import dev.balsa.broker.api.transaction.TransactionMessages;
import dev.balsa.broker.api.transaction.UnfinishedTransactions;
import dev.balsa.broker.coordinator.transaction.MarkerSender;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.proto.internal.v1.AbortUnfinishedRequest;
import dev.balsa.proto.internal.v1.AbortUnfinishedResponse;
import dev.balsa.proto.internal.v1.FindUnfinishedRequest;
import dev.balsa.proto.internal.v1.FindUnfinishedResponse;
import dev.balsa.proto.internal.v1.MarkerResult;
import dev.balsa.proto.internal.v1.MarkerWrite;
import dev.balsa.proto.internal.v1.RegisterParticipantsRequest;
import dev.balsa.proto.internal.v1.RegisterParticipantsResponse;
import dev.balsa.proto.internal.v1.TransactionPeerServiceGrpc;
import dev.balsa.proto.internal.v1.UnfinishedTransaction;
import dev.balsa.proto.internal.v1.WriteMarkersRequest;
import dev.balsa.proto.internal.v1.WriteMarkersResponse;
import dev.balsa.raft.RaftGroupId;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Serves the registrations and markers of other brokers. */
public final class TransactionPeerService extends TransactionPeerServiceGrpc.TransactionPeerServiceImplBase {
    private final BrokerIdentity identity;
    private final ParticipantRegistrar registrar;
    private final MarkerRouter markers;
    private final UnfinishedTransactions unfinished;

    public TransactionPeerService(
            BrokerIdentity identity,
            ParticipantRegistrar registrar,
            MarkerRouter markers,
            UnfinishedTransactions unfinished) {
        this.identity = identity;
        this.registrar = registrar;
        this.markers = markers;
        this.unfinished = unfinished;
    }

    @Override
    public void registerParticipants(
            RegisterParticipantsRequest request, StreamObserver<RegisterParticipantsResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            List<RaftGroupId> participants =
                    request.getParticipantsList().stream().map(RaftGroupId::new).toList();
            TransactionIdentity transaction = TransactionMessages.identity(request.getTransaction());
            CompletableFuture<Long> registered = request.getRelay()
                    ? registrar.relay(transaction, participants)
                    : registrar.registerLocally(transaction, participants, UnaryCalls.timeoutNanos());
            return registered.thenApply(number -> RegisterParticipantsResponse.newBuilder()
                    .setTransactionNumber(number)
                    .build());
        }));
    }

    @Override
    public void writeMarkers(WriteMarkersRequest request, StreamObserver<WriteMarkersResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            List<MarkerSender.Delivery> deliveries = request.getMarkersList().stream()
                    .map(TransactionPeerService::delivery)
                    .toList();
            List<CompletableFuture<Void>> written = request.getRelay()
                    ? markers.relay(deliveries)
                    : deliveries.stream().map(markers::writeLocally).toList();
            return Futures.all(
                            written.stream().map(TransactionPeerService::result).toList())
                    .thenApply(results -> WriteMarkersResponse.newBuilder()
                            .addAllResults(results)
                            .build());
        }));
    }

    @Override
    public void findUnfinished(FindUnfinishedRequest request, StreamObserver<FindUnfinishedResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            return unfinished
                    .findLocally(Set.copyOf(request.getProducerIdsList()))
                    .thenApply(TransactionPeerService::response);
        }));
    }

    @Override
    public void abortUnfinished(AbortUnfinishedRequest request, StreamObserver<AbortUnfinishedResponse> observer) {
        UnaryCalls.respond(observer, Futures.attempt(() -> {
            identity.checkCluster(request.getClusterId());
            return unfinished
                    .abortLocally(request.getTransactionalId(), request.getTransactionNumber())
                    .thenApply(aborted -> AbortUnfinishedResponse.newBuilder()
                            .setAborted(aborted)
                            .build());
        }));
    }

    private static FindUnfinishedResponse response(UnfinishedTransactions.Found found) {
        FindUnfinishedResponse.Builder response =
                FindUnfinishedResponse.newBuilder().addAllCoveredPartitions(found.coveredPartitions());
        for (UnfinishedTransactions.Unfinished transaction : found.transactions()) {
            response.addTransactions(UnfinishedTransaction.newBuilder()
                    .setTransactionalId(transaction.transactionalId())
                    .setProducerId(transaction.producer().producerId())
                    .setProducerEpoch(transaction.producer().epoch())
                    .setTransactionNumber(transaction.transactionNumber()));
        }
        return response.build();
    }

    private static MarkerSender.Delivery delivery(MarkerWrite message) {
        TransactionMarker marker = new TransactionMarker(
                message.getProducerId(),
                (short) message.getProducerEpoch(),
                message.getTransactionNumber(),
                message.getCommit(),
                message.getFencesEpoch());
        return new MarkerSender.Delivery(new RaftGroupId(message.getParticipant()), marker);
    }

    private static CompletableFuture<MarkerResult> result(CompletableFuture<Void> written) {
        return written.handle((_, thrown) -> thrown == null
                ? MarkerResult.getDefaultInstance()
                : MarkerResult.newBuilder()
                        .setError(CommonMessages.toPartitionError(Futures.failure(thrown)))
                        .build());
    }
}
