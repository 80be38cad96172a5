package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.api.routing.RedirectException;
import dev.balsa.broker.api.routing.TopicVisibility;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ElectLeadersRequest;
import dev.balsa.proto.v1.ElectLeadersResponse;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.proto.v1.TransferLeadershipResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Elections on an operator's request (KIP-183, KIP-460). The active controller serves them, since it knows the latest
 * assignments, by asking each leader to transfer its leadership. Thread-safe and non-blocking.
 */
public final class ElectionApi {
    /** Each transfer pauses the writes of its partition, and simultaneous elections slow each other down. */
    private static final int MAX_CONCURRENT_TRANSFERS = 64;

    private static final long TRANSFER_TIMEOUT_MS = 10_000;
    private static final int MAX_NAMED_PARTITIONS = 4_096;

    public enum Type {
        PREFERRED,
        /** Changes nothing, and fails with {@code QUORUM_LOST} for a partition that has no majority. */
        UNCLEAN
    }

    /** @param result whether the leader has changed; false if no election was needed */
    public record Election(PartitionId partition, Result<Boolean> result) {
        public boolean wasNeeded() {
            return !result.equals(new Result.Ok<>(false));
        }
    }

    private final ControllerRouter controller;
    private final KnownLeaders leaders;
    private final TopicVisibility visibility;
    private final AdminApi admin;
    private final PeerCalls peers;
    private final Executor executor;
    private final MonotonicClock clock;
    private final AccessControl accessControl;

    /** @param executor keeps the work for thousands of partitions off the event loops */
    public ElectionApi(
            ControllerRouter controller,
            KnownLeaders leaders,
            TopicVisibility visibility,
            AdminApi admin,
            PeerCalls peers,
            Executor executor,
            MonotonicClock clock,
            AccessControl accessControl) {
        this.controller = controller;
        this.leaders = leaders;
        this.visibility = visibility;
        this.admin = admin;
        this.peers = peers;
        this.executor = executor;
        this.clock = clock;
        this.accessControl = accessControl;
    }

    /** Elects preferred leaders, as {@code partition.proto} describes. */
    public CompletableFuture<ElectLeadersResponse> electPreferred(RequestContext context, ElectLeadersRequest request) {
        return Futures.attempt(() -> {
            Failures.checkRange("the number of partitions", request.getPartitionsCount(), 0, MAX_NAMED_PARTITIONS);
            List<PartitionId> named = CommonMessages.partitions(request.getPartitionsList());
            return elect(context, Type.PREFERRED, named.isEmpty() ? null : named)
                    .thenApply(ElectionApi::response);
        });
    }

    private static ElectLeadersResponse response(List<Election> elections) {
        var response = ElectLeadersResponse.newBuilder();
        elections.stream().filter(Election::wasNeeded).forEach(election -> {
            var entry = response.addElectionsBuilder().setTarget(CommonMessages.target(election.partition()));
            election.result().match(_ -> {}, CommonMessages.into(entry::setError));
        });
        return response.build();
    }

    /**
     * Returns one result per partition, in order.
     *
     * @param partitions null for all, except those of internal topics
     */
    public CompletableFuture<List<Election>> elect(
            RequestContext context, Type type, @Nullable List<PartitionId> partitions) {
        // Leaves the last transfers time to finish.
        long lastStartNanos = clock.nanos() + context.timeoutNanos() * 3 / 4;
        return accessControl
                .audited(
                        context,
                        "ElectLeaders",
                        AclOperation.ALTER,
                        Resource.CLUSTER,
                        () -> controller.read(context.timeoutNanos()))
                .thenComposeAsync(
                        image -> new Round(context, type, image, lastStartNanos)
                                .run((partitions == null ? userPartitions(image) : partitions).iterator()),
                        executor);
    }

    private static List<PartitionId> userPartitions(MetadataImage image) {
        return image.partitions().values().stream()
                .filter(one -> !TopicName.isInternal(one.topic()))
                .map(one -> new PartitionId(one.topic(), one.partition().partition()))
                .toList();
    }

    /** The elections of one request. Its batches run one after another. */
    private final class Round {
        private final RequestContext context;
        private final Type type;
        private final MetadataImage image;
        private final long lastStartNanos;
        private final List<Election> results = new ArrayList<>();

