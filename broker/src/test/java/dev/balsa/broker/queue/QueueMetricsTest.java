package dev.balsa.broker.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.Samples;
import dev.balsa.broker.queue.leader.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class QueueMetricsTest {
    private static final UUID TOPIC = new UUID(1, 1);

    private MetadataImage image = new ImageBuilder(MetadataImage.EMPTY)
            .apply(MetadataRecords.topicCreated("t", TOPIC, 1, new TreeMap<>()))
            .image();
    private List<QueueSampler.Sample> led = List.of();
    private final QueueMetrics metrics =
            new QueueMetrics(() -> image, () -> CompletableFuture.completedFuture(led), /* maxQueues= */ 1);

    @Test
    void countersIgnoreWhatOtherLeadersDid() {
        QueueImage queue = create(1, /* isRedrive= */ false);
        poll(sample(queue, /* epoch= */ 1, 3));
        poll(sample(queue, /* epoch= */ 1, 5));
        poll(sample(queue, /* epoch= */ 3, 100));
        poll(sample(queue, /* epoch= */ 3, 101));
        poll();
        assertEquals(Map.of("g1", 6.0), byGroup(Metric.QUEUE_RECORDS));
        assertEquals(Map.of(), byGroup(Metric.QUEUE_BACKLOG_RECORDS));
    }

    @Test
    void queuesBeyondTheLimitShareASeriesAndDeletedOnesLeave() {
        poll(IntStream.rangeClosed(1, 100)
                .mapToObj(id -> sample(create(id, /* isRedrive= */ false), 1, 1_000))
                .toArray(QueueSampler.Sample[]::new));
        assertEquals(Map.of("g1", 1_000.0, Metric.OTHER, 99_000.0), byGroup(Metric.QUEUE_BACKLOG_RECORDS));
        assertEquals(Map.of("g1", 1.0, Metric.OTHER, 1.0), byGroup(Metric.QUEUE_OLDEST_AGE_SECONDS));
        image = new ImageBuilder(image).apply(MetadataRecords.queueDeleted(1)).image();
        poll();
        assertEquals(Set.of(Metric.OTHER), byGroup(Metric.QUEUE_RECORDS).keySet());
    }

    @Test
    void theQueueOfARedriveCannotRaiseAlerts() {
        poll(sample(create(1, /* isRedrive= */ true), 1, 1_000));
        assertEquals(Map.of(), byGroup(Metric.QUEUE_OLDEST_AGE_SECONDS));
        assertEquals(Map.of(), byGroup(Metric.QUEUE_RECORDS));
    }

    private QueueImage create(long id, boolean isRedrive) {
        var queue = new QueueImage(id, "g" + id, TOPIC, List.of(), isRedrive);
        image = new ImageBuilder(image)
                .apply(MetadataRecords.queueCreated(queue))
                .image();
        return queue;
    }

    private static QueueSampler.Sample sample(QueueImage queue, int epoch, long value) {
        return new QueueSampler.Sample(
                queue,
                new PartitionId("t", 0),
                new QueueStats(
                        queue.id(),
                        0,
                        0,
                        epoch,
                        /* backlog= */ value,
                        0,
                        0,
                        0,
                        0,
                        /* oldestAgeMs= */ value,
                        /* accepted= */ value,
                        0,
                        0,
                        0,
                        0,
                        0,
                        Optional.empty()));
    }

    private void poll(QueueSampler.Sample... samples) {
        led = List.of(samples);
        metrics.poll(Runnable::run);
    }

    private Map<String, Double> byGroup(Metric metric) {
        var samples = new Samples();
        metrics.collect(samples);
        return samples.get(metric).stream()
                .collect(Collectors.toMap(sample -> sample.labels().get("group"), Samples.Sample::value, Double::sum));
    }
}
