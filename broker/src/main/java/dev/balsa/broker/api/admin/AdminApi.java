package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.routing.ControllerRouter;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicVisibility;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.controller.CommandResult;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.CleanupPolicy;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.MirrorErrors;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.ListTopicsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Topic and partition administration. Requests are served by the active controller unless noted, and reads are
 * linearizable.
 */
public final class AdminApi {
    private static final Logger LOG = LoggerFactory.getLogger(AdminApi.class);
    private static final int MAX_PAGE_SIZE = 1_000;

    private final ControllerRouter controller;
    private final MetadataSource metadata;
    private final PartitionRouter partitions;
    private final TopicVisibility visibility;
    private final MetadataPropagation propagation;
    private final TopicDefaultsCache defaults;
    private final Function<PartitionImage, BatchLimit> replicaLimits;
    private final AccessControl accessControl;

    /** @param replicaLimits returns the largest batch that the brokers of a partition take */
    public AdminApi(
            ControllerRouter controller,
            MetadataSource metadata,
            PartitionRouter partitions,
            TopicVisibility visibility,
            MetadataPropagation propagation,
            TopicDefaultsCache defaults,
            Function<PartitionImage, BatchLimit> replicaLimits,
            AccessControl accessControl) {
        this.accessControl = accessControl;
        this.replicaLimits = replicaLimits;
        this.controller = controller;
        this.metadata = metadata;
        this.partitions = partitions;
        this.visibility = visibility;
        this.propagation = propagation;
        this.defaults = defaults;
    }

