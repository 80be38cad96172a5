package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.transaction.ProducersApi;
import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.api.transaction.TransactionMessages;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.FailureException;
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
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link TransactionApi} to gRPC, and forwards requests to the coordinator of their transactional id. */
final class TransactionService implements BindableService {
    private final BrokerIdentity identity;
    private final TransactionApi api;
    private final ProducersApi producers;
    private final ProduceService produce;
    private final OffsetService offsets;
    private final Forwarder forwarder;
    private final Forwarder writeForwarder;

    /** @param writeForwarder for the requests that carry records, which other requests must not queue behind */
    TransactionService(
            BrokerIdentity identity,
            TransactionApi api,
            ProducersApi producers,
            ProduceService produce,
            OffsetService offsets,
            Forwarder forwarder,
            Forwarder writeForwarder) {
        this.identity = identity;
        this.api = api;
        this.producers = producers;
        this.produce = produce;
        this.offsets = offsets;
        this.forwarder = forwarder;
        this.writeForwarder = writeForwarder;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(TransactionServiceGrpc.getServiceDescriptor(), identity)
                .add(TransactionServiceGrpc.getFindTransactionCoordinatorMethod(), this::findTransactionCoordinator)
                .add(TransactionServiceGrpc.getInitTransactionsMethod(), forwarder, this::initTransactions)
                .add(TransactionServiceGrpc.getEndTransactionMethod(), forwarder, this::endTransaction)
                .add(TransactionServiceGrpc.getWriteTransactionMethod(), writeForwarder, this::writeTransaction)
                .add(TransactionServiceGrpc.getListTransactionsMethod(), api::list)
                .add(TransactionServiceGrpc.getDescribeTransactionMethod(), forwarder, this::describeTransaction)
                .add(TransactionServiceGrpc.getAbortTransactionMethod(), forwarder, this::abortTransaction)
                .add(TransactionServiceGrpc.getDescribeProducersMethod(), forwarder, producers::describe)
                .add(TransactionServiceGrpc.getAbortOpenTransactionMethod(), forwarder, producers::abort)
                .build();
    }

    private CompletableFuture<FindTransactionCoordinatorResponse> findTransactionCoordinator(
            RequestContext call, FindTransactionCoordinatorRequest request) {
        return api.findCoordinator(call, request.getTransactionalId())
                .thenApply(coordinator -> FindTransactionCoordinatorResponse.newBuilder()
                        .setCoordinator(CommonMessages.toHint(coordinator.leader()))
                        .setPartition(coordinator.partition())
                        .setClusterId(identity.clusterId())
                        .build());
    }

    private CompletableFuture<InitTransactionsResponse> initTransactions(
            RequestContext call, InitTransactionsRequest request) {
        var init = new TransactionRequest.Init(
                request.getTransactionalId(), request.getTransactionTimeoutMs(), request.getInstanceId());
        return api.init(call, init)
                .thenApply(next -> InitTransactionsResponse.newBuilder()
                        .setProducerId(next.producerId())
                        .setProducerEpoch(next.epoch())
                        .build());
    }

    private CompletableFuture<EndTransactionResponse> endTransaction(RequestContext call, EndTransactionRequest request)
            throws FailureException {
        var end = new TransactionRequest.End(
                TransactionMessages.identity(request.getTransaction()), isCommit(request.getOutcome()), false);
        return api.end(call, end)
                .thenApply(next -> EndTransactionResponse.newBuilder()
                        .setProducerId(next.producerId())
                        .setProducerEpoch(next.epoch())
                        .build());
    }

    private static boolean isCommit(TransactionOutcome outcome) throws FailureException {
        return switch (outcome) {
            case TRANSACTION_OUTCOME_COMMIT -> true;
            case TRANSACTION_OUTCOME_ABORT -> false;
            case TRANSACTION_OUTCOME_UNSPECIFIED, UNRECOGNIZED ->
                throw FailureException.invalid("the request has no outcome; set it to COMMIT or ABORT");
        };
    }

    private CompletableFuture<WriteTransactionResponse> writeTransaction(GrpcCall call, WriteTransactionRequest request)
            throws FailureException {
        WriteTransactionCall.validate(request);
        return produce.partitioner()
                .splitTransaction(call, request.getWritesList(), call.sizeBytes(request), request.getSequence())
                .thenCompose(writes -> {
                    WriteTransactionCall write = new WriteTransactionCall(call, request, writes, produce, offsets);
                    return api.write(call, write.request()).thenApply(write::response);
                });
    }

    private CompletableFuture<DescribeTransactionResponse> describeTransaction(
            RequestContext call, DescribeTransactionRequest request) {
        return api.describe(call, request.getTransactionalId())
                .thenApply(found -> DescribeTransactionResponse.newBuilder()
                        .setTransaction(found)
                        .build());
    }

    private CompletableFuture<AbortTransactionResponse> abortTransaction(
            RequestContext call, AbortTransactionRequest request) {
        return api.abort(call, request.getTransactionalId())
                .thenApply(aborted -> AbortTransactionResponse.newBuilder()
                        .setAborted(aborted)
                        .build());
    }
}
