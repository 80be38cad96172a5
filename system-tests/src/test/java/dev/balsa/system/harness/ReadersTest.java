package dev.balsa.system.harness;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.consumer.ConsumerRecords;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Brokers and consumers reuse buffers, so this checks that no consumer receives data from another's fetch. */
@Tag("full")
class ReadersTest {
    private static final Path HOME = Path.of("target/clusters/readers").toAbsolutePath();
    private static final int PARTITIONS = 4;
    private static final int RECORDS = 10_000;
    private static final int READERS = 4;

    @Test
    void everyReaderGetsWhatWasWritten() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.in(HOME, 1, List.of())) {
            cluster.up();
            try (BalsaAdmin admin = new BalsaAdmin(cluster.clientOptions())) {
                admin.createTopic(new NewTopic("read", PARTITIONS, 1));
            }
            write(cluster);
            readConcurrently(cluster);
        }
    }

    private static void readConcurrently(ProcessCluster cluster) throws Exception {
        try (ExecutorService readers = Executors.newFixedThreadPool(READERS)) {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                all.add(readers.submit(() -> read(cluster)));
            }
            for (Future<?> each : all) {
                each.get();
            }
        }
    }

    private static void write(ProcessCluster cluster) {
        try (BalsaProducer<byte[], byte[]> producer = new BalsaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            for (int i = 0; i < PARTITIONS * RECORDS; i++) {
                int partition = i % PARTITIONS;
                var unused =
                        producer.send(new ProducerRecord<>("read", partition, null, value(partition, i / PARTITIONS)));
            }
            producer.flush();
        }
    }

    private static void read(ProcessCluster cluster) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            partitions.add(new TopicPartition("read", partition));
        }
        try (BalsaConsumer<byte[], byte[]> consumer = new BalsaConsumer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            for (int left = PARTITIONS * RECORDS; left > 0; ) {
                ConsumerRecords<byte[], byte[]> polled = consumer.poll(Duration.ofSeconds(20));
                assertFalse(polled.isEmpty(), left + " records were not received");
                for (ConsumerRecord<byte[], byte[]> record : polled) {
                    assertArrayEquals(value(record.partition(), record.offset()), record.value());
                    left--;
                }
            }
        }
    }

    private static byte[] value(int partition, long offset) {
        byte[] value = new byte[1_000];
        Arrays.fill(value, (byte) (offset + partition));
        ByteBuffer.wrap(value).putInt(partition).putLong(offset);
        return value;
    }
}
