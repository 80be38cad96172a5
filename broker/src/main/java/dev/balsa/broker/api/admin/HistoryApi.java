package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.replication.leadership.ElectionHistory;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.GetActivityRequest;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.ListElectionsRequest;
import dev.balsa.proto.v1.ListElectionsResponse;
import dev.balsa.raft.RaftGroupId;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Reports recent throughput, lag and elections from the brokers' memory. Needs no controller. */
public final class HistoryApi {
    private static final int DEFAULT_NAMES = 10;
    private static final long PEER_TIMEOUT_MS = 2_000;

    private final int brokerId;
    private final @Nullable ActivityHistory activity;
    private final ElectionHistory elections;
    private final MetadataSource metadata;
    private final PeerCalls peers;
    private final Executor worker;
    private final InstantSource wallClock;
    private final AccessControl accessControl;

    /** @param activity null if this broker collects no metrics */
    public HistoryApi(
            int brokerId,
            @Nullable ActivityHistory activity,
            ElectionHistory elections,
            MetadataSource metadata,
            PeerCalls peers,
            Executor worker,
            InstantSource wallClock,
            AccessControl accessControl) {
        this.brokerId = brokerId;
        this.activity = activity;
        this.elections = elections;
        this.metadata = metadata;
        this.peers = peers;
        this.worker = worker;
        this.wallClock = wallClock;
        this.accessControl = accessControl;
    }

    /** A broker that does not respond is listed with an error. */
    public CompletableFuture<GetActivityResponse> activity(RequestContext context, GetActivityRequest request) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.CLUSTER);
            Failures.checkRange("samples", request.getSamples(), 0, Series.LENGTH);
            Failures.checkRange("limit", request.getLimit(), 0, ActivityHistory.MAX_NAMES);
            // The busiest topics of the cluster need not be among the busiest of each broker.
            GetActivityRequest query = request.toBuilder()
                    .setSamples(request.getSamples() == 0 ? Series.LENGTH : request.getSamples())
                    .setLimit(ActivityHistory.MAX_NAMES)
                    .build();
            int limit = request.getLimit() == 0 ? DEFAULT_NAMES : request.getLimit();
            return CompletableFuture.completedFuture(query)
                    .thenComposeAsync(_ -> gather(context, query, limit), worker);
        });
    }

    private CompletableFuture<GetActivityResponse> gather(RequestContext context, GetActivityRequest query, int limit) {
        Set<Integer> brokers = new TreeSet<>(metadata.image().brokers().keySet());
        brokers.add(brokerId);
        long nowMs = wallClock.millis();
        GetActivityResponse own = activity == null
                ? ActivityTotals.failed(brokerId, "it collects no metrics; set its http.listener")
                : activity.read(query, brokers, nowMs);
        List<Integer> others = brokers.stream()
                .filter(id -> id != brokerId && !query.getNoForward())
                .toList();
        return Futures.all(others.stream().map(id -> ask(context, id, query)).toList())
                .thenApplyAsync(
                        shares -> {
                            ActivityTotals totals = new ActivityTotals(query.getSamples());
                            totals.add(brokerId, own);
                            for (int i = 0; i < others.size(); i++) {
                                totals.add(others.get(i), shares.get(i));
                            }
                            return totals.toResponse(activity == null ? nowMs : own.getEndTimeMs(), limit);
                        },
                        worker);
    }

    private CompletableFuture<GetActivityResponse> ask(RequestContext context, int peerId, GetActivityRequest query) {
        GetActivityRequest request = query.toBuilder().setNoForward(true).build();
        return peers.onBehalfOf(context)
                .call(peerId, ClusterServiceGrpc.getGetActivityMethod(), request, context.timeoutNanos(PEER_TIMEOUT_MS))
                .exceptionally(error ->
                        ActivityTotals.failed(peerId, Futures.failure(error).message()));
    }

    /** Lists the elections that this broker has learned of since it started. */
    public CompletableFuture<ListElectionsResponse> elections(RequestContext context, ListElectionsRequest request) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.CLUSTER);
            Failures.checkRange("limit", request.getLimit(), 0, ElectionBursts.MAX_BURSTS);
            MetadataImage image = metadata.image();
            String topic = request.getTopic();
            if (!topic.isEmpty() && !topic.equals(MetadataGroup.TOPIC) && image.topic(topic) == null) {
                throw Failures.unknownTopic(topic).toException();
            }
            return CompletableFuture.supplyAsync(() -> select(image, request), worker);
        });
    }

    private ListElectionsResponse select(MetadataImage image, ListElectionsRequest request) {
        ElectionHistory.Snapshot snapshot = elections.snapshot();
        List<ElectionBursts.Election> selected = new ArrayList<>();
        for (ElectionHistory.Change change : snapshot.changes()) {
            PartitionId partition = partition(image, change.group());
            if (partition != null
                    && (request.getTopic().isEmpty() || request.getTopic().equals(partition.topic()))
                    && (!request.hasBrokerId()
                            || request.getBrokerId() == change.leaderId()
                            || request.getBrokerId() == change.previousLeaderId())) {
                selected.add(new ElectionBursts.Election(partition, change));
            }
        }
        int limit = request.getLimit() == 0 ? ElectionBursts.MAX_BURSTS : request.getLimit();
        return ElectionBursts.of(selected, limit, snapshot.sinceMs(), wallClock.millis());
    }

    private static @Nullable PartitionId partition(MetadataImage image, RaftGroupId group) {
        if (group.equals(RaftGroupId.METADATA)) {
            return new PartitionId(MetadataGroup.TOPIC, 0);
        }
        PartitionAssignment assignment = image.partition(group);
        return assignment == null
                ? null
                : new PartitionId(assignment.topic(), assignment.partition().partition());
    }
}