    /** @param awaitLeaders wait up to 10 s for all partitions to elect leaders; succeeds even if they do not */
    public CompletableFuture<CommandResult.TopicChanged> createTopic(
            RequestContext context, ControllerCommand.CreateTopic command, boolean awaitLeaders) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit(
                    "CreateTopic " + command.name(), AclOperation.CREATE, access.creationResource(command.name()));
            return changeTopic(context, command, awaitLeaders && !command.validateOnly())
                    .thenApply(created -> withCollisions(access, created));
        });
    }

    /** Adds a warning for each similar topic that the principal may describe. */
    private CommandResult.TopicChanged withCollisions(Access access, CommandResult.TopicChanged created) {
        List<String> warnings = new ArrayList<>(created.warnings());
        String name = created.topic().name();
        for (String other : metadata.image().topics().keySet()) {
            if (!other.equals(name) && TopicName.collides(other, name) && access.mayDescribeTopic(other)) {
                warnings.add("the name differs from topic " + other
                        + " only in '.' and '_', which collide in the names of metrics");
            }
        }
        return new CommandResult.TopicChanged(created.topic(), warnings);
    }

    /**
     * Waits up to 2 s for this broker to learn of a topic and its leaders, and returns whether it did. A front end
     * calls this after forwarding a topic creation, since its client is about to use the topic here.
     */
    public CompletableFuture<Boolean> awaitTopic(String name) {
        return visibility.awaitTopic(name);
    }

    /** @param awaitLeaders as for {@link #createTopic} */
    public CompletableFuture<TopicImage> addPartitions(
            RequestContext context, ControllerCommand.AddPartitions command, boolean awaitLeaders) {
        return accessControl.audited(
                context,
                "AddPartitions",
                AclOperation.ALTER,
                Resource.topic(command.name()),
                () -> changeTopic(context, command, awaitLeaders && !command.validateOnly())
                        .thenApply(CommandResult.TopicChanged::topic));
    }

    /** Sets or resets configuration overrides, and returns the resulting topic. */
    public CompletableFuture<TopicImage> alterTopic(RequestContext context, ControllerCommand.AlterTopic command) {
        return accessControl.audited(
                context,
                "AlterTopic",
                AclOperation.ALTER_CONFIGS,
                Resource.topic(command.name()),
                () -> changeTopic(context, command, false).thenApply(CommandResult.TopicChanged::topic));
    }

    /**
     * Completes when the deletion is committed and the live brokers have applied it, or 2 s later. Until a broker has,
     * it may acknowledge writes to the topic. Brokers remove their replicas afterwards.
     */
    public CompletableFuture<?> deleteTopic(RequestContext context, String name) {
        return accessControl.audited(
                context,
                "DeleteTopic",
                AclOperation.DELETE,
                Resource.topic(name),
                () -> controller
                        .submit(context, new ControllerCommand.DeleteTopic(name), context.timeoutNanos())
                        .thenCompose(_ -> propagation.await(context.timeoutNanos())));
    }

    /**
     * Fails with {@code UNKNOWN_TOPIC} if the topic does not exist.
     *
     * @param allowStale read this broker's metadata instead of the active controller's
     */
    public CompletableFuture<TopicImage> describeTopic(RequestContext context, String name, boolean allowStale) {
        CompletableFuture<MetadataImage> read = accessControl.ifAllowed(
                context,
                AclOperation.DESCRIBE,
                Resource.topic(name),
                () -> allowStale ? CompletableFuture.completedFuture(metadata.image()) : controller.read(context));
        return read.thenCompose(image -> {
            TopicImage topic = image.topic(name);
            return topic == null
                    ? Futures.failed(Failures.unknownTopic(name))
                    : CompletableFuture.completedFuture(topic);
        });
    }

    /** Returns the default values of the options that the topic does not override. */
    public Map<String, String> defaultConfigs(TopicImage topic) {
        return defaults.of(metadata.image()).defaultsFor(topic.configs());
    }

    /** Lists the topics that the principal may describe, sorted by name. */
    public CompletableFuture<ListTopicsResponse> listTopics(RequestContext context, ListTopicsRequest request) {
        return accessControl.serve(context, access -> {
            return controller.read(context).thenApply(image -> page(access, image, request));
        });
    }

    private static ListTopicsResponse page(Access access, MetadataImage image, ListTopicsRequest request) {
        int size = request.getPageSize() <= 0 ? MAX_PAGE_SIZE : Math.min(request.getPageSize(), MAX_PAGE_SIZE);
        ListTopicsResponse.Builder page = ListTopicsResponse.newBuilder();
        // The token is the last name of the previous page, so paging is stable while topics change.
        for (TopicImage topic :
                image.topics().tailMap(request.getPageToken(), false).values()) {
            if ((request.getIncludeInternal() || !TopicName.isInternal(topic.name()))
                    && access.mayDescribeTopic(topic.name())) {
                if (page.getTopicsCount() == size) {
                    return page.setNextPageToken(page.getTopics(size - 1).getName())
                            .build();
                }
                page.addTopicsBuilder()
                        .setName(topic.name())
                        .setTopicId(topic.id().toString())
                        .setPartitions(topic.partitions().size())
                        .setReplicationFactor(topic.replicationFactor());
            }
        }
        return page.build();
    }

    /** Records a partition's target assignment. The partition's leader moves the replicas afterwards. */
    public CompletableFuture<PartitionImage> reassignPartition(
            RequestContext context, ControllerCommand.ReassignPartition command) {
        return accessControl.audited(
                context,
                "ReassignPartition",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> controller
                        .submit(context, command, context.timeoutNanos())
                        .thenApply(result -> ((CommandResult.ReassignmentAccepted) result).partition()));
    }

    /** Sends a partition back to its origin, or fails with {@code NO_REASSIGNMENT_IN_PROGRESS} (KIP-455). */
    public CompletableFuture<PartitionImage> cancelReassignment(RequestContext context, PartitionId partition) {
        var command = new ControllerCommand.CancelReassignment(partition.topic(), partition.partition());
        return accessControl.audited(
                context,
                "CancelReassignment",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> controller
                        .submit(context, command, context.timeoutNanos())
                        .thenApply(result -> ((CommandResult.ReassignmentAccepted) result).partition()));
    }

    /** Returns the partitions that are gaining or losing brokers, including those of internal topics. */
    public CompletableFuture<List<PartitionAssignment>> listReassignments(RequestContext context) {
        return accessControl
                .ifAllowed(
                        context, AclOperation.DESCRIBE, Resource.CLUSTER, () -> controller.read(context.timeoutNanos()))
                .thenApply(image -> image.partitions().values().stream()
                        .filter(assignment -> assignment.partition().changesBrokers())
                        .toList());
    }

    /**
     * Transfers leadership and returns the new leader epoch. Served by the partition's leader.
     *
     * @param toBroker empty to let the leader choose
     */
    public CompletableFuture<Integer> transferLeadership(
            RequestContext context, PartitionId partition, OptionalInt toBroker) {
        return accessControl.audited(
                context,
                "TransferLeadership",
                AclOperation.ALTER,
                Resource.CLUSTER,
                () -> TopicName.isInternal(partition.topic())
                        ? Futures.failed(internalTransfer(partition))
                        : partitions.serve(
                                partition,
                                (_, replica, onValue, onFailure) ->
                                        replica.transferLeadership(toBroker, onValue::accept, onFailure)));
    }

    private static Failure internalTransfer(PartitionId partition) {
        return Failures.invalid("the leaders of the internal topic " + TopicName.quoted(partition.topic())
                + " cannot be transferred directly; move all leaders off a broker with balsa broker drain");
    }

    /**
     * Deletes the records before an offset and returns the new log start offset. Served by the partition's leader.
     *
     * @param mirrorId if not null, the topic must be a mirror with this id
     */
    public CompletableFuture<Long> deleteRecords(
            RequestContext context, PartitionId partition, @Nullable UUID mirrorId, long beforeOffset) {
        return accessControl.audited(
                context,
                "DeleteRecords",
                AclOperation.DELETE,
                Resource.topic(partition.topic()),
                () -> partitions.serve(partition, (_, replica, onValue, onFailure) -> {
                    Failure rejection = checkDeletion(replica, mirrorId);
                    if (rejection == null) {
                        replica.deleteRecords(beforeOffset, onValue::accept, onFailure);
                    } else {
                        onFailure.accept(rejection);
                    }
                }));
    }

    private @Nullable Failure checkDeletion(PartitionReplica replica, @Nullable UUID mirrorId) {
        if (mirrorId != null) {
            // Compaction is no obstacle, since the source may have deleted records under an earlier policy.
            TopicImage topic = metadata.image().topic(replica.topicId());
            return topic != null && topic.isMirror()
                    ? PartitionRouter.topicMismatch(replica, mirrorId)
                    : MirrorErrors.notMirror(replica.partition().topic());
        }
        CleanupPolicy cleanup = replica.producePolicy().cleanup();
        if (!cleanup.compacts() || cleanup.deletes()) {
            return null;
        }
        return Failure.of(
                ErrorReason.POLICY_VIOLATION,
                "records of " + replica.partition()
                        + " cannot be deleted by offset, because its cleanup.policy is compact; write"
                        + " tombstones, or set cleanup.policy=compact,delete");
    }

    /** Logs the warning too, since most responses have no place for one. */
    private CommandResult.TopicChanged withSizeWarning(CommandResult.TopicChanged changed) {
        TopicImage topic = changed.topic();
        MetadataImage image = metadata.image();
        long allowedBytes = defaults.of(image).valueOf(TopicOption.MAX_MESSAGE_BYTES, topic.configs());
        BatchLimit limit = topic.partitions().stream().map(replicaLimits).reduce(BatchLimit.HIGHEST, BatchLimit::min);
        if (allowedBytes <= limit.maxBytes()) {
            return changed;
        }
        List<String> warnings = new ArrayList<>(changed.warnings());
        warnings.add("max.message.bytes is in effect " + limit.maxBytes() + ": " + limit.describe(allowedBytes));
        LOG.warn("Topic {}: {}", topic.name(), warnings.getLast());
        return new CommandResult.TopicChanged(topic, warnings);
    }

    private CompletableFuture<CommandResult.TopicChanged> changeTopic(
            RequestContext context, ControllerCommand command, boolean awaitLeaders) {
        CompletableFuture<CommandResult.TopicChanged> changed = controller
                .submit(context, command, context.timeoutNanos())
                .thenApply(CommandResult.TopicChanged.class::cast)
                .thenApply(this::withSizeWarning);
        return awaitLeaders
                ? changed.thenCompose(result -> visibility
                        .awaitLeaders(result.topic(), context.timeoutNanos())
                        .thenApply(_ -> result))
                : changed;
    }
}
