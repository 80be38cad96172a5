package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.v1.MirrorLink;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A change of the metadata by the restore of a backup. Each can be repeated safely. */
public sealed interface RestoreRequest {
    /**
     * A topic of a backup.
     *
     * @param originId that of the topic in the backup
     * @param mayShrink whether a cluster with fewer brokers lowers the replication factor
     * @param defaults the values of the other options in the original cluster
     * @param overrides the options that the operator changes
     * @param sources by partition number
     * @param queues with the topic id of the backup
     * @param mirror null unless the topic is or was a mirror
     */
    record Topic(
            String name,
            UUID id,
            UUID originId,
            int replicationFactor,
            boolean mayShrink,
            Map<String, String> configs,
            Map<String, String> defaults,
            Map<String, String> overrides,
            List<RestoreSource> sources,
            List<QueueImage> queues,
            @Nullable MirrorLink mirror) {
        /** The value that an option has once the topic is restored. */
        public String option(TopicOption<?> option) {
            return Stream.of(overrides, configs, defaults)
                    .flatMap(options -> Stream.ofNullable(options.get(option.key())))
                    .findFirst()
                    .orElse(option.defaultText());
        }

        public boolean isTiered() {
            return Boolean.parseBoolean(
                    option(TopicOption.REMOTE_STORAGE_ENABLE).strip());
        }
    }

    /** Creates the topics that do not exist yet. */
    record CreateTopics(List<Topic> topics, boolean validateOnly) implements RestoreRequest {}

    /** Adds the users, ACLs, quotas and options that do not exist yet. */
    record AddSettings(List<MetadataRecord> settings) implements RestoreRequest {}

    /**
     * Deletes all transactional ids, whose state refers to deleted topics, and skips the original cluster's producer
     * ids.
     *
     * @param nextProducerId that of the backup
     */
    record ResetProducers(long nextProducerId) implements RestoreRequest {}

    /** Makes the garbage collector responsible for the tiered objects of a topic that may never be created. */
    record TrackTieredTopic(UUID topicId) implements RestoreRequest {}

    /** Keeps the topics of the running restore. Must share its entry with the end of the job. */
    record Finish() implements RestoreRequest {}

    /** Undoes the running restore, if there is one. Must share its entry with the end of the job. */
    record RollBack() implements RestoreRequest {}

    /** Continues a rollback whose settings did not fit into its entry. */
    record RemoveSettings() implements RestoreRequest {}
}
