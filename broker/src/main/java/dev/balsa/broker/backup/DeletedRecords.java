package dev.balsa.broker.backup;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.proto.internal.v1.CommittedLogStart;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Evidence of the tiered records that are deleted for good.
 *
 * @param deletedTopics the ids of deleted topics that may still have objects
 * @param logStarts the positive log start offsets, by Raft group id
 * @param unlisted the keys of {@link UnlistedObjects}
 */
record DeletedRecords(
        MetadataImage image, SortedSet<UUID> deletedTopics, Map<Long, Long> logStarts, Set<String> unlisted) {
    /** Asks all replicas of tiered partitions. A broker that does not respond contributes no evidence. */
    static CompletableFuture<DeletedRecords> collect(
            MetadataImage image, GarbageCollector.LogStarts brokers, Set<String> unlisted) {
        List<PartitionImage> partitions = image.topics().values().stream()
                .filter(topic -> topic.isTiered() || image.tieredTopics().contains(topic.id()))
                .flatMap(topic -> topic.partitions().stream())
                .toList();
        Map<Integer, List<Long>> groupsByBroker = new TreeMap<>();
        for (PartitionImage partition : partitions) {
            for (ReplicaId replica : partition.replicas()) {
                groupsByBroker
                        .computeIfAbsent(replica.brokerId(), _ -> new ArrayList<>())
                        .add(partition.group().value());
            }
        }
        List<CompletableFuture<List<CommittedLogStart>>> calls = new ArrayList<>();
        groupsByBroker.forEach(
                (id, groups) -> calls.add(brokers.find(id, groups).exceptionally(_ -> List.of())));
        return Futures.all(calls).thenApply(responses -> {
            Map<Long, List<CommittedLogStart>> byGroup = responses.stream()
                    .flatMap(List::stream)
                    .collect(Collectors.groupingBy(CommittedLogStart::getGroupId));
            Map<Long, Long> logStarts = new HashMap<>();
            for (PartitionImage partition : partitions) {
                long group = partition.group().value();
                majorityLogStart(partition, byGroup.getOrDefault(group, List.of()))
                        .ifPresent(offset -> logStarts.put(group, offset));
            }
            return new DeletedRecords(image, deletedTopics(image), logStarts, unlisted);
        });
    }

    boolean isEmpty() {
        return deletedTopics.isEmpty() && logStarts.isEmpty() && unlisted.isEmpty();
    }

    boolean contains(ObjectKeys.SegmentKey segment) {
        TopicImage topic = image.topic(segment.topicId());
        if (topic == null) {
            return deletedTopics.contains(segment.topicId());
        }
        return segment.partition() < topic.partitions().size()
                && segment.nextOffset()
                        <= logStarts.getOrDefault(
                                topic.partitions()
                                        .get(segment.partition())
                                        .group()
                                        .value(),
                                0L);
    }

    /** A restore copies objects before it creates their topic. */
    private static SortedSet<UUID> deletedTopics(MetadataImage image) {
        boolean isRestoring =
                image.backups().running().filter(StoredBackupJob::hasRestore).isPresent();
        return image.tieredTopics().stream()
                .filter(id -> !isRestoring && image.topic(id) == null)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** A replica in a term before a forced recovery may hold the discarded history. */
    private static Optional<Long> majorityLogStart(PartitionImage partition, List<CommittedLogStart> replicas) {
        int minTerm = partition.truncations().stream()
                .mapToInt(LogTruncation::term)
                .max()
                .orElse(0);
        return replicas.stream()
                .filter(replica -> replica.getTerm() >= minTerm && replica.getOffset() > 0)
                .map(CommittedLogStart::getOffset)
                .sorted(Comparator.reverseOrder())
                .skip(partition.replicas().size() / 2)
                .findFirst();
    }
}
