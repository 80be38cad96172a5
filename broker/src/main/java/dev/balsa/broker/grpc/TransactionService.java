package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.api.transaction.TransactionDescription;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.peer.Forwarder;
import dev.balsa.broker.peer.protocol.GrpcErrors;
import dev.balsa.broker.peer.protocol.TransactionMessages;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AbortTransactionRequest;
import dev.balsa.proto.v1.AbortTransactionResponse;
import dev.balsa.proto.v1.DescribeTransactionRequest;
import dev.balsa.proto.v1.DescribeTransactionResponse;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.EndTransactionResponse;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorResponse;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.ListTransactionsResponse;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import io.grpc.stub.StreamObserver;
import java.util.EnumSet;
import java.util.Set;

/** Adapts {@link TransactionApi} to gRPC, and forwards requests to the coordinator of their transactional id. */
final class TransactionService extends TransactionServiceGrpc.TransactionServiceImplBase {
    private final BrokerIdentity identity;
    private final TransactionApi api;
    private final ProduceService produce;
    private final OffsetService offsets;
    private final Forwarder forwarder;
    private final Forwarder writeForwarder;

    /** @param writeForwarder for the requests that carry records, which other requests must not queue behind */
    TransactionService(
            BrokerIdentity identity,
            TransactionApi api,
            ProduceService produce,
            OffsetService offsets,
            Forwarder forwarder,
            Forwarder writeForwarder) {
        this.identity = identity;
        this.api = api;
        this.produce = produce;
        this.offsets = offsets;
        this.forwarder = forwarder;
        this.writeForwarder = writeForwarder;
    }

    @Override
    public void findTransactionCoordinator(
            FindTransactionCoordinatorRequest request, StreamObserver<FindTransactionCoordinatorResponse> observer) {
        GrpcCall.serve(
                observer,
                call -> api.findCoordinator(call, request.getTransactionalId())
                        .thenApply(coordinator -> FindTransactionCoordinatorResponse.newBuilder()
                                .setCoordinator(GrpcErrors.toHint(coordinator.leader()))
                                .setPartition(coordinator.partition())
                                .setClusterId(identity.clusterId())
                                .build()));
    }

    @Override
    public void initTransactions(InitTransactionsRequest request, StreamObserver<InitTransactionsResponse> observer) {
        GrpcCall.serve(observer, forwarder, TransactionServiceGrpc.getInitTransactionsMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            var init = new TransactionRequest.Init(
                    request.getTransactionalId(), request.getTransactionTimeoutMs(), request.getInstanceId());
            return api.init(call, init)
                    .thenApply(next -> InitTransactionsResponse.newBuilder()
                            .setProducerId(next.producerId())
                            .setProducerEpoch(next.epoch())
                            .build());
        });
    }

    @Override
    public void endTransaction(EndTransactionRequest request, StreamObserver<EndTransactionResponse> observer) {
        GrpcCall.serve(observer, forwarder, TransactionServiceGrpc.getEndTransactionMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            var end = new TransactionRequest.End(
                    TransactionMessages.identity(request.getTransaction()), isCommit(request.getOutcome()), false);
            return api.end(call, end)
                    .thenApply(next -> EndTransactionResponse.newBuilder()
                            .setProducerId(next.producerId())
                            .setProducerEpoch(next.epoch())
                            .build());
        });
    }

    private static boolean isCommit(TransactionOutcome outcome) throws FailureException {
        return switch (outcome) {
            case TRANSACTION_OUTCOME_COMMIT -> true;
            case TRANSACTION_OUTCOME_ABORT -> false;
            case TRANSACTION_OUTCOME_UNSPECIFIED, UNRECOGNIZED ->
                throw Failure.of(ErrorReason.INVALID_REQUEST, "the request has no outcome; set it to COMMIT or ABORT")
                        .toException();
        };
    }

    @Override
    public void writeTransaction(WriteTransactionRequest request, StreamObserver<WriteTransactionResponse> observer) {
        GrpcCall.serve(observer, writeForwarder, TransactionServiceGrpc.getWriteTransactionMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            WriteTransactionCall write = new WriteTransactionCall(call, request, produce, offsets);
            return api.write(call, write.request()).thenApply(write::response);
        });
    }

    @Override
    public void listTransactions(ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> observer) {
        Set<TransactionDescription.State> states = EnumSet.allOf(TransactionDescription.State.class);
        if (request.getStatesCount() > 0) {
            states.removeIf(state -> !request.getStatesList().contains(TransactionMessages.state(state)));
        }
        TransactionApi.ListQuery query = new TransactionApi.ListQuery(states, request.getStartAfter());
        GrpcCall.serve(
                observer,
                call -> api.list(call, query, request.getNoForward()).thenApply(page -> {
                    ListTransactionsResponse.Builder response = ListTransactionsResponse.newBuilder()
                            .setNextStartAfter(page.nextStartAfter())
                            .addAllCoveredPartitions(page.coveredPartitions());
                    page.transactions().forEach(found -> response.addTransactions(TransactionMessages.message(found)));
                    return response.build();
                }));
    }

    @Override
    public void describeTransaction(
            DescribeTransactionRequest request, StreamObserver<DescribeTransactionResponse> observer) {
        GrpcCall.serve(
                observer,
                forwarder,
                TransactionServiceGrpc.getDescribeTransactionMethod(),
                request,
                call -> api.describe(call, request.getTransactionalId())
                        .thenApply(found -> DescribeTransactionResponse.newBuilder()
                                .setTransaction(TransactionMessages.message(found))
                                .build()));
    }

    @Override
    public void abortTransaction(AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> observer) {
        GrpcCall.serve(observer, forwarder, TransactionServiceGrpc.getAbortTransactionMethod(), request, call -> {
            identity.checkCluster(request.getClusterId());
            return api.abort(call, request.getTransactionalId())
                    .thenApply(aborted -> AbortTransactionResponse.newBuilder()
                            .setAborted(aborted)
                            .build());
        });
    }
}
