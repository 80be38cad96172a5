package dev.balsa.broker.backup.restore;

import dev.balsa.broker.controller.RestoreRequest;
import dev.balsa.broker.metadata.MetadataFormatException;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.BackupContents;
import dev.balsa.proto.internal.v1.MetadataBackup;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.proto.internal.v1.TopicBackup;
import dev.balsa.proto.internal.v1.TopicDefinition;
import dev.balsa.proto.v1.RestoreBackupRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * What a job restores. It follows from the job and the backup alone, so every controller arrives at the same.
 *
 * @param topicIds the new ids, by those in the backup
 * @param settings users, ACLs, quotas and options; empty for a single topic, as are the next two
 */
record RestorePlan(
        BackupContents contents,
        List<RestoreRequest.Topic> topics,
        List<Partition> partitions,
        Map<String, UUID> topicIds,
        List<MetadataRecord> settings,
        List<StoredObject> groups,
        List<StoredObject> transactions,
        long nextProducerId) {

    /** @param stored the topic in the backup */
    record Partition(PartitionId id, RestoreRequest.Topic topic, TopicBackup stored) {
        PartitionBackupSummary summary() {
            return stored.getPartitions(id.partition());
        }

        PartitionBackup read(RestoreStore store) throws IOException {
            return store.read(summary().getDescription(), PartitionBackup.parser());
        }
    }

    /** The plan has no topics if the backup lacks the requested one. Blocks. */
    static RestorePlan read(RestoreStore store, StoredBackupJob job) throws IOException {
        BackupContents contents = store.read(
                job.hasSalvagedContents()
                        ? job.getSalvagedContents()
                        : job.getManifest().getContents(),
                BackupContents.parser());
        MetadataBackup metadata = store.read(contents.getMetadata(), MetadataBackup.parser());
        RestoreBackupRequest request = job.getRestore();
        boolean isWhole = request.getTopic().isEmpty();
        Map<String, String> defaults = new TreeMap<>(metadata.getTopicDefaultsMap());
        Map<String, TopicDefinition> definitions = new HashMap<>();
        metadata.getTopicsList().forEach(topic -> definitions.put(topic.getName(), topic));
        List<RestoreRequest.Topic> topics = new ArrayList<>();
        List<Partition> partitions = new ArrayList<>();
        Map<String, UUID> topicIds = new HashMap<>();
        List<MetadataRecord> settings = new ArrayList<>();
        Map<String, List<QueueImage>> queues = new HashMap<>();
        for (MetadataRecord setting : isWhole ? settings(contents, metadata) : List.<MetadataRecord>of()) {
            if (setting.hasQueueCreated()) {
                QueueImage queue = QueueImage.of(setting.getQueueCreated());
                queues.computeIfAbsent(queue.topicId().toString(), _ -> new ArrayList<>())
                        .add(queue);
            } else {
                settings.add(setting);
            }
        }
        for (TopicBackup stored : contents.getTopicsList()) {
            if (isWhole || stored.getName().equals(request.getTopic())) {
                TopicDefinition definition = definitions.get(stored.getName());
                if (definition == null) {
                    throw unreadable(contents, "it lacks topic " + TopicName.quoted(stored.getName()));
                }
                RestoreRequest.Topic topic =
                        topic(job, stored, definition, defaults, queues.getOrDefault(stored.getTopicId(), List.of()));
                topics.add(topic);
                topicIds.put(stored.getTopicId(), topic.id());
                for (int number = 0; number < stored.getPartitionsCount(); number++) {
                    partitions.add(new Partition(new PartitionId(topic.name(), number), topic, stored));
                }
            }
        }
        return new RestorePlan(
                contents,
                topics,
                partitions,
                topicIds,
                settings,
                isWhole ? contents.getGroupsList() : List.of(),
                isWhole ? contents.getTransactionsList() : List.of(),
                metadata.getNextProducerId());
    }

    long sizeBytes() {
        return partitions.stream()
                .mapToLong(partition -> partition.summary().getSizeBytes())
                .sum();
    }

    /** A topic id is never used twice, because the objects of a deleted topic are deleted without further checks. */
    private static RestoreRequest.Topic topic(
            StoredBackupJob job,
            TopicBackup stored,
            TopicDefinition definition,
            Map<String, String> defaults,
            List<QueueImage> queues) {
        RestoreBackupRequest request = job.getRestore();
        Map<String, String> configs = new TreeMap<>(definition.getConfigsMap());

        String name = request.getNewName().isEmpty() ? stored.getName() : request.getNewName();
        boolean keepsFactor = request.getReplicationFactor() == 0;
        return new RestoreRequest.Topic(
                name,
                UUID.nameUUIDFromBytes((job.getTopicIdSeed() + stored.getTopicId()).getBytes(StandardCharsets.UTF_8)),
                UUID.fromString(definition.getOriginId()),
                keepsFactor ? definition.getReplicationFactor() : request.getReplicationFactor(),
                keepsFactor,
                configs,
                defaults,
                request.getConfigsMap(),
                stored.getPartitionsList().stream()
                        .map(PartitionBackupSummary::getDescription)
                        .map(object -> new RestoreSource(object.getKey(), object.getSizeBytes(), object.getChecksum()))
                        .toList(),
                queues,
                // A mirror fills only the topic that has the name of its source.
                definition.hasMirror() && name.equals(stored.getName()) ? definition.getMirror() : null);
    }

    private static List<MetadataRecord> settings(BackupContents contents, MetadataBackup metadata) throws IOException {
        List<MetadataRecord> settings = new ArrayList<>(metadata.getSettingsList());
        for (MetadataRecord setting : settings) {
            try {
                MetadataRecords.validate(setting);
            } catch (MetadataFormatException e) {
                throw unreadable(contents, String.valueOf(e.getMessage()));
            }
        }
        // If the restore ends partway, no ACL that allows something is left without those that limit it.
        settings.sort(Comparator.comparing(setting -> !denies(setting)));
        return settings;
    }

    static boolean denies(MetadataRecord setting) {
        return MetadataRecords.securityEntry(setting).orElse(null) instanceof Acl acl
                && acl.permission() == AclPermission.DENY;
    }

    private static IOException unreadable(BackupContents contents, String cause) {
        return new ObjectStoreException(
                ObjectStoreException.Kind.CORRUPT,
                "the object " + contents.getMetadata().getKey() + " cannot be used: " + cause);
    }
}
