package dev.balsa.broker.grpc;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.group.GroupOffset;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.api.transaction.TransactionMessages;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.DeleteOffsetsRequest;
import dev.balsa.proto.v1.DeleteOffsetsResponse;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsResponse;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Adapts {@link OffsetApi} to gRPC, and forwards requests to the group's coordinator. */
final class OffsetService implements BindableService {
    private final BrokerIdentity identity;
    private final OffsetApi api;
    private final Forwarder forwarder;

    OffsetService(BrokerIdentity identity, OffsetApi api, Forwarder forwarder) {
        this.identity = identity;
        this.api = api;
        this.forwarder = forwarder;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return new ServiceBuilder(OffsetServiceGrpc.getServiceDescriptor(), identity)
                .add(OffsetServiceGrpc.getCommitOffsetsMethod(), forwarder, this::commitOffsets)
                .add(OffsetServiceGrpc.getFetchOffsetsMethod(), forwarder, this::fetchOffsets)
                .add(OffsetServiceGrpc.getResetOffsetsMethod(), forwarder, api::reset)
                .add(OffsetServiceGrpc.getDeleteOffsetsMethod(), forwarder, this::deleteOffsets)
                .build();
    }

    private CompletableFuture<CommitOffsetsResponse> commitOffsets(RequestContext call, CommitOffsetsRequest request)
            throws FailureException {
        return commit(call, request).thenApply(errors -> {
            CommitOffsetsResponse.Builder response = CommitOffsetsResponse.newBuilder();
            for (int i = 0; i < request.getOffsetsCount(); i++) {
                var offset = response.addOffsetsBuilder()
                        .setTarget(request.getOffsets(i).getTarget());
                errors.get(i).ifPresent(CommonMessages.into(offset::setError));
            }
            return response.build();
        });
    }

    private CompletableFuture<List<Optional<Failure>>> commit(RequestContext call, CommitOffsetsRequest request)
            throws FailureException {
        GroupRequest.Commit commit = GroupMessages.commit(request);
        if (!request.hasTransaction()) {
            return api.commit(call, commit, request.getSerializedSize());
        }
        return api.commitInTransaction(
                        call,
                        TransactionMessages.identity(request.getTransaction()),
                        commit,
                        request.getSerializedSize())
                .thenApply(_ -> Collections.nCopies(request.getOffsetsCount(), Optional.empty()));
    }

    /** Adds offsets to a transaction on behalf of another call, through the group's coordinator wherever it runs. */
    CompletableFuture<Void> commitInTransaction(RequestContext call, CommitOffsetsRequest request, long timeoutNanos) {
        return Futures.attempt(() -> commit(call, request))
                .thenApply(_ -> CommitOffsetsResponse.getDefaultInstance())
                .exceptionallyCompose(error -> forwarder.followRedirect(
                        error, OffsetServiceGrpc.getCommitOffsetsMethod(), request, call, timeoutNanos))
                .thenAccept(_ -> {});
    }

    private CompletableFuture<FetchOffsetsResponse> fetchOffsets(RequestContext call, FetchOffsetsRequest request) {
        List<PartitionId> partitions = CommonMessages.partitions(request.getPartitionsList());
        return api.fetch(call, request.getGroup(), partitions, request.getRequireStable())
                .thenApply(OffsetService::fetchResponse);
    }

    private CompletableFuture<DeleteOffsetsResponse> deleteOffsets(RequestContext call, DeleteOffsetsRequest request) {
        List<PartitionId> partitions = CommonMessages.partitions(request.getPartitionsList());
        return api.delete(call, request.getGroup(), partitions, request.getSerializedSize())
                .thenApply(errors -> {
                    DeleteOffsetsResponse.Builder response = DeleteOffsetsResponse.newBuilder();
                    for (int i = 0; i < errors.size(); i++) {
                        var offset = response.addOffsetsBuilder().setTarget(request.getPartitions(i));
                        errors.get(i).ifPresent(CommonMessages.into(offset::setError));
                    }
                    return response.build();
                });
    }

    private static FetchOffsetsResponse fetchResponse(List<OffsetApi.Fetched> offsets) {
        FetchOffsetsResponse.Builder response = FetchOffsetsResponse.newBuilder();
        for (OffsetApi.Fetched fetched : offsets) {
            GroupOffset offset = fetched.offset();
            FetchedOffset.Builder message = response.addOffsetsBuilder()
                    .setTarget(CommonMessages.target(offset.partition()))
                    .setTopicId(Objects.toString(offset.topicId(), ""));
            Optional.ofNullable(fetched.error()).ifPresent(CommonMessages.into(message::setError));
            CommittedOffset committed = offset.committed();
            if (committed != null) {
                committed.importedOffset().ifPresent(message::setImportedOffset);
                message.setImported(committed.isImported());
            }
            if (committed != null && committed.isPosition()) {
                message.setOffset(committed.offset())
                        .setMetadata(committed.metadata())
                        .setCommittedAtMs(committed.committedAtMs());
                if (committed.leaderEpoch() != CommittedOffset.NO_EPOCH) {
                    message.setLeaderEpoch(committed.leaderEpoch());
                }
            }
        }
        return response.build();
    }
}
