package dev.balsa.broker.mirror;

import com.google.protobuf.UnknownFieldSet;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.admin.MetadataPropagation;
import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PromotionFence;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.ListMirrorsResponse;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorPromotion;
import dev.balsa.proto.v1.MirrorReport;
import dev.balsa.proto.v1.MirrorSource;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PromoteMirrorsRequest;
import dev.balsa.proto.v1.PromoteMirrorsResponse;
import dev.balsa.proto.v1.PutMirrorRequest;
import dev.balsa.proto.v1.PutMirrorResponse;
import dev.balsa.proto.v1.ReportMirrorsRequest;
import dev.balsa.proto.v1.ReportMirrorsResponse;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates, lists and promotes mirror topics, and takes their reports; see {@code mirror.proto}. Thread-safe. */
public final class MirrorApi {
    private static final Pattern ORIGIN_ID = Pattern.compile("([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?");
    private static final Pattern SOURCE_ID = Pattern.compile("\\p{Print}{1,128}");
    private static final Pattern DIVERGENCE = Pattern.compile("\\p{Print}{0,500}");
    private static final int PAGE_BYTES = 1 << 20;

    /** @param executor does the work that grows with the number of partitions */
    public record Dependencies(
            MetadataSource metadata,
            ControllerRouter controller,
            MetadataPropagation propagation,
            PartitionPositions positions,
            AccessControl access,
            MonotonicClock clock,
            ClusterClock clusterClock,
            Executor executor) {}

    private final Dependencies broker;
    private final MirrorReports reports;
    private final MirrorPeers peers;
    private final MirrorImportApi imports;

    public MirrorApi(Dependencies broker, MirrorReports reports, MirrorPeers peers, MirrorImportApi imports) {
        this.broker = broker;
        this.reports = reports;
        this.peers = peers;
        this.imports = imports;
    }

    public MirrorImportApi imports() {
        return imports;
    }

    public CompletableFuture<PutMirrorResponse> put(RequestContext context, PutMirrorRequest request) {
        return broker.access().serve(context, access -> {
            String name = request.getTopic();
            access.requireAndAudit("PutMirror", AclOperation.ALTER, Resource.topic(name));
            access.require(AclOperation.ALTER_CONFIGS, Resource.topic(name));
            PutMirrorRequest checked = check(request);
            ControllerCommand.Condition mayCreate = image -> {
                if (image.topic(name) == null) {
                    access.require(AclOperation.CREATE, access.creationResource(name));
                }
            };
            return broker.controller()
                    .read(context)
                    .thenCompose(image -> idIfEmpty(context, image.topic(name)))
                    .thenCompose(emptyId -> {
                        var command = new ControllerCommand.PutMirror(checked, emptyId.orElse(null));
                        return submit(
                                context,
                                new ControllerCommand.Conditional(mayCreate, command),
                                /* awaitsBrokers= */ emptyId.isPresent());
                    })
                    .thenApply(result -> PutMirrorResponse.newBuilder()
                            .setMirror(describe(
                                    access, broker.metadata().image(), ((CommandResult.TopicChanged) result).topic()))
                            .build());
        });
    }

