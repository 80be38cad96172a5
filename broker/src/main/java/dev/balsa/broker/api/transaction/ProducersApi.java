package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.ProducerListing;
import dev.balsa.broker.partition.state.ProducerState;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.AbortOpenTransactionRequest;
import dev.balsa.proto.v1.AbortOpenTransactionResponse;
import dev.balsa.proto.v1.DescribeProducersRequest;
import dev.balsa.proto.v1.DescribeProducersResponse;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Shows operators the producers of a partition, and aborts their open transactions (KIP-664). Thread-safe. */
public final class ProducersApi {
    /** The most producers without an open transaction that one description has. */
    public static final int MAX_IDLE_PRODUCERS = 1_000;

    private static final int PRODUCER_BYTES = 128;

    private final PartitionRouter router;
    private final Replicas replicas;
    private final MetadataSource metadata;
    private final OperatorAbort abort;
    private final Executor executor;
    private final AccessControl accessControl;

    /** @param executor builds the responses */
    public ProducersApi(
            PartitionRouter router,
            Replicas replicas,
            MetadataSource metadata,
            UnfinishedTransactions unfinished,
            Executor executor,
            AccessControl accessControl) {
        this.router = router;
        this.replicas = replicas;
        this.metadata = metadata;
        this.abort = new OperatorAbort(unfinished::find, unfinished::abort);
        this.executor = executor;
        this.accessControl = accessControl;
    }

    /** Redirects to the partition's leader, unless the request allows a follower and this broker has one. */
    public CompletableFuture<DescribeProducersResponse> describe(
            RequestContext context, DescribeProducersRequest request) {
        return accessControl.serve(context, access -> {
            PartitionId partition = CommonMessages.partition(request.getTarget());
            access.require(AclOperation.READ, Resource.topic(partition.topic()));
            int maxIdle = request.hasMaxIdleProducers() ? request.getMaxIdleProducers() : MAX_IDLE_PRODUCERS;
            Failures.checkRange("max_idle_producers", maxIdle, 0, MAX_IDLE_PRODUCERS);
            // A search for hanging transactions covers every listed topic.
            if (TopicName.isInternal(partition.topic())
                    && metadata.image().partition(partition.topic(), partition.partition()) != null) {
                return CompletableFuture.completedFuture(DescribeProducersResponse.getDefaultInstance());
            }
            PartitionReplica local = request.getAllowFollower() ? replicas.find(partition) : null;
            PartitionReplica replica = local == null ? router.localLeader(partition) : local;
            return replica.listProducers(maxIdle, request.getAllowFollower())
                    .thenComposeAsync(
                            listed -> Futures.of(() -> {
                                context.memory()
                                        .reserveListing((long) PRODUCER_BYTES
                                                * (listed.open().size()
                                                        + listed.states().size()));
                                return response(listed);
                            }),
                            executor);
        });
    }

    /** Redirects to the partition's leader. Fails with a retriable error unless all coordinators respond. */
    public CompletableFuture<AbortOpenTransactionResponse> abort(
            RequestContext context, AbortOpenTransactionRequest request) {
        return accessControl.serve(context, access -> {
            AclOperation operation = access.isGranted(AclOperation.CLUSTER_ACTION, Resource.CLUSTER)
                    ? AclOperation.CLUSTER_ACTION
                    : AclOperation.ALTER;
            access.requireAndAudit("AbortOpenTransaction", operation, Resource.CLUSTER);
            PartitionReplica replica = router.localLeader(CommonMessages.partition(request.getTarget()));

            return abort.run(replica, request.getProducerId(), request.getProducerEpoch())
                    .thenApply(aborted -> AbortOpenTransactionResponse.newBuilder()
                            .setAborted(aborted)
                            .build());
        });
    }

    private static DescribeProducersResponse response(ProducerListing.Listed listed) {
        DescribeProducersResponse.Builder response =
                DescribeProducersResponse.newBuilder().setTruncated(listed.isTruncated());
        Map<Long, ProducerState> idle = new LinkedHashMap<>(listed.states());
        for (OpenTransaction open : listed.open()) {
            ProducerState state = idle.remove(open.producerId());
            response.addProducersBuilder()
                    .setProducerId(open.producerId())
                    .setProducerEpoch(open.producerEpoch())
                    .setLastSequence(state == null ? -1 : state.last().lastSequence())
                    .setLastAppendTimeMs(state == null ? open.startTimeMs() : state.appendTimeMs())
                    .setTransactionStartOffset(open.firstOffset());
        }
        for (ProducerState state : idle.values()) {
            response.addProducersBuilder()
                    .setProducerId(state.producerId())
                    .setProducerEpoch(state.epoch())
                    .setLastSequence(state.last().lastSequence())
                    .setLastAppendTimeMs(state.appendTimeMs());
        }
        return response.build();
    }
}
