package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.group.GroupTypes;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.queue.config.QueueOptions;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.QueueAdminTarget;
import dev.balsa.proto.v1.CreateQueueRequest;
import dev.balsa.proto.v1.CreateQueueResponse;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.DeleteQueueResponse;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.DescribeQueueResponse;
import dev.balsa.proto.v1.ListQueuesRequest;
import dev.balsa.proto.v1.ListQueuesResponse;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.QueuePartition;
import dev.balsa.proto.v1.QueueReset;
import dev.balsa.proto.v1.ResetQueueRequest;
import dev.balsa.proto.v1.ResetQueueResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;

/** The administration of queues, on any broker; see {@code queue.proto}. Thread-safe and non-blocking. */
public final class QueueAdminApi {
    /** An unavailable partition must not hold up the description of the others for long. */
    private static final long DESCRIBE_TIMEOUT_MS = 5_000;

    private static final int MAX_RESET_PARTITIONS = 100_000;
    /** The query for one partition of a queue, and its result. */
    private static final int PARTITION_BYTES = 512;

    /** The entry that a reset appends to a partition. */
    private static final long RESET_BYTES = 80;

    private final MetadataSource metadata;
    private final QueueResolver resolver;
    private final QueuePartitions partitions;
    private final StartOffsets startOffsets;
    private final GroupTypes groupTypes;
    private final AccessControl accessControl;
    private final Quotas quotas;
    private final Executor executor;

    /** @param executor does the work that grows with the number of partitions */
    public QueueAdminApi(
            MetadataSource metadata,
            QueueResolver resolver,
            QueuePartitions partitions,
            StartOffsets startOffsets,
            GroupTypes groupTypes,
            AccessControl accessControl,
            Quotas quotas,
            Executor executor) {
        this.quotas = quotas;
        this.metadata = metadata;
        this.resolver = resolver;
        this.partitions = partitions;
        this.startOffsets = startOffsets;
        this.groupTypes = groupTypes;
        this.accessControl = accessControl;
        this.executor = executor;
    }

