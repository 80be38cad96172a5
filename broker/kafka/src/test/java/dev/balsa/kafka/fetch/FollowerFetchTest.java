package dev.balsa.kafka.fetch;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.kafka.KafkaTestCluster;
import dev.balsa.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 is the preferred leader, and the consumer is in the rack of broker 3. */
@Tag("full")
class FollowerFetchTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final int FIRST_VERSION_WITH_RACK = 11;

    private final List<String> values = new ArrayList<>();

    @Test
    void consumerReadsFromItsRackUntilThatFollowerStops(@TempDir Path directory) throws Exception {
        try (var cluster = new KafkaTestCluster(
                        directory, 3, Map.of("broker.rack", "rack-{id}", "leader.rebalance.delay.ms", "1000"));
                var admin = cluster.admin(Map.of());
                var producer = cluster.producer(Map.of("transactional.id", "writer"));
                var consumer = cluster.consumer(Map.of(
                        "client.rack",
                        "rack-3",
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "none",
                        "metadata.max.age.ms",
                        "2000"))) {
            admin.createTopics(List.of(new NewTopic(PARTITION.topic(), Map.of(0, List.of(1, 2, 3)))))
                    .all()
                    .get();
            producer.initTransactions();
            eventually(() -> {
                assertEquals(3, fetch(cluster, 1, "rack-3", 0).preferredReadReplica());
                assertEquals(-1, fetch(cluster, 1, "rack-1", 0).preferredReadReplica());
                assertEquals(Errors.NONE.code(), fetch(cluster, 3, "rack-3", 0).errorCode());
                assertEquals(
                        Errors.NOT_LEADER_OR_FOLLOWER.code(),
                        fetch(cluster, 3, "", 0).errorCode());
                assertEquals(
                        Errors.NOT_LEADER_OR_FOLLOWER.code(),
                        fetch(cluster, 3, "rack-3", 9).errorCode());
                assertEquals(
                        Errors.OFFSET_OUT_OF_RANGE.code(),
                        fetch(cluster, 1, "rack-3", 9).errorCode());
            });
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            awaitValues(consumer, 3);

            producer.beginTransaction();
            producer.send(new ProducerRecord<>(PARTITION.topic(), "aborted")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(PARTITION.topic(), "a")).get();
            producer.commitTransaction();
            awaitValues(consumer, 3, "a");

            cluster.stop(3);
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(PARTITION.topic(), "b")).get();
            producer.commitTransaction();
            awaitValues(consumer, -1, "a", "b");
        }
    }

    private void awaitValues(KafkaConsumer<String, String> consumer, int readReplica, String... expected) {
        eventually(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            assertEquals(List.of(expected), values);
            assertEquals(
                    List.of(readReplica),
                    consumer.metrics().values().stream()
                            .filter(metric -> metric.metricName().name().equals("preferred-read-replica"))
                            .map(metric -> ((Number) metric.metricValue()).intValue())
                            .toList());
        });
    }

    private static FetchResponseData.PartitionData fetch(KafkaTestCluster cluster, int broker, String rack, long offset)
            throws IOException {
        var topic = new FetchRequestData.FetchTopic()
                .setTopic(PARTITION.topic())
                .setPartitions(List.of(new FetchRequestData.FetchPartition().setFetchOffset(offset)));
        try (var client = new RawClient(cluster.kafkaPort(broker))) {
            return client.call(
                            new FetchRequestData().setRackId(rack).setTopics(List.of(topic)),
                            FIRST_VERSION_WITH_RACK,
                            FetchResponseData.class)
                    .responses()
                    .getFirst()
                    .partitions()
                    .getFirst();
        }
    }
}
