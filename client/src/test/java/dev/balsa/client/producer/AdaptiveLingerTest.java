package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that one lagging partition does not shrink the batches of the others. */
@Tag("full") // Batch sizes depend on how fast the records are sent.
class AdaptiveLingerTest {
    private static final int PARTITIONS = 20;
    private static final int RECORDS = 20_000;

    @Test
    void batchesGrowWhileAnotherPartitionFillsTheMemory() throws Exception {
        Map<String, Object> options = Map.of(
                ProducerConfig.BUFFER_MEMORY_CONFIG, 200_000,
                ProducerConfig.BATCH_SIZE_CONFIG, 4_000,
                ProducerConfig.LINGER_MS_CONFIG, 1,
                ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 100,
                ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, 100);
        AtomicInteger rejections = new AtomicInteger();
        try (FakeCluster cluster = ProducerFixture.cluster(1, PARTITIONS);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            // Partition 0 rejects every other attempt, which costs 100 ms of backoff.
            cluster.plan(
                    (broker, partition, batch) -> partition.partition() == 0 && rejections.incrementAndGet() % 2 == 1
                            ? new WriteFault.Reject(Reason.REASON_THROTTLED)
                            : WriteFault.none());
            List<Future<RecordMetadata>> sent = new ArrayList<>();
            for (int i = 0; i < RECORDS; i++) {
                sent.add(producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, "x".repeat(100))));
            }
            for (Future<RecordMetadata> record : sent) {
                ProducerFixture.get(record);
            }
            int batches = 0;
            for (int partition = 1; partition < PARTITIONS; partition++) {
                TopicPartition other = new TopicPartition(TOPIC, partition);
                assertEquals(RECORDS / PARTITIONS, cluster.values(other).size());
                batches += cluster.batches(other);
            }
            int records = RECORDS / PARTITIONS * (PARTITIONS - 1);
            // A full batch holds 35 records; without adaptive linger the average was 24.
            assertTrue(records > 30 * batches, records + " records in " + batches + " batches");
        }
    }
}
