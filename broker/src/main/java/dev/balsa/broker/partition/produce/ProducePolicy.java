package dev.balsa.broker.partition.produce;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.CleanupPolicy;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Recompressor;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.raft.RaftGroupId;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The topic options and broker limits that apply to a write.
 *
 * @param maxMessageBytes {@code max.message.bytes}; applies to a batch as it is received and as it is stored
 * @param maxDecompressedBytes {@code max.decompressed.message.bytes}; applies to each record of a compressed batch
 * @param replicaLimit what the brokers of the partition take
 * @param maxTimestampBehindMs {@code message.timestamp.before.max.ms}; applies to CreateTime only
 * @param maxTimestampAheadMs {@code message.timestamp.after.max.ms}; likewise
 * @param cleanup {@code cleanup.policy}; records of a compacted topic need a key
 * @param compression {@code compression.type}; null to keep the producer's codec
 * @param isMirrored whether the write is that of a mirror, whose batch may have gaps and keeps its timestamps
 */
public record ProducePolicy(
        int maxMessageBytes,
        int maxDecompressedBytes,
        BatchLimit replicaLimit,
        TimestampType timestampType,
        long maxTimestampBehindMs,
        long maxTimestampAheadMs,
        CleanupPolicy cleanup,
        @Nullable Recompressor compression,
        boolean isMirrored) {
    /** Brokers that take batches of this size have the memory for a batch of any size after decompression. */
    private static final int ANY_PAYLOAD_BATCH_BYTES = 16 << 20;

    /** Returns the policy of a Raft group's topic, or the defaults if the topic was deleted. */
    public static ProducePolicy of(
            MetadataImage image,
            RaftGroupId group,
            TopicDefaultsCache topicDefaults,
            Function<PartitionImage, BatchLimit> replicaLimits) {
        TopicDefaults defaults = topicDefaults.of(image);
        PartitionAssignment assignment = image.partition(group);
        TopicImage topic = assignment == null ? null : image.topic(assignment.topicId());
        Map<String, String> configs = topic == null ? Map.of() : topic.configs();
        return new ProducePolicy(
                defaults.valueOf(TopicOption.MAX_MESSAGE_BYTES, configs),
                defaults.valueOf(TopicOption.MAX_DECOMPRESSED_MESSAGE_BYTES, configs),
                assignment == null
                        ? BatchLimit.ofTopic(BatchLimit.MAX_REGULAR_BYTES)
                        : replicaLimits.apply(assignment.partition()),
                defaults.timestampType(configs),
                defaults.valueOf(TopicOption.MESSAGE_TIMESTAMP_BEFORE_MAX_MS, configs),
                defaults.valueOf(TopicOption.MESSAGE_TIMESTAMP_AFTER_MAX_MS, configs),
                defaults.cleanupPolicy(configs),
                compression(defaults, configs),
                /* isMirrored= */ false);
    }

    /**
     * Returns the policy for a batch of a mirror. The source has accepted its records, so only the brokers' limits
     * apply to them. A batch that the mirror can split must still fit the topic's limit.
     */
    public ProducePolicy forMirror(int recordCount) {
        return new ProducePolicy(
                recordCount > 1 ? maxMessageBytes : Integer.MAX_VALUE,
                Integer.MAX_VALUE,
                replicaLimit,
                TimestampType.CREATE_TIME,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                cleanup,
                recordCount == 0 ? null : compression,
                /* isMirrored= */ true);
    }

    private static @Nullable Recompressor compression(TopicDefaults defaults, Map<String, String> configs) {
        String codec = defaults.textOf(TopicOption.COMPRESSION_TYPE, configs);
        if (codec.equals("producer")) {
            return null;
        }
        return new Recompressor(
                codec.equals("uncompressed")
                        ? CompressionType.NONE
                        : CompressionType.valueOf(codec.toUpperCase(Locale.ROOT)),
                new CompressionLevels(
                        defaults.valueOf(TopicOption.COMPRESSION_GZIP_LEVEL, configs),
                        defaults.valueOf(TopicOption.COMPRESSION_LZ4_LEVEL, configs),
                        defaults.valueOf(TopicOption.COMPRESSION_ZSTD_LEVEL, configs)));
    }

    public BatchLimit batchLimit() {
        return BatchLimit.ofTopic(maxMessageBytes).min(replicaLimit);
    }

    /** The largest decompressed record. */
    int maxRecordBytes() {
        return replicaLimit.maxBytes();
    }

    /** The largest decompressed batch. Compaction and queues hold a whole one in memory. */
    int maxPayloadBytes() {
        return replicaLimit.maxBytes() < ANY_PAYLOAD_BATCH_BYTES
                ? replicaLimit.maxBytes()
                : RecordBatch.MAX_PAYLOAD_BYTES;
    }
}
