package dev.balsa.broker.controller;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.RestoreStep;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Turns a step of a restore into metadata records.
 *
 * @param unregistered initial controllers that have not registered yet
 */
record RestoreControl(MetadataImage image, ControllerSettings settings, LiveBrokers live, List<Integer> unregistered) {
    /** Covers those that the original cluster has allocated since the backup. */
    private static final long SKIPPED_PRODUCER_IDS = 1L << 32;

    /** Reserves the names of restored topics, so that exactly those are completed or rolled back. */
    static void checkAllowed(MetadataImage image, ControllerCommand command) throws FailureException {
        if (command instanceof ControllerCommand.CreateTopic create) {
            Failure restoring = image.backups().restoreInProgress(create.name());
            if (restoring != null) {
                throw restoring.toException();
            }
        }
        String topic = switch (command) {
            case ControllerCommand.AddPartitions add -> add.name();
            case ControllerCommand.DeleteTopic delete -> delete.name();

            default -> null;
        };
        if (topic != null && isRestored(image, topic)) {
            throw new FailureException(
                    ErrorReason.BACKUP_IN_PROGRESS,
                    "topic " + TopicName.quoted(topic)
                            + " is being restored; wait for that, or run `balsa backup cancel-restore`");
        }
    }

    private static boolean isRestored(MetadataImage image, String topic) {
        return !TopicName.isInternal(topic) && image.backups().isRestoring(topic);
    }

    List<MetadataRecord> decide(RestoreRequest request) throws FailureException {
        return switch (request) {
            case RestoreRequest.CreateTopics create -> createTopics(create);
            case RestoreRequest.AddSettings add ->
                add.settings().stream().flatMap(restoredSettings()::add).toList();
            case RestoreRequest.ResetProducers(long next) ->
                Stream.concat(
                                deleteInternal(TopicName.TRANSACTIONS),
                                Stream.of(MetadataRecords.producerIdsAllocated(
                                        Math.max(next + SKIPPED_PRODUCER_IDS, image.nextProducerId()),
                                        /* count= */ 1,
                                        /* brokerId= */ -1)))
                        .toList();
            case RestoreRequest.TrackTieredTopic(UUID id) ->
                image.tieredTopics().contains(id) ? List.of() : List.of(MetadataRecords.tieredTopicChanged(id, false));
            case RestoreRequest.Finish() ->
                image.backups().runningRestore().stream().flatMap(this::keep).toList();
            case RestoreRequest.RollBack() ->
                image.backups().runningRestore().stream()
                        .flatMap(this::rollBack)
                        .toList();
            case RestoreRequest.RemoveSettings() ->
                image.backups().rollingBack().map(restoredSettings()::remove).orElse(List.of());
        };
    }

    private RestoredSettings restoredSettings() {
        return new RestoredSettings(image, settings.options());
    }

    private Stream<MetadataRecord> keep(StoredBackupJob job) {
        return Stream.concat(
                forRestored(MetadataRecords::restoreFinished),
                Stream.of(restoredSettings().forget(job)));
    }

    private Stream<MetadataRecord> rollBack(StoredBackupJob job) {
        if (job.getFencedDirectories() != image.fenced().size()) {
            // A forced recovery may have lost the job's completion, after which clients wrote to the topics.
            return keep(job);
        }
        boolean hasImported = job.getRestore().getTopic().isEmpty()
                && job.getRestoreStepValue() >= RestoreStep.RESTORE_STEP_COORDINATORS_VALUE;
        return Stream.of(
                        forRestored(MetadataRecords::topicDeleted),
                        TopicName.INTERNAL.stream()
                                .sorted()
                                .filter(_ -> hasImported)
                                .flatMap(this::deleteInternal),
                        restoredSettings().remove(job).stream())
                .flatMap(records -> records);
    }

    private Stream<MetadataRecord> forRestored(Function<UUID, MetadataRecord> record) {
        return image.topics().values().stream()
                .filter(topic -> isRestored(image, topic.name()))
                .map(TopicImage::id)
                .map(record);
    }

