package dev.balsa.broker.controller;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/** Creates and deletes queues. */
final class QueueControl {
    /** Every node holds them in its heap. */
    static final int MAX_QUEUES = 5_000;

    /** Bounds the start offsets in the metadata, and the states in the replicas. */
    static final int MAX_PARTITIONS = 100_000;

    /**
     * An idle queue takes about 3 KiB on a partition's leader. That may fill half of the heap for queue state, which is
     * half of that for metadata, where a partition takes 1 KiB.
     */
    private static final int PARTITIONS_PER_QUEUE_PARTITION = 12;

    private QueueControl() {}

    static CommandDecision create(
            MetadataImage image, ControllerCommand.CreateQueue request, Supplier<UUID> ids, LiveBrokers live)
            throws FailureException {
        if (image.queues().get(request.group(), request.topicId()) != null) {
            return new CommandDecision(List.of(), new CommandResult.QueuesChanged(0));
        }
        TopicImage topic = image.topic(request.topicId());
        if (topic == null) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_TOPIC, "the queue's topic has been deleted; see `balsa topic list`");
        }
        TopicName.checkForUsers(topic.name());
        Failure restoring = image.backups().restoreInProgress(topic.name());
        if (restoring != null) {
            throw restoring.toException();
        }
        if (image.queues().all().size() >= MAX_QUEUES) {
            throw Limit.QUEUES
                    .failure(ErrorReason.INVALID_REQUEST, "the cluster has " + MAX_QUEUES + " queues already")
                    .toException();
        }
        checkPartitions(image, topic.partitions().size(), live);
        boolean isRedrive = ShareOptions.get(image, request.group(), GroupOptions.DEAD_LETTER_TOPIC)
                .equals(topic.name());
        var queue = new QueueImage(newId(image, ids), request.group(), topic.id(), request.startOffsets(), isRedrive);
        return new CommandDecision(List.of(MetadataRecords.queueCreated(queue)), new CommandResult.QueuesChanged(1));
    }

    private static long newId(MetadataImage image, Supplier<UUID> ids) {
        long id;
        do {
            UUID random = ids.get();
            id = (random.getMostSignificantBits() ^ random.getLeastSignificantBits()) & Long.MAX_VALUE;
        } while (id == 0 || image.queues().get(id) != null);
        return id;
    }

    static CommandDecision delete(MetadataImage image, List<Long> queueIds) {
        List<MetadataRecord> records = queueIds.stream()
                .filter(id -> image.queues().get(id) != null)
                .map(MetadataRecords::queueDeleted)
                .toList();
        return new CommandDecision(records, new CommandResult.QueuesChanged(records.size()));
    }

    /** @param added the number of new pairs of a queue and a partition */
    static void checkPartitions(MetadataImage image, long added, LiveBrokers live) throws FailureException {
        long maxPartitions = maxPartitions(image, live);
        if (added > 0 && partitions(image) + added > maxPartitions) {
            throw Limit.QUEUE_PARTITIONS
                    .failure(
                            ErrorReason.INVALID_REQUEST,
                            "all queues together may have " + maxPartitions + " partitions")
                    .toException();
        }
    }

    static long maxPartitions(MetadataImage image, LiveBrokers live) {
        return image.brokers().keySet().stream()
                .mapToLong(id -> maxPartitions(image, live.capacity(id)))
                .min()
                .orElse(MAX_PARTITIONS);
    }

    /** Assumes that the brokers have this capacity each, and lead equal shares. */
    private static long maxPartitions(MetadataImage image, BrokerCapacity capacity) {
        long perBroker = Math.max(1, capacity.maxPartitions() / PARTITIONS_PER_QUEUE_PARTITION);
        return Math.min(MAX_PARTITIONS, perBroker * Math.max(1, image.brokers().size()));
    }

    static List<LimitUsage> limits(MetadataImage image, BrokerCapacity capacity, Rejections rejections) {
        return List.of(
                rejections.usage(Limit.QUEUES, image.queues().all().size(), MAX_QUEUES),
                rejections.usage(Limit.QUEUE_PARTITIONS, partitions(image), maxPartitions(image, capacity)));
    }

    static long partitions(MetadataImage image) {
        return image.queues().all().stream()
                .mapToLong(queue -> image.topicOf(queue).partitions().size())
                .sum();
    }
}
