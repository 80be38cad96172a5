package dev.balsa.broker.partition.retention;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.CleanupPolicy;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicDefaultsCache;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.replication.retention.CompactionPolicy;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.TieringPolicy;
import dev.balsa.raft.RaftGroupId;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Derives retention policies from the topic configurations in the local metadata image. Thread-safe. */
public final class TopicPolicies {
    private static final long MIN_SEGMENT_BYTES = 1 << 20;

    private final MetadataSource metadata;
    private final TopicDefaultsCache topicDefaults;
    private final RetentionPolicy stateLogPolicy;

    /** @param stateLogPolicy applies to the metadata log and internal topics */
    public TopicPolicies(MetadataSource metadata, TopicDefaultsCache topicDefaults, RetentionPolicy stateLogPolicy) {
        this.metadata = metadata;
        this.topicDefaults = topicDefaults;
        this.stateLogPolicy = stateLogPolicy;
    }

    /** The supplier returns empty while the Raft group is unknown and after its topic is deleted. */
    public Supplier<Optional<RetentionPolicy>> of(RaftGroupId group) {
        if (group.equals(RaftGroupId.METADATA)) {
            return () -> Optional.of(stateLogPolicy);
        }
        return () -> {
            MetadataImage image = metadata.image();
            PartitionAssignment assignment = image.partition(group);
            TopicImage topic = assignment == null ? null : image.topic(assignment.topicId());
            return topic == null ? Optional.empty() : Optional.of(policy(topic, image));
        };
    }

    /** Internal topics ignore their configuration, because snapshots replace their applied entries. */
    private RetentionPolicy policy(TopicImage topic, MetadataImage image) {
        return TopicName.isInternal(topic.name()) ? stateLogPolicy : policy(topic, topicDefaults.of(image));
    }

    private static RetentionPolicy policy(TopicImage topic, TopicDefaults defaults) {
        Map<String, String> configs = topic.configs();
        CleanupPolicy cleanup = defaults.cleanupPolicy(configs);
        long retentionBytes = cleanup.deletes()
                ? Math.max(RetentionPolicy.UNLIMITED, defaults.valueOf(TopicOption.RETENTION_BYTES, configs))
                : RetentionPolicy.UNLIMITED;
        // The log start of a mirror follows that of its source.
        boolean deletes = cleanup.deletes() && !topic.isMirror();
        return new RetentionPolicy(
                deletes ? defaults.valueOf(TopicOption.RETENTION_MS, configs) : RetentionPolicy.UNLIMITED,
                deletes ? retentionBytes : RetentionPolicy.UNLIMITED,
                segmentBytes(defaults.valueOf(TopicOption.SEGMENT_BYTES, configs), retentionBytes),
                defaults.valueOf(TopicOption.SEGMENT_MS, configs),
                cleanup.compacts() ? compaction(configs, defaults) : null,
                tiering(configs, defaults));
    }

    private static TieringPolicy tiering(Map<String, String> configs, TopicDefaults defaults) {
        if (!defaults.valueOf(TopicOption.REMOTE_STORAGE_ENABLE, configs)) {
            return defaults.valueOf(TopicOption.REMOTE_LOG_DELETE_ON_DISABLE, configs)
                    ? new TieringPolicy(TieringPolicy.Mode.DELETE)
                    : TieringPolicy.OFF;
        }
        if (defaults.valueOf(TopicOption.REMOTE_LOG_COPY_DISABLE, configs)) {
            return new TieringPolicy(TieringPolicy.Mode.READ_ONLY);
        }
        // With -2, the total retention deletes both copies at once.
        return new TieringPolicy(
                TieringPolicy.Mode.UPLOAD,
                Math.max(RetentionPolicy.UNLIMITED, defaults.valueOf(TopicOption.LOCAL_RETENTION_MS, configs)),
                Math.max(RetentionPolicy.UNLIMITED, defaults.valueOf(TopicOption.LOCAL_RETENTION_BYTES, configs)));
    }

    /** Retention deletes whole segments, so a limit below the segment size needs smaller ones. */
    private static long segmentBytes(long configuredBytes, long retentionBytes) {
        return retentionBytes == RetentionPolicy.UNLIMITED || retentionBytes >= configuredBytes
                ? configuredBytes
                : Math.min(configuredBytes, Math.max(MIN_SEGMENT_BYTES, retentionBytes / 2));
    }

    private static CompactionPolicy compaction(Map<String, String> configs, TopicDefaults defaults) {
        long minLagMs = defaults.valueOf(TopicOption.MIN_COMPACTION_LAG_MS, configs);
        return new CompactionPolicy(
                defaults.valueOf(TopicOption.DELETE_RETENTION_MS, configs),
                minLagMs,
                // One lag may come from the topic and the other from the brokers.
                Math.max(minLagMs, defaults.valueOf(TopicOption.MAX_COMPACTION_LAG_MS, configs)),
                defaults.valueOf(TopicOption.MIN_CLEANABLE_DIRTY_RATIO, configs));
    }
}
