package dev.balsa.broker.api.group;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ResetOffset;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import dev.balsa.proto.v1.TopicPartition;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Computes the new offsets of a reset. They are clamped to the range of the log. */
final class OffsetReset {
    private final ResetOffsetsRequest request;

    /** @throws FailureException {@code INVALID_REQUEST} if the request has no target */
    OffsetReset(ResetOffsetsRequest request) throws FailureException {
        if (request.getToCase() == ResetOffsetsRequest.ToCase.TO_NOT_SET) {
            throw FailureException.invalid(
                    "the reset has no target; set earliest, latest, offset, timestamp_ms, duration_ms,"
                            + " shift_by or current");
        }
        this.request = request;
    }

    /** Returns the partitions that the request names, or else all with a committed offset. */
    Set<PartitionKey> keys(@Nullable Group existing, TopicCatalog catalog) throws FailureException {
        if (request.getTopicsCount() == 0 && request.getPartitionsCount() == 0) {
            if (existing == null) {
                throw new FailureException(
                        ErrorReason.UNKNOWN_GROUP,
                        "there is no group " + TopicName.quoted(request.getGroup())
                                + " with offsets; name topics or partitions to create it");
            }
            return GroupOffset.committedKeys(existing);
        }
        Set<PartitionKey> keys = new TreeSet<>();
        for (String name : new LinkedHashSet<>(request.getTopicsList())) {
            TopicCatalog.Topic topic = topic(catalog, name);
            for (int partition = 0; partition < topic.partitions(); partition++) {
                keys.add(new PartitionKey(topic.id(), partition));
            }
        }
        for (TopicPartition partition : request.getPartitionsList()) {
            keys.add(new PartitionKey(topic(catalog, partition.getTopic()).id(), partition.getPartition()));
        }
        return keys;
    }

    private static TopicCatalog.Topic topic(TopicCatalog catalog, String name) throws FailureException {
        TopicCatalog.Topic topic = catalog.byName(name);
        if (topic == null) {
            throw Failures.unknownTopic(name).toException();
        }
        return topic;
    }

    OptionalLong timestampMs(long nowMs) {
        if (request.hasDurationMs()) {
            return OptionalLong.of(nowMs - request.getDurationMs());
        }
        return CommonMessages.optional(request.hasTimestampMs(), request.getTimestampMs());
    }

    ResetOffset apply(GroupOffset before, Result<PartitionPositions.Position> position) {
        ResetOffset.Builder change = ResetOffset.newBuilder().setTarget(CommonMessages.target(before.partition()));
        if (before.hasPosition()) {
            change.setOldOffset(before.offsetOrZero());
        }
        position.match(log -> setNewOffset(change, log), CommonMessages.into(change::setError));
        CommittedOffset present = before.committed();
        if (!change.hasError()
                && present != null
                && present.supersedes(request.getCommitterId(), request.getCommitSequence())) {
            // The coordinator ignores this reset, so a repeated shift must not be reported as a second one.
            change.setNewOffset(present.offset());
        }
        return change.build();
    }

    private void setNewOffset(ResetOffset.Builder change, PartitionPositions.Position log) {
        if (!change.hasOldOffset() && (request.hasShiftBy() || request.hasCurrent())) {
            change.setError(CommonMessages.toPartitionError(Failures.invalid(
                    "the group has no committed offset for this partition; choose earliest, latest or an offset")));
            return;
        }
        long current = change.getOldOffset();
        long target = switch (request.getToCase()) {
            case EARLIEST -> log.logStartOffset();
            case LATEST -> log.highWatermark();
            case OFFSET -> request.getOffset();
            case TIMESTAMP_MS, DURATION_MS -> log.timestampOffset();
            // Committed offsets are not negative, so only a forward shift can overflow.
            case SHIFT_BY -> current + Math.min(request.getShiftBy(), Long.MAX_VALUE - current);
            case CURRENT, TO_NOT_SET -> current;
        };
        change.setNewOffset(Math.clamp(target, log.logStartOffset(), log.highWatermark()))
                .setLogStartOffset(log.logStartOffset())
                .setHighWatermark(log.highWatermark());
    }
}