    public CompletableFuture<CreateQueueResponse> create(RequestContext context, CreateQueueRequest request) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(request.getGroup()));
            access.require(AclOperation.READ, Resource.topic(request.getTopic()));
            return resolver.create(context, request.getGroup(), request.getTopic(), request.getStart())
                    .thenApply(isCreated -> CreateQueueResponse.newBuilder()
                            .setCreated(isCreated)
                            .build());
        });
    }

    public CompletableFuture<ListQueuesResponse> list(RequestContext context, ListQueuesRequest request) {
        return accessControl
                .serve(
                        context,
                        access -> CompletableFuture.completedFuture(metadata.image())
                                .thenComposeAsync(
                                        image -> {
                                            List<QueueImage> queues = visible(
                                                    access,
                                                    image,
                                                    image.queues().all());
                                            return request.getIncludeCounts()
                                                    ? withCounts(context, image, queues, /* isDetailed= */ false)
                                                    : CompletableFuture.completedFuture(queues.stream()
                                                            .map(queue -> summary(image, queue)
                                                                    .build())
                                                            .toList());
                                        },
                                        executor))
                .thenApply(queues ->
                        ListQueuesResponse.newBuilder().addAllQueues(queues).build());
    }

    public CompletableFuture<DescribeQueueResponse> describe(RequestContext context, DescribeQueueRequest request) {
        return accessControl.serve(context, access -> {
            access.require(AclOperation.DESCRIBE, Resource.group(request.getGroup()));
            if (!request.getTopic().isEmpty()) {
                access.require(AclOperation.DESCRIBE, Resource.topic(request.getTopic()));
            }
            return withQueues(
                            request.getGroup(),
                            request.getTopic(),
                            (image, queues) ->
                                    withCounts(context, image, visible(access, image, queues), /* isDetailed= */ true))
                    .thenApply(queues -> DescribeQueueResponse.newBuilder()
                            .addAllQueues(queues)
                            .build());
        });
    }

    public CompletableFuture<ResetQueueResponse> reset(RequestContext context, ResetQueueRequest request) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit("ResetQueue", AclOperation.READ, Resource.group(request.getGroup()));
            access.require(AclOperation.READ, Resource.topic(request.getTopic()));
            TopicName.checkForUsers(request.getTopic());
            Failures.checkRange("the number of partitions", request.getPartitionsCount(), 0, MAX_RESET_PARTITIONS);
            checkTarget(request);
            StateQuota.of(quotas, context).require();
            return withQueues(
                    request.getGroup(),
                    request.getTopic(),
                    (image, queues) -> groupTypes
                            .requireNoShareMembers(request.getGroup(), context.timeoutNanos())
                            .thenCompose(
                                    _ -> reset(context, image.topicOf(queues.getFirst()), queues.getFirst(), request)));
        });
    }

    private CompletableFuture<ResetQueueResponse> reset(
            RequestContext context, TopicImage topic, QueueImage queue, ResetQueueRequest request) {
        List<Integer> numbers = request.getPartitionsCount() == 0
                ? StartOffsets.allPartitions(topic)
                : request.getPartitionsList().stream().distinct().toList();
        StateQuota.of(quotas, context).meter().charge(request.getValidateOnly() ? 0 : RESET_BYTES * numbers.size());
        return Futures.attempt(() -> {
                    context.memory().reserveListing((long) PARTITION_BYTES * numbers.size());
                    return startOffsets.find(topic, numbers, request, context.timeoutNanos() / 2);
                })
                .thenComposeAsync(
                        offsets -> {
                            SortedMap<Integer, QueueReset> results = new TreeMap<>();
                            List<QueueAdminTarget> targets = new ArrayList<>();
                            for (int i = 0; i < numbers.size(); i++) {
                                int number = numbers.get(i);
                                offsets.get(i)
                                        .match(
                                                offset ->
                                                        targets.add(QueuePartitions.target(queue.id(), number, offset)),
                                                CommonMessages.into(error -> results.put(
                                                        number,
                                                        QueueReset.newBuilder()
                                                                .setPartition(number)
                                                                .setError(error)
                                                                .build())));
                            }
                            return partitions
                                    .reset(targets, request.getValidateOnly(), context.timeoutNanos())
                                    .thenApply(resets -> {
                                        resets.forEach(reset -> results.put(reset.getPartition(), reset));
                                        return ResetQueueResponse.newBuilder()
                                                .addAllPartitions(results.values())
                                                .build();
                                    });
                        },
                        executor);
    }

    private static void checkTarget(ResetQueueRequest request) throws FailureException {
        boolean isValid = switch (request.getToCase()) {
            case EARLIEST -> request.getEarliest();
            case LATEST -> request.getLatest();
            case OFFSET -> true;
            case TIMESTAMP_MS -> request.getTimestampMs() >= 0;
            case DURATION_MS -> request.getDurationMs() >= 0;
            case TO_NOT_SET -> false;
        };
        if (!isValid) {
            throw FailureException.invalid(
                    "the reset has no valid target; set earliest, latest, offset, or a timestamp_ms or duration_ms of at least 0");
        }
    }

    public CompletableFuture<DeleteQueueResponse> delete(RequestContext context, DeleteQueueRequest request) {
        return accessControl.serve(context, access -> {
            access.requireAndAudit("DeleteQueue", AclOperation.DELETE, Resource.group(request.getGroup()));
            if (!request.getTopic().isEmpty()) {
                access.require(AclOperation.READ, Resource.topic(request.getTopic()));
            }
            // Stale metadata could lack some of the group's queues.
            return resolver.catchUp()
                    .thenCompose(_ -> groupTypes.requireNoShareMembers(request.getGroup(), context.timeoutNanos()))
                    .thenCompose(_ -> withQueues(
                            request.getGroup(),
                            request.getTopic(),
                            (image, queues) -> requireNoUnwrittenDeadLetters(context, image, queues)
                                    .thenCompose(_ -> resolver.delete(context, queues))))
                    .thenApply(_ -> DeleteQueueResponse.getDefaultInstance());
        });
    }

    /** An unavailable partition does not block the deletion. Its next leader logs the offsets of such records. */
    private CompletableFuture<Void> requireNoUnwrittenDeadLetters(
            RequestContext context, MetadataImage image, List<QueueImage> queues) {
        List<QueueImage> withTopic = queues.stream()
                .filter(queue ->
                        !QueueOptions.of(image, queue).deadLetterTopic().isEmpty())
                .toList();
        return withCounts(context, image, withTopic, /* isDetailed= */ false).thenCompose(described -> {
            long unwritten = described.stream()
                    .mapToLong(queue -> queue.getCounts().getDeadLettering())
                    .sum();
            return unwritten == 0
                    ? CompletableFuture.completedFuture(null)
                    : Futures.failed(
                            ErrorReason.GROUP_NOT_EMPTY,
                            "the group has " + unwritten + " unwritten dead letters; `balsa queue describe` shows why."
                                    + " To drop them, unset the group option errors.deadletterqueue.topic.name");
        });
    }

    /**
     * Runs the action with at least one queue, or fails with {@code UNKNOWN_GROUP}. Known queues need no controller.
     */
    private <T> CompletableFuture<T> withQueues(
            String group, String topic, BiFunction<MetadataImage, List<QueueImage>, CompletableFuture<T>> action) {
        return Futures.attempt(() -> {
                    GroupName.check(group);
                    MetadataImage local = metadata.image();
                    return select(local, group, topic).isEmpty()
                            ? resolver.catchUp()
                            : CompletableFuture.completedFuture(local);
                })
                .thenComposeAsync(
                        image -> {
                            List<QueueImage> queues = select(image, group, topic);
                            return queues.isEmpty()
                                    ? Futures.failed(unknownQueue(group, topic))
                                    : action.apply(image, queues);
                        },
                        executor);
    }

    private static Failure unknownQueue(String group, String topic) {
        return Failure.of(
                ErrorReason.UNKNOWN_GROUP,
                "group " + TopicName.quoted(group) + " has no queue"
                        + (topic.isEmpty() ? "" : " on topic " + TopicName.quoted(topic)) + "; see `balsa queue list`");
    }

    private static List<QueueImage> select(MetadataImage image, String group, String topic) {
        return topic.isEmpty()
                ? image.queues().ofGroup(group)
                : Optional.ofNullable(QueueResolver.lookUp(image, group, topic)).stream()
                        .toList();
    }

    private static List<QueueImage> visible(Access access, MetadataImage image, Collection<QueueImage> queues) {
        return queues.stream()
                .filter(queue -> access.allows(AclOperation.DESCRIBE, Resource.group(queue.group()))
                        && access.mayDescribeTopic(image.topicOf(queue).name()))
                .sorted(Comparator.comparing(QueueImage::group)
                        .thenComparing(queue -> image.topicOf(queue).name()))
                .toList();
    }

    private CompletableFuture<List<Queue>> withCounts(
            RequestContext context, MetadataImage image, List<QueueImage> queues, boolean isDetailed) {
        long count = queues.stream()
                .mapToLong(queue -> image.topicOf(queue).partitions().size())
                .sum();
        try {
            context.memory().reserveListing(PARTITION_BYTES * count);
        } catch (FailureException e) {
            return CompletableFuture.failedFuture(e);
        }
        List<QueueAdminTarget> targets = queues.stream()
                .flatMap(queue -> image.topicOf(queue).partitions().stream()
                        .map(partition -> QueuePartitions.target(queue.id(), partition.partition(), /* offset= */ 0)))
                .toList();
        return partitions
                .describe(targets, isDetailed, context.timeoutNanos(DESCRIBE_TIMEOUT_MS))
                .thenApplyAsync(
                        all -> {
                            List<Queue> described = new ArrayList<>();
                            int from = 0;
                            for (QueueImage queue : queues) {
                                List<QueuePartition> own = all.subList(
                                        from,
                                        from + image.topicOf(queue).partitions().size());
                                from += own.size();
                                described.add(summary(image, queue)
                                        .setCounts(own.stream()
                                                .map(QueuePartition::getCounts)
                                                .reduce(QueueCounts.getDefaultInstance(), QueueAdminApi::sum))
                                        .setUnavailablePartitions((int) own.stream()
                                                .filter(QueuePartition::hasError)
                                                .count())
                                        .addAllPartitions(isDetailed ? own : List.of())
                                        .build());
                            }
                            return described;
                        },
                        executor);
    }

    private static Queue.Builder summary(MetadataImage image, QueueImage queue) {
        QueueOptions options = QueueOptions.of(image, queue);
        return Queue.newBuilder()
                .setGroup(queue.group())
                .setTopic(image.topicOf(queue).name())
                .setKeyOrdered(options.isKeyOrdered())
                .setDeadLetterTopic(options.deadLetterTopic())
                .setRedrive(queue.isRedrive());
    }

    private static QueueCounts sum(QueueCounts one, QueueCounts other) {
        return QueueCounts.newBuilder()
                .setOldestAgeMs(Math.max(one.getOldestAgeMs(), other.getOldestAgeMs()))
                .setBacklog(one.getBacklog() + other.getBacklog())
                .setLocked(one.getLocked() + other.getLocked())
                .setDelayed(one.getDelayed() + other.getDelayed())
                .setBlocked(one.getBlocked() + other.getBlocked())
                .setDeadLettering(one.getDeadLettering() + other.getDeadLettering())
                .setAccepted(one.getAccepted() + other.getAccepted())
                .setDeadLettered(one.getDeadLettered() + other.getDeadLettered())
                .setDropped(one.getDropped() + other.getDropped())
                .setExpired(one.getExpired() + other.getExpired())
                .setRedelivered(one.getRedelivered() + other.getRedelivered())
                .build();
    }
}
