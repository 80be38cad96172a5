package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maintains {@link MetadataImage#tieredTopics}, the evidence on which the objects of a deleted topic are deleted. */
final class TombstoneControl {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneControl.class);

    /** Beyond this number objects are left behind, since deleting a topic must work while the store is down. */
    private static final int MAX_TOMBSTONES = 50_000;

    private TombstoneControl() {}

    /** Adds a record for each tiered topic that the decision deletes, or whose options it replaces. */
    static CommandDecision track(MetadataImage image, CommandDecision decision) {
        if (image.featureLevel() < FeatureLevel.OBJECT_STORAGE) {
            return decision;
        }
        List<MetadataRecord> records = new ArrayList<>(decision.records());
        for (MetadataRecord record : decision.records()) {
            TopicImage topic = switch (record) {
                case MetadataRecord.TopicDeleted deleted -> image.topic(deleted.topicId());
                case MetadataRecord.TopicConfigured configured -> image.topic(configured.topicId());
                default -> null;
            };
            if (topic == null || !topic.isTiered() || image.tieredTopics().contains(topic.id())) {
                continue;
            }
            if (image.tieredTopics().size() < image.topics().size() + MAX_TOMBSTONES) {
                records.add(new MetadataRecord.TieredTopicChanged(topic.id(), false));
            } else {
                LOG.warn(
                        "Too many deleted topics still have objects; once topic {} and its backups are deleted, remove topics/{}/ from the object store",
                        topic.name(),
                        topic.id());
            }
        }
        return new CommandDecision(records, decision.result());
    }

    static CommandDecision remove(List<UUID> topicIds) {
        return new CommandDecision(
                topicIds.stream()
                        .<MetadataRecord>map(id -> new MetadataRecord.TieredTopicChanged(id, true))
                        .toList(),
                new CommandResult.ClusterChanged());
    }
}
