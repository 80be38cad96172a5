package dev.balsa.broker.mirror;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.group.GroupRouter;
import dev.balsa.broker.api.group.GroupTypes;
import dev.balsa.broker.cluster.session.MetadataBarrier;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.coordinator.group.decide.GroupName;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MirrorErrors;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.DescribeQueueResponse;
import dev.balsa.proto.v1.ImportMirrorOffsetsRequest;
import dev.balsa.proto.v1.ImportMirrorOffsetsResponse;
import dev.balsa.proto.v1.ImportMirrorQueueRequest;
import dev.balsa.proto.v1.ImportMirrorQueueResponse;
import dev.balsa.proto.v1.MirrorOffset;
import dev.balsa.proto.v1.QueueCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Stores the positions that the source's groups have in mirror topics; see {@code mirror.proto}. Thread-safe. */
public final class MirrorImportApi {
    /** Describes queues with the rights of the caller. */
    public interface Queues {
        CompletableFuture<DescribeQueueResponse> describe(RequestContext context, DescribeQueueRequest request);
    }

    private final MirrorApi.Dependencies broker;
    private final MetadataBarrier barrier;
    private final GroupRouter groups;
    private final GroupTypes groupTypes;
    private final Queues queues;

    public MirrorImportApi(
            MirrorApi.Dependencies broker,
            MetadataBarrier barrier,
            GroupRouter groups,
            GroupTypes groupTypes,
            Queues queues) {
        this.broker = broker;
        this.barrier = barrier;
        this.groups = groups;
        this.groupTypes = groupTypes;
        this.queues = queues;
    }

    /**
     * Served by the group's coordinator. A commit that follows the promotion is never overwritten: either it is among
     * the expected offsets, and then the barrier shows the promotion, or the expected offsets no longer match.
     */
    public CompletableFuture<ImportMirrorOffsetsResponse> offsets(
            RequestContext context, ImportMirrorOffsetsRequest request) {
        return broker.access().serve(context, access -> {
            access.require(AclOperation.READ, Resource.group(request.getGroup()));
            Failures.checkRange(
                    "the number of offsets", request.getOffsetsCount(), 1, GroupSettings.MAX_OFFSETS_PER_COMMIT);
            for (MirrorOffset offset : request.getOffsetsList()) {
                requireTopicRights(access, offset.getTarget().getTopic());
            }
            long deadlineNanos = broker.clock().nanos() + context.timeoutNanos();
            return barrier.await()
                    .thenComposeAsync(
                            isCurrent -> isCurrent
                                    ? Futures.attempt(() -> groups.submit(
                                            access.owner(),
                                            resolve(request),
                                            request.getSerializedSize(),
                                            deadlineNanos))
                                    : Futures.failed(Failures.noLeader(
                                            "the active controller cannot confirm that the topics are still mirrors")),
                            broker.executor())
                    .thenApply(_ -> ImportMirrorOffsetsResponse.getDefaultInstance());
        });
    }

    private GroupRequest.ReplaceOffsets resolve(ImportMirrorOffsetsRequest request) throws FailureException {
        MetadataImage image = broker.metadata().image();
        List<GroupRequest.ReplaceOffsets.Replacement> replacements = new ArrayList<>();
        for (MirrorOffset offset : request.getOffsetsList()) {
            TopicImage topic = requireMirror(image, offset.getTarget().getTopic(), offset.getTopicId());
            int partition = offset.getTarget().getPartition();
            if (offset.getOffset() < 0) {
                throw FailureException.invalid("offset " + offset.getOffset() + " is negative");
            }
            replacements.add(new GroupRequest.ReplaceOffsets.Replacement(
                    offset.hasOffset() || offset.getPlaceholder()
                            ? new GroupRequest.Commit.Offset(
                                    topic.name(),
                                    topic.id(),
                                    partition,
                                    offset.getPlaceholder() ? CommittedOffset.PLACEHOLDER : offset.getOffset(),
                                    CommittedOffset.NO_EPOCH,
                                    offset.getMetadata(),
                                    OptionalLong.empty(),
                                    GroupRequest.Commit.Offset.Action.IMPORT)
                            : GroupRequest.Commit.Offset.removal(topic.name(), topic.id(), partition),
                    CommonMessages.optional(offset.hasExpectedOffset(), offset.getExpectedOffset()),
                    offset.getExpectedCommittedAtMs()));
        }
        return new GroupRequest.ReplaceOffsets(request.getGroup(), replacements);
    }

    private static TopicImage requireMirror(MetadataImage image, String name, String id) throws FailureException {
        TopicImage topic = image.topic(name);
        if (topic == null || !topic.id().toString().equals(id)) {
            throw MirrorErrors.unknown(name).toException();
        }
        Failure failure = topic.isMirror() ? image.backups().restoreInProgress(name) : MirrorErrors.notMirror(name);
        if (failure != null) {
            throw failure.toException();
        }
        return topic;
    }

    /** Served by the active controller. */
    public CompletableFuture<ImportMirrorQueueResponse> queue(
            RequestContext context, ImportMirrorQueueRequest request) {
        return broker.access().serve(context, access -> {
            String group = request.getGroup();
            access.require(AclOperation.READ, Resource.group(group));
            requireTopicRights(access, request.getTopic());
            GroupName.check(group);
            return broker.controller()
                    .read(context)
                    .thenCompose(image -> Futures.attempt(() -> requireUnused(context, image, request)))
                    .thenCompose(_ -> groupTypes.requireNoConsumerGroup(group, context.timeoutNanos()))
                    .thenCompose(_ -> groupTypes.requireNoShareMembers(group, context.timeoutNanos()))
                    .thenCompose(_ -> broker.controller()
                            .submit(context, new ControllerCommand.ImportMirrorQueue(request), context.timeoutNanos()))
                    .thenApply(_ -> ImportMirrorQueueResponse.getDefaultInstance());
        });
    }

    /** A new queue would deliver again what workers have finished. Those that use gRPC are no group members. */
    private CompletableFuture<Void> requireUnused(
            RequestContext context, MetadataImage image, ImportMirrorQueueRequest request) throws FailureException {
        TopicImage topic = requireMirror(image, request.getTopic(), request.getTopicId());
        if (image.queues().get(request.getGroup(), topic.id()) == null) {
            return CompletableFuture.completedFuture(null);
        }
        var query = DescribeQueueRequest.newBuilder()
                .setGroup(request.getGroup())
                .setTopic(topic.name())
                .build();
        return queues.describe(context, query).thenCompose(response -> {
            if (response.getQueuesList().stream().anyMatch(queue -> isUsed(queue.getCounts()))) {
                return Futures.failed(
                        ErrorReason.GROUP_NOT_EMPTY,
                        "workers of group " + TopicName.quoted(request.getGroup())
                                + " have used its queue on the copy; to start over, stop them and run `balsa queue delete`");
            }
            return response.getQueuesList().stream().anyMatch(queue -> queue.getUnavailablePartitions() > 0)
                    ? Futures.failed(Failures.noLeader("a partition of the queue is unavailable, so it may be in use"))
                    : CompletableFuture.completedFuture(null);
        });
    }

    private static boolean isUsed(QueueCounts counts) {
        long unfinished = counts.getLocked() + counts.getDelayed() + counts.getDeadLettering();
        return unfinished + counts.getAccepted() + counts.getDeadLettered() + counts.getDropped() > 0;
    }

    private static void requireTopicRights(Access access, String topic) throws FailureException {
        access.require(AclOperation.READ, Resource.topic(topic));
        access.require(AclOperation.ALTER, Resource.topic(topic));
    }
}
