package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.CleanupPolicy;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicOption;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.util.Map;

/**
 * The topic options that apply to a write.
 *
 * @param maxBatchBytes {@code max.message.bytes}, after compression
 * @param maxTimestampAheadMs {@code message.timestamp.after.max.ms}; applies to CreateTime only
 * @param cleanup {@code cleanup.policy}; records of a compacted topic need a key
 */
public record ProducePolicy(
        int maxBatchBytes, TimestampType timestampType, long maxTimestampAheadMs, CleanupPolicy cleanup) {
    /** Returns the policy of a group's topic, or the defaults if the topic was deleted. */
    public static ProducePolicy of(MetadataImage image, RaftGroupId group, TopicDefaults defaults) {
        PartitionAssignment assignment = image.partition(group);
        TopicImage topic = assignment == null ? null : image.topic(assignment.topicId());
        Map<String, String> configs = topic == null ? Map.of() : topic.configs();
        return new ProducePolicy(
                (int) defaults.valueOf(TopicOption.MAX_MESSAGE_BYTES, configs),
                defaults.timestampType(configs),
                defaults.valueOf(TopicOption.MESSAGE_TIMESTAMP_AFTER_MAX_MS, configs),
                defaults.cleanupPolicy(configs));
    }

    /** Returns the error for a batch above the topic's limit. */
    public static Failure tooLarge(long sizeBytes, int maxBatchBytes) {
        return Failure.of(
                        ErrorReason.RECORD_TOO_LARGE,
                        "a batch of " + sizeBytes + " bytes exceeds the topic's limit of " + maxBatchBytes
                                + " bytes; send smaller batches or raise the topic option max.message.bytes")
                .with("max_message_bytes", Integer.toString(maxBatchBytes));
    }
}