    /** Returns the request without the unknown fields of its source, which goes into the metadata log. */
    private static PutMirrorRequest check(PutMirrorRequest request) throws FailureException {
        TopicName.checkForUsers(request.getTopic());
        Failures.checkRange("partitions", request.getPartitions(), 1, Integer.MAX_VALUE);
        Failures.checkRange(
                "the number of first_copy_end_offsets",
                request.getFirstCopyEndOffsetsCount(),
                0,
                request.getPartitions());
        MirrorSource source = request.getSource();
        if (!Stream.of(source.getClusterId(), source.getTopicId()).allMatch(SOURCE_ID.asMatchPredicate())) {
            throw FailureException.invalid(
                    "the source is invalid; set its cluster_id and topic_id to 1 to 128 printable ASCII characters");
        }
        if (!ORIGIN_ID.matcher(request.getOriginId()).matches()) {
            throw FailureException.invalid("the origin_id is invalid; use a UUID in lower case, or omit it");
        }
        if (!DIVERGENCE.matcher(request.getDivergence()).matches()) {
            throw FailureException.invalid("the divergence is invalid; use up to 500 printable ASCII characters");
        }
        return request.toBuilder()
                .setSource(source.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance()))
                .build();
    }

    /**
     * Returns the id of a writable topic that has never had a record. A write that races with this check is kept, and
     * the mirror finds that the partition has diverged.
     */
    private CompletableFuture<Optional<UUID>> idIfEmpty(RequestContext context, @Nullable TopicImage topic) {
        if (topic == null || topic.isMirror()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        List<PartitionId> partitions = topic.partitions().stream()
                .map(partition -> new PartitionId(topic.name(), partition.partition()))
                .toList();
        return broker.positions()
                .findBounds(partitions, broker.clock().nanos() + context.timeoutNanos() / 2)
                .thenCompose(bounds -> {
                    if (bounds.values().stream().anyMatch(position -> position.highWatermark() > 0)) {
                        return CompletableFuture.completedFuture(Optional.empty());
                    }
                    return bounds.size() == partitions.size()
                            ? CompletableFuture.completedFuture(Optional.of(topic.id()))
                            : Futures.failed(Failures.noLeader("a partition of topic " + TopicName.quoted(topic.name())
                                    + " is unavailable, so it may not be empty"));
                });
    }

    public CompletableFuture<ListMirrorsResponse> list(RequestContext context, ListMirrorsRequest request) {
        return broker.access().serve(context, access -> {
            CompletableFuture<MetadataImage> read = request.getAllowStale()
                    ? CompletableFuture.completedFuture(broker.metadata().image())
                    : broker.controller().read(context);
            return read.thenApplyAsync(image -> page(access, image, request), broker.executor());
        });
    }

    private ListMirrorsResponse page(Access access, MetadataImage image, ListMirrorsRequest request) {
        Set<String> names = new HashSet<>(request.getTopicsList());
        ListMirrorsResponse.Builder page =
                ListMirrorsResponse.newBuilder().setPromotionsToken(PromotionFence.token(image));
        long sizeBytes = 0;
        for (TopicImage topic :
                image.topics().tailMap(request.getPageToken(), false).values()) {
            boolean isSelected = topic.mirror() != null && (names.isEmpty() || names.contains(topic.name()));
            if (isSelected && access.mayDescribeTopic(topic.name())) {
                if (sizeBytes >= PAGE_BYTES) {
                    return page.setNextPageToken(page.getMirrorsList().getLast().getTopic())
                            .build();
                }
                MirrorTopic described = describe(access, image, topic);
                sizeBytes += described.getSerializedSize();
                page.addMirrors(described);
            }
        }
        return page.build();
    }

    private MirrorTopic describe(Access access, MetadataImage image, TopicImage topic) {
        MirrorReports.Status status = reports.of(topic);
        MirrorTopic.Builder described = MirrorTopic.newBuilder()
                .setTopic(topic.name())
                .setTopicId(topic.id().toString())
                .setPartitions(topic.partitions().size())
                .setLink(Objects.requireNonNull(topic.mirror()))
                .putAllConfigs(topic.configs())
                .setReportAgeMs(status.ageMs());
        if (status.hasReport()) {
            described.setReport(status.report());
        }
        for (QueueImage queue : image.queues().ofTopic(topic.id())) {
            if (access.allows(AclOperation.DESCRIBE, Resource.group(queue.group()))) {
                described
                        .addQueuesBuilder()
                        .setGroup(queue.group())
                        .setQueueId(queue.id())
                        .addAllStartOffsets(queue.startOffsets());
            }
        }
        return described.build();
    }

    public CompletableFuture<ReportMirrorsResponse> report(RequestContext context, ReportMirrorsRequest request) {
        return broker.access().serve(context, access -> {
            List<MirrorReport> known = new ArrayList<>();
            for (MirrorReport report : request.getReportsList()) {
                Optional<MirrorReports.Status> status = reports.find(report.getTopicId());
                if (status.isPresent()) {
                    checkReport(access, status.get().topic(), report);
                    known.add(report);
                }
            }
            return peers.publish(known).thenApply(_ -> ReportMirrorsResponse.getDefaultInstance());
        });
    }

    private static void checkReport(Access access, TopicImage topic, MirrorReport report) throws FailureException {
        Failure denial =
                access.denialOfUnnamed(AclOperation.ALTER, Resource.topic(topic.name()), "topic " + topic.id());
        if (denial != null) {
            throw denial.toException();
        }
        boolean lacksState = report.getPartitionsList().stream()
                .map(MirrorPartition::getState)
                .anyMatch(state -> state == MirrorState.MIRROR_STATE_UNSPECIFIED || state == MirrorState.UNRECOGNIZED);
        if (lacksState || report.getPartitionsCount() == 0) {
            throw FailureException.invalid("a report lacks the state of a partition; set it for each of them");
        }
    }

    public CompletableFuture<PromoteMirrorsResponse> promote(RequestContext context, PromoteMirrorsRequest request) {
        return broker.access().serve(context, access -> {
            Failures.checkRange("the number of topics", request.getTopicsCount(), 1, Integer.MAX_VALUE);
            for (MirrorPromotion topic : request.getTopicsList()) {
                access.requireAndAudit("PromoteMirrors", AclOperation.ALTER, Resource.topic(topic.getTopic()));
            }
            var command = new ControllerCommand.PromoteMirrors(
                    request.getTopicsList(), broker.clusterClock().now().stampMs());
            return submit(context, command, /* awaitsBrokers= */ true)
                    .thenApply(_ -> PromoteMirrorsResponse.getDefaultInstance());
        });
    }

    /** @param awaitsBrokers for a command that changes who may write */
    private CompletableFuture<CommandResult> submit(
            RequestContext context, ControllerCommand command, boolean awaitsBrokers) {
        return broker.controller()
                .submit(context, command, context.timeoutNanos())
                .thenCompose(result -> awaitsBrokers
                        ? broker.propagation().await(context.timeoutNanos()).thenApply(_ -> result)
                        : CompletableFuture.completedFuture(result));
    }
}
