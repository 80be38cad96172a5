package dev.balsa.broker.queue;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.broker.queue.leader.QueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Reads the queues of the partitions that this broker leads, without waking their Raft groups. Thread-safe. */
public record QueueSampler(MetadataSource metadata, Replicas replicas) {
    public record Sample(QueueImage queue, PartitionId partition, QueueStats stats) {}

    /** Visits only topics that have queues. Completes on any thread. */
    public CompletableFuture<List<Sample>> sample() {
        MetadataImage image = metadata.image();
        List<CompletableFuture<List<Sample>>> parts = image.queues().all().stream()
                .map(QueueImage::topicId)
                .distinct()
                .flatMap(id -> Stream.ofNullable(image.topic(id)))
                .filter(topic -> !image.backups().isRestoring(topic.name()))
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> Stream.ofNullable(replicas.find(partition.group())))
                .filter(replica -> replica.view().leads())
                .map(replica ->
                        PartitionQueues.of(replica).stats().thenApply(all -> samples(image, replica.partition(), all)))
                .toList();
        return Futures.allDone(parts)
                .thenApply(_ -> parts.stream()
                        .flatMap(part -> part.resultNow().stream())
                        .toList());
    }

    private static List<Sample> samples(MetadataImage image, PartitionId partition, List<QueueStats> all) {
        List<Sample> samples = new ArrayList<>();
        for (QueueStats stats : all) {
            QueueImage queue = image.queues().get(stats.queueId());
            if (queue != null) {
                samples.add(new Sample(queue, partition, stats));
            }
        }
        return samples;
    }
}