    /**
     * In a cluster without topics, the coordinators have only state that refers to deleted ones. A remembered
     * WriteTransaction request would even be taken for a duplicate, although its records are gone.
     */
    private Stream<MetadataRecord> deleteInternal(String name) {
        TopicImage topic = image.topic(name);
        return topic == null ? Stream.empty() : Stream.of(MetadataRecords.topicDeleted(topic.id()));
    }

    private List<MetadataRecord> createTopics(RestoreRequest.CreateTopics request) throws FailureException {
        List<MetadataRecord> records = new ArrayList<>();
        var placement = new ReplicaPlacement(image, PlacementCandidates.select(image, live, unregistered, 1));
        int brokers = MovePlanner.hosts(image).size() + unregistered.size();
        Map<String, String> defaults = TopicDefaults.of(image).defaultsFor(Map.of());
        int added = 0;
        for (RestoreRequest.Topic topic : request.topics()) {
            if (image.topic(topic.name()) != null) {
                continue;
            }
            TopicName.checkForUsers(topic.name());
            int partitions = topic.sources().size();
            CommandEvaluator.checkPartitionCount(settings, image, partitions, added + partitions);
            int factor = topic.mayShrink() ? Math.min(topic.replicationFactor(), brokers) : topic.replicationFactor();
            CommandEvaluator.checkReplicationFactor(factor);
            // Rejects a factor for which too few brokers are alive.
            var _ = PlacementCandidates.select(image, live, unregistered, factor);
            records.add(MetadataRecords.topicCreated(
                    topic.name(), topic.id(), topic.originId(), factor, configs(topic, factor, defaults)));
            if (topic.mirror() != null) {
                records.add(MetadataRecords.mirrorChanged(topic.id(), topic.mirror()));
            }
            for (int partition = 0; partition < partitions; partition++) {
                List<ReplicaId> replicas = placement.next(factor);
                var placed = new PartitionImage(partition, new RaftGroupId(image.nextGroupId() + added++), replicas);
                records.add(MetadataRecords.partitionCreated(
                        topic.id(), placed.withRestoreSource(topic.sources().get(partition))));
            }
            // In the same entry, since a leader drops the restored state of a queue that the metadata lacks.
            for (QueueImage queue : topic.queues()) {
                records.add(MetadataRecords.queueCreated(new QueueImage(
                        queue.id(), queue.group(), topic.id(), queue.startOffsets(), queue.isRedrive())));
            }
        }
        CapacityCheck.require(image, records, live);
        return request.validateOnly() ? List.of() : records;
    }

    /** Sets the options whose default differs here, which could otherwise delete the restored records. */
    private SortedMap<String, String> configs(RestoreRequest.Topic topic, int factor, Map<String, String> defaults)
            throws FailureException {
        Map<String, String> configs = new TreeMap<>(topic.defaults());
        configs.entrySet().removeIf(option -> option.getValue().equals(defaults.get(option.getKey())));
        configs.computeIfPresent(
                TopicOption.CLEANUP_POLICY.key(), (_, policy) -> TopicDefaults.cleanupFor(topic.configs(), policy));
        if (Boolean.parseBoolean(topic.configs().get(TopicOption.REMOTE_STORAGE_ENABLE.key()))) {
            // The built-in default does not apply to tiered topics.
            configs.remove(TopicOption.SEGMENT_MS.key(), TopicOption.SEGMENT_MS.defaultText());
        }
        configs.putAll(topic.configs());
        Map<String, String> original = Map.copyOf(configs);

        SortedMap<String, String> checked;
        try {
            checked = ConfigControl.ofRestoredTopic(image, topic.name(), original, topic.overrides());
            TieringOptions.check(image, original, checked, settings.hasObjectStore());
            ConfigControl.checkLengths(checked, topic.sources().size());
        } catch (FailureException e) {
            throw new FailureException(
                    e.failure().reason(),
                    "topic " + topic.name() + ": " + e.failure().message());
        }
        int majority = factor / 2 + 1;
        checked.computeIfPresent(
                TopicOption.MIN_INSYNC_REPLICAS.key(),
                (_, value) ->
                        Math.min(Integer.parseInt(value), factor) > majority ? Integer.toString(majority) : value);
        return checked;
    }
}