        Round(RequestContext context, Type type, MetadataImage image, long lastStartNanos) {
            this.context = context;
            this.type = type;
            this.image = image;
            this.lastStartNanos = lastStartNanos;
        }

        CompletableFuture<List<Election>> run(Iterator<PartitionId> remaining) {
            List<CompletableFuture<Election>> batch = new ArrayList<>();
            int transfers = 0;
            while (remaining.hasNext() && transfers < MAX_CONCURRENT_TRANSFERS) {
                PartitionId id = remaining.next();
                batch.add(start(id).thenApply(result -> new Election(id, result)));
                transfers += batch.getLast().isDone() ? 0 : 1;
            }
            return Futures.all(batch)
                    .thenComposeAsync(
                            done -> {
                                results.addAll(done);
                                return remaining.hasNext()
                                        ? run(remaining)
                                        : CompletableFuture.completedFuture(results);
                            },
                            executor);
        }

        private CompletableFuture<Result<Boolean>> start(PartitionId id) {
            TopicImage topic = image.topic(id.topic());
            if (topic == null
                    || id.partition() < 0
                    || id.partition() >= topic.partitions().size()) {
                return failed(ErrorReason.UNKNOWN_PARTITION, "there is no such partition; describe the topic");
            }
            PartitionImage partition = topic.partitions().get(id.partition());
            List<Integer> inSync = leaders.inSync(partition);
            boolean hasMajority = inSync.size() > partition.replicas().size() / 2;
            int preferred = partition.brokers().getFirst();
            if (hasMajority
                    && (type == Type.UNCLEAN
                            || leaders.leader(partition.group()).leaderId() == preferred)) {
                return CompletableFuture.completedFuture(new Result.Ok<>(false));
            }
            if (!hasMajority) {
                return failed(
                        type == Type.UNCLEAN ? ErrorReason.QUORUM_LOST : ErrorReason.PREFERRED_LEADER_NOT_AVAILABLE,
                        "no majority of the replicas is in sync; start their brokers, or see `balsa cluster recover`");
            }
            if (!inSync.contains(preferred) || image.membership().state(preferred) != BrokerState.ACTIVE) {
                return failed(
                        ErrorReason.PREFERRED_LEADER_NOT_AVAILABLE,
                        "broker " + preferred + " is down, out of sync or drained; see `balsa cluster status`");
            }
            return context.isCancelled() || clock.nanos() - lastStartNanos >= 0
                    ? failed(ErrorReason.THROTTLED, "the time ran out before this partition; repeat the request")
                    : transfer(id, partition, preferred);
        }

        private CompletableFuture<Integer> transferAt(int leaderId, PartitionId id, int toBroker) {
            var request = TransferLeadershipRequest.newBuilder()
                    .setTarget(CommonMessages.target(id))
                    .setToBroker(toBroker)
                    .setNoForward(true)
                    .build();
            return peers.onBehalfOf(context)
                    .call(
                            leaderId,
                            PartitionServiceGrpc.getTransferLeadershipMethod(),
                            request,
                            context.timeoutNanos(TRANSFER_TIMEOUT_MS))
                    .thenApply(TransferLeadershipResponse::getLeaderEpoch);
        }

        /** The new leader decides the result: a transfer also fails if automatic balancing is ahead of it. */
        private CompletableFuture<Result<Boolean>> transfer(PartitionId id, PartitionImage partition, int toBroker) {
            return admin.transferLeadership(context, id, OptionalInt.of(toBroker))
                    .exceptionallyCompose(thrown -> Futures.cause(thrown) instanceof RedirectException redirect
                            ? transferAt(redirect.brokerId(), id, toBroker)
                            : CompletableFuture.failedFuture(thrown))
                    .handle((_, thrown) -> thrown == null
                            ? "broker " + toBroker + " has not won the election; try again"
                            : Futures.failure(thrown).message())
                    .thenCompose(problem -> visibility
                            .awaitLeader(partition, toBroker)
                            .thenCompose(leads -> leads
                                    ? CompletableFuture.completedFuture(new Result.Ok<>(true))
                                    : failed(ErrorReason.PREFERRED_LEADER_NOT_AVAILABLE, problem)));
        }
    }

    private static CompletableFuture<Result<Boolean>> failed(ErrorReason reason, String message) {
        return CompletableFuture.completedFuture(new Result.Failed<>(Failure.of(reason, message)));
    }
}
