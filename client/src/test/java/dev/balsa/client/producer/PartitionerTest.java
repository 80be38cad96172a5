package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.Cluster;
import dev.balsa.client.Node;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.fake.TestClock;
import dev.balsa.client.fake.WriteFault;
import dev.balsa.common.record.Murmur2;
import dev.balsa.proto.v1.Reason;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionerTest {
    @ParameterizedTest
    @CsvSource({
        "21, -973932308",
        "foobar, -790332482",
        "a-little-bit-long-string, -985981536",
        "a-little-bit-longer-string, -1486304829",
        "abc, 479470107"
    })
    void matchesReferenceHashes(String key, int hash) {
        assertEquals(hash, Murmur2.hash(key.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void keyPartitioningMatchesKafka() {
        Random random = new Random(5);
        for (int i = 0; i < 5_000; i++) {
            byte[] key = new byte[random.nextInt(40)];
            random.nextBytes(key);
            int partitions = 1 + random.nextInt(200);
            assertEquals(Utils.murmur2(key), Murmur2.hash(key));
            assertEquals(Utils.toPositive(Utils.murmur2(key)) % partitions, Murmur2.partition(key, partitions));
        }
    }

    @Test
    void recordsWithoutKeyStayUntilABatchIsFull() {
        StickyPartitioner sticky = new StickyPartitioner(1_000, topic -> partition -> 0, new Random(1));
        Set<Integer> seen = new HashSet<>();
        for (int round = 0; round < 200; round++) {
            int first = sticky.choose("t", 100, 6);
            for (int i = 1; i < 10; i++) {
                assertEquals(first, sticky.choose("t", 100, 6));
            }
            seen.add(first);
        }
        assertEquals(6, seen.size());
    }

    @Test
    void longQueuesAndMissingLeadersAreAvoided() {
        long[] queued = {0, 9_000, -1, 0};
        int[] chosen = new int[4];
        StickyPartitioner sticky = new StickyPartitioner(1_000, topic -> partition -> queued[partition], new Random(1));
        for (int i = 0; i < 10_000; i++) {
            chosen[sticky.choose("t", 1_000, 4)]++;
        }
        assertEquals(0, chosen[2]);
        assertTrue(chosen[1] < 1_000, "the slow one got " + chosen[1]);
        assertTrue(chosen[0] > 4_000 && chosen[3] > 4_000);
    }

    @Test
    void usesAllPartitionsIfNoneHasLeader() {
        Set<Integer> seen = new HashSet<>();
        StickyPartitioner sticky = new StickyPartitioner(1, topic -> partition -> -1, new Random(1));
        for (int i = 0; i < 200; i++) {
            seen.add(sticky.choose("t", 1, 3));
        }
        assertEquals(Set.of(0, 1, 2), seen);
    }

    @Test
    void roundRobinIgnoresKeys() {
        Cluster cluster = topic -> Collections.nCopies(3, new PartitionInfo(topic, 0, null, new Node[0], new Node[0]));
        RoundRobinPartitioner roundRobin = new RoundRobinPartitioner();
        for (int i = 0; i < 10; i++) {
            assertEquals(i % 3, roundRobin.partition("t", "k", new byte[] {1}, null, null, cluster));
        }
    }

    @Test
    void nonAdaptiveChoiceIsUniform() throws Exception {
        int[] sent = spread(Map.of(
                ProducerConfig.PARTITIONER_ADAPTIVE_PARTITIONING_ENABLE_CONFIG,
                false,
                ProducerConfig.BATCH_SIZE_CONFIG,
                60,
                ProducerConfig.LINGER_MS_CONFIG,
                60_000,
                ProducerConfig.BUFFER_MEMORY_CONFIG,
                1 << 20));
        assertTrue(sent[0] > 100 && sent[1] > 100, sent[0] + " and " + sent[1]);
    }

    /** Partition 0 never responds, so its queue ages and keyless records go to the other partition. */
    @Test
    void partitionsThatAreNotAvailableAreAvoided() throws Exception {
        TestClock clock = new TestClock();
        try (FakeCluster cluster = ProducerFixture.cluster(2, 2);
                BalsaProducer<String, String> producer = ProducerFixture.producer(
                        cluster,
                        Map.of(
                                ProducerConfig.PARTITIONER_AVAILABILITY_TIMEOUT_MS_CONFIG, ProducerFixture.SKIPPED_MS,
                                ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1,
                                ProducerConfig.BATCH_SIZE_CONFIG, 1),
                        clock)) {
            cluster.plan((broker, partition, batch) ->
                    partition.partition() == 0 ? new WriteFault.DropRequest() : WriteFault.none());
            // The first record stays in flight forever and blocks the second.
            var _stuck = producer.send(new ProducerRecord<>(ProducerFixture.TOPIC, 0, null, "stuck"));
            var _waiting = producer.send(new ProducerRecord<>(ProducerFixture.TOPIC, 0, null, "waiting"));
            clock.skip(ProducerFixture.SKIPPED_MS);
            List<Integer> used = new ArrayList<>();
            Awaitility.await().until(() -> {
                used.clear();
                for (int i = 0; i < 50; i++) {
                    var sent = producer.send(new ProducerRecord<>(ProducerFixture.TOPIC, "any"));
                    used.add(((DeliveryFuture) sent).partition());
                }
                return !used.contains(0);
            });
            assertEquals(50, used.size());
            producer.close(Duration.ZERO);
        }
    }

    /** The partition becomes available again when its stuck records reach the delivery timeout. */
    @Test
    void partitionsAreUsedAgainOnceTheirOldRecordsHaveExpired() throws Exception {
        TestClock clock = new TestClock();
        try (FakeCluster cluster = ProducerFixture.cluster(2, 2);
                BalsaProducer<String, String> producer = ProducerFixture.producer(
                        cluster,
                        Map.of(
                                ProducerConfig.PARTITIONER_AVAILABILITY_TIMEOUT_MS_CONFIG,
                                ProducerFixture.SKIPPED_MS / 2,
                                ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                                1,
                                ProducerConfig.BATCH_SIZE_CONFIG,
                                1,
                                ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
                                ProducerFixture.SKIPPED_MS,
                                ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG,
                                ProducerFixture.SKIPPED_MS),
                        clock)) {
            cluster.plan((broker, partition, batch) ->
                    partition.partition() == 0 ? new WriteFault.Reject(Reason.REASON_THROTTLED) : WriteFault.none());
            var rejected = producer.send(new ProducerRecord<>(ProducerFixture.TOPIC, 0, null, "rejected"));
            Awaitility.await().until(() -> cluster.produceRequests() > 0);
            clock.skip(ProducerFixture.SKIPPED_MS);
            Awaitility.await().until(rejected::isDone);
            Awaitility.await().until(() -> {
                var sent = producer.send(new ProducerRecord<>(ProducerFixture.TOPIC, "any"));
                return ((DeliveryFuture) sent).partition() == 0;
            });
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void handlesTopicRecreatedWithFewerPartitions() {
        StickyPartitioner sticky = new StickyPartitioner(1_000, topic -> partition -> 0, new Random(1));
        for (int round = 0; round < 20; round++) {
            int chosen = sticky.choose("t", 999, 6);
            int later = sticky.choose("t", 1, 2);
            assertTrue(later < 2, chosen + ", then " + later);
            sticky.choose("t", 1_000, 2);
        }
    }

    private static int[] spread(Map<String, ?> options) throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(2, 2);
                BalsaProducer<String, String> producer = ProducerFixture.producer(cluster, options)) {
            int[] sent = new int[2];
            for (int i = 0; i < 1_000; i++) {
                var future = producer.send(new ProducerRecord<>(ProducerFixture.TOPIC, "any"));
                sent[((DeliveryFuture) future).partition()]++;
            }
            return sent;
        }
    }
}
