package dev.balsa.broker.api.group;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A request to reset a group's offsets. It covers all partitions of {@code topics} plus {@code partitions}; if
 * both are empty, every partition with a committed offset. New offsets are clamped to the range of the log.
 *
 * @param value the argument of the strategy, if it takes one
 * @param dryRun compute the new offsets without committing them
 */
public record OffsetReset(
        String group,
        List<String> topics,
        List<PartitionId> partitions,
        Strategy strategy,
        long value,
        boolean dryRun) {
    /** Determines the new offset. */
    public enum Strategy {
        EARLIEST,
        LATEST,
        /** The value is the offset. */
        OFFSET,
        /** The value is a time in epoch milliseconds. */
        TIMESTAMP,
        /** The value is a number of milliseconds before now. */
        DURATION,
        /** The value is added to the committed offset and may be negative. */
        SHIFT,
        /** Only clamps the committed offset. */
        CURRENT
    }

    public record NewOffset(long offset, long logStartOffset, long highWatermark) {}
    /** The outcome for one partition. */
    public record Change(GroupOffset before, Result<NewOffset> after) {}

    Set<PartitionKey> keys(@Nullable Group existing, TopicCatalog catalog) throws FailureException {
        if (topics.isEmpty() && partitions.isEmpty()) {
            if (existing == null) {
                throw Failure.of(
                                ErrorReason.UNKNOWN_GROUP,
                                "there is no group " + TopicName.quoted(group)
                                        + " with offsets; name topics or partitions to create it")
                        .toException();
            }
            return GroupOffset.committedKeys(existing);
        }
        Set<PartitionKey> keys = new TreeSet<>();
        for (String name : new LinkedHashSet<>(topics)) {
            TopicCatalog.Topic topic = topic(catalog, name);
            for (int partition = 0; partition < topic.partitions(); partition++) {
                keys.add(new PartitionKey(topic.id(), partition));
            }
        }
        for (PartitionId partition : partitions) {
            keys.add(new PartitionKey(topic(catalog, partition.topic()).id(), partition.partition()));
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
        return switch (strategy) {
            case TIMESTAMP -> OptionalLong.of(value);
            case DURATION -> OptionalLong.of(nowMs - value);
            case EARLIEST, LATEST, OFFSET, SHIFT, CURRENT -> OptionalLong.empty();
        };
    }

    Result<NewOffset> apply(GroupOffset before, PartitionPositions.Position log) {
        if (before.committed() == null && (strategy == Strategy.SHIFT || strategy == Strategy.CURRENT)) {
            return new Result.Failed<>(Failures.invalid(
                    "the group has no committed offset for this partition; choose earliest, latest or an offset"));
        }
        long current = before.offsetOrZero();
        long target = switch (strategy) {
            case EARLIEST -> log.logStartOffset();
            case LATEST -> log.highWatermark();
            case OFFSET -> value;
            case TIMESTAMP, DURATION -> log.timestampOffset();
            // Committed offsets are not negative, so only a forward shift can overflow.
            case SHIFT -> current + Math.min(value, Long.MAX_VALUE - current);
            case CURRENT -> current;
        };
        long offset = Math.clamp(target, log.logStartOffset(), log.highWatermark());
        return new Result.Ok<>(new NewOffset(offset, log.logStartOffset(), log.highWatermark()));
    }
}
