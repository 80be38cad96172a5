package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.Uuid;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maintains {@link MetadataImage#tieredTopics}, the evidence on which the objects of a deleted topic are deleted. */
final class TieredTopicControl {
    private static final Logger LOG = LoggerFactory.getLogger(TieredTopicControl.class);

    /** Beyond this number objects are left behind, since deleting a topic must work while the store is down. */
    private static final int MAX_DELETED_TOPICS = 50_000;

    private TieredTopicControl() {}

    /** Adds a record for each tiered topic that the decision affects, unless it has one. */
    static CommandDecision track(MetadataImage image, CommandDecision decision) {

        List<MetadataRecord> records = new ArrayList<>(decision.records());
        for (MetadataRecord record : decision.records()) {
            UUID id = tieredTopicOf(image, record);
            if (id == null || image.tieredTopics().contains(id)) {
                continue;
            }
            if (image.tieredTopics().size() < image.topics().size() + MAX_DELETED_TOPICS) {
                records.add(MetadataRecords.tieredTopicChanged(id, false));
            } else {
                LOG.warn(
                        "Too many deleted topics still have objects; once topic {} is deleted, run `balsa backup delete-orphans`",
                        id);
            }
        }
        return new CommandDecision(records, decision.result());
    }

    /** Returns the id of the topic that the record creates, configures or deletes, if that topic is or was tiered. */
    private static @Nullable UUID tieredTopicOf(MetadataImage image, MetadataRecord record) {
        return switch (record.getTypeCase()) {
            case TOPIC_CREATED ->
                ifTiered(
                        image,
                        record.getTopicCreated().getTopicId(),
                        record.getTopicCreated().getConfigsMap());
            case TOPIC_CONFIGURED ->
                ifTiered(
                        image,
                        record.getTopicConfigured().getTopicId(),
                        record.getTopicConfigured().getConfigsMap());
            case TOPIC_DELETED -> ifTiered(image, record.getTopicDeleted().getTopicId(), Map.of());
            default -> null;
        };
    }

    private static @Nullable UUID ifTiered(MetadataImage image, Uuid topicId, Map<String, String> configs) {
        UUID id = Ids.uuid(topicId);
        return isTiered(configs) || wasTiered(image, id) ? id : null;
    }

    private static boolean isTiered(Map<String, String> configs) {
        return Boolean.parseBoolean(configs.get(TopicOption.REMOTE_STORAGE_ENABLE.key()));
    }

    /** A tiered topic has no record if the limit was reached when it was created. */
    private static boolean wasTiered(MetadataImage image, UUID topicId) {
        TopicImage topic = image.topic(topicId);
        return topic != null && topic.isTiered();
    }

    /** Skips the topics that the metadata knows, so it never affects one that exists or is being restored. */
    static CommandDecision deleteOrphans(MetadataImage image, List<UUID> topicIds) throws FailureException {
        List<MetadataRecord> records = topicIds.stream()
                .distinct()
                .filter(id -> image.topic(id) == null && !image.tieredTopics().contains(id))
                .map(id -> MetadataRecords.tieredTopicChanged(id, false))
                .toList();
        if (image.tieredTopics().size() + records.size() > image.topics().size() + MAX_DELETED_TOPICS) {
            throw new FailureException(
                    ErrorReason.THROTTLED, "too many deleted topics still have objects; retry once those are gone");
        }
        return new CommandDecision(records, new CommandResult.ClusterChanged());
    }

    static CommandDecision remove(List<UUID> topicIds) {
        return new CommandDecision(
                topicIds.stream()
                        .map(id -> MetadataRecords.tieredTopicChanged(id, true))
                        .toList(),
                new CommandResult.ClusterChanged());
    }
}
