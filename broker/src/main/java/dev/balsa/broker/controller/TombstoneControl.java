package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maintains {@link MetadataImage#tieredTopics}, the evidence on which the objects of a deleted topic are deleted. */
final class TombstoneControl {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneControl.class);

    /** Beyond this number objects are left behind, since deleting a topic must work while the store is down. */
    private static final int MAX_TOMBSTONES = 50_000;

    private TombstoneControl() {}

    /** Adds a record for each tiered topic that the decision affects, unless it has one. */
    static CommandDecision track(MetadataImage image, CommandDecision decision) {

        List<MetadataRecord> records = new ArrayList<>(decision.records());
        for (MetadataRecord record : decision.records()) {
            UUID id = switch (record) {
                case MetadataRecord.TopicCreated created when isTiered(created.configs()) -> created.topicId();
                case MetadataRecord.TopicConfigured(UUID topicId, var configs)
                when isTiered(configs) || wasTiered(image, topicId) -> topicId;
                case MetadataRecord.TopicDeleted(UUID topicId) when wasTiered(image, topicId) -> topicId;
                default -> null;
            };
            if (id == null || image.tieredTopics().contains(id)) {
                continue;
            }
            if (image.tieredTopics().size() < image.topics().size() + MAX_TOMBSTONES) {
                records.add(new MetadataRecord.TieredTopicChanged(id, false));
            } else {
                LOG.warn(
                        "Too many deleted topics still have objects; remove topics/{}/ from the object store once that topic and its backups are deleted",
                        id);
            }
        }
        return new CommandDecision(records, decision.result());
    }

    private static boolean isTiered(Map<String, String> configs) {
        return Boolean.parseBoolean(configs.get(TopicOption.REMOTE_STORAGE_ENABLE.key()));
    }

    /** A tiered topic has no record if the limit was reached when it was created. */
    private static boolean wasTiered(MetadataImage image, UUID topicId) {
        TopicImage topic = image.topic(topicId);
        return topic != null && topic.isTiered();
    }

    static CommandDecision remove(List<UUID> topicIds) {
        return new CommandDecision(
                topicIds.stream()
                        .<MetadataRecord>map(id -> new MetadataRecord.TieredTopicChanged(id, true))
                        .toList(),
                new CommandResult.ClusterChanged());
    }
}
