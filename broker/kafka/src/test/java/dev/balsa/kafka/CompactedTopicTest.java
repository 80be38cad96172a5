package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compacted topics on three brokers, as Kafka's client, Balsa's client and plain gRPC see them. */
@Tag("full")
class CompactedTopicTest {
    @TempDir
    static Path directory;

    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;

    @BeforeAll
    static void start() throws Exception {
        cluster = new KafkaTestCluster(directory, 3, Map.of("log.retention.check.interval.ms", "200"));
        admin = cluster.admin(Map.of());
        balsa = new BalsaAdmin(Map.of("bootstrap.servers", cluster.grpcBootstrap()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        balsa.close();
        cluster.close();
    }

    @Test
    void anIdlePartitionIsCompactedAndReadersPassItsGaps() throws Exception {
        TopicPartition partition = create("idle", "compact", 0);
        write(partition, "a=1", "b=1", "a=2", "c=1", "d=1", "b=", "e=1", "e=");
        write(partition, "d=");

        awaitContent(partition, 9, "2:a=2", "3:c=1", "8:d=");
        assertEquals(List.of("2:a=2", "3:c=1", "8:d=null"), readWithBalsa(partition, 9));
        assertEquals(List.of(2L, 3L, 8L), offsets(fetch(partition, 1)));
        assertEquals(List.of(8L), offsets(fetch(partition, 4)));

        write(partition, "f=1");
        awaitContent(partition, 10, "2:a=2", "3:c=1", "9:f=1");
        assertEquals(0, offset(partition, OffsetSpec.earliest()));
        assertEquals(2, offset(partition, OffsetSpec.forTimestamp(1)));
    }

    @Test
    void abortedRecordsAreRemovedAndAnOpenTransactionIsNotTouched() throws Exception {
        TopicPartition partition = create("transactions", "compact", 0);
        write(partition, "a=1", "a=2");
        try (var producer = cluster.producer(Map.of("transactional.id", "compacted"))) {
            producer.initTransactions();
            producer.beginTransaction();
            send(producer, partition, "a=aborted");
            producer.abortTransaction();
            awaitContent(partition, 3, "1:a=2", "2:a=aborted");

            producer.beginTransaction();
            send(producer, partition, "a=3", "a=4");
            // Another partition shows that the cleaner has run.
            TopicPartition witness = create("witness", "compact", 0);
            write(witness, "a=1", "a=2");
            awaitContent(witness, 2, "1:a=2");
            assertEquals(List.of("1:a=2", "2:a=aborted", "3:a=3", "4:a=4"), read(partition, 5));
            producer.commitTransaction();
        }
        awaitContent(partition, 5, "4:a=4");
    }

    @Test
    void aReplicaThatMissedATombstoneDoesNotBringTheKeyBack() throws Exception {
        TopicPartition partition = create("away", "compact", 0);
        write(partition, "deleted=1", "kept=1", "kept=2");
        awaitContent(partition, 3, "0:deleted=1", "2:kept=2");
        eventually(() -> assertEquals(1, files(partition, 3, ".compacted").size()));
        cluster.stop(3);
        write(partition, "deleted=", "new=1");
        awaitContent(partition, 5, "2:kept=2", "4:new=1");
        for (int broker : List.of(1, 2)) {
            eventually(
                    () -> assertEquals(List.of("00000000000000000005.log"), names(files(partition, broker, ".log"))));
        }

        cluster.start(3);
        lead(partition, 3);
        assertEquals(List.of("2:kept=2", "4:new=1"), read(partition, 5));
        assertEquals(0, offset(partition, OffsetSpec.earliest()));
    }

    @Test
    void aCorruptFileAndALostManifestAreRepairedFromPeers() throws Exception {
        TopicPartition corrupt = create("corrupt", "compact", 0);
        TopicPartition lost = create("lost", "compact", 0);
        for (TopicPartition partition : List.of(corrupt, lost)) {
            write(partition, "a=1", "a=2", "b=1");
        }
        for (TopicPartition partition : List.of(corrupt, lost)) {
            eventually(() -> assertEquals(List.of("00000000000000000003.log"), names(files(partition, 2, ".log"))));
        }
        cluster.stop(2);
        Path file = files(corrupt, 2, ".compacted").getFirst();
        byte[] bytes = Files.readAllBytes(file);
        bytes[130] ^= 1;
        Files.write(file, bytes);
        Files.delete(replica(lost, 2).resolve("compacted"));

        cluster.start(2);
        // No read is needed to find the corruption.
        eventually(() -> assertFalse(Files.exists(file)));
        for (TopicPartition partition : List.of(corrupt, lost)) {
            lead(partition, 2);
            assertEquals(List.of("1:a=2", "2:b=1"), read(partition, 3));
        }
        eventually(() -> assertTrue(balsa.describeCluster().isHealthy()));
    }

    @Test
    void aFailureShowsInHealthAndSparesOtherPartitions() throws Exception {
        TopicPartition blocked = create("blocked", "compact", 0);
        // The manifest cannot be written while a directory has the name of its temporary file.
        Path obstacle = Files.createDirectories(replica(blocked, 1).resolve("compacted.next/obstacle"));
        write(blocked, "a=1", "a=2");
        eventually(() -> assertTrue(balsa.describeCluster().problems().stream()
                .anyMatch(problem -> problem.kind().equals("COMPACTION_FAILED")
                        && problem.message().contains("blocked-0"))));
        TopicPartition other = create("other", "compact", 0);
        write(other, "a=1", "a=2");
        eventually(() -> assertTrue(Files.exists(replica(other, 1).resolve("compacted"))));

        Files.delete(obstacle);
        eventually(() -> assertTrue(balsa.describeCluster().isHealthy()));
        lead(blocked, 1);
        assertEquals(List.of("1:a=2"), read(blocked, 2));
    }

    @Test
    void retentionDeletesCompactedFiles() throws Exception {
        TopicPartition partition = create("both", "delete, compact,delete", 3_600_000);
        write(partition, "a=1", "a=2", "b=1", "b=");
        awaitContent(partition, 4, "1:a=2", "3:b=");
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2)))
                .all()
                .get();
        assertEquals(List.of("3:b="), read(partition, 4));

        balsa.alterTopic("both", Map.of("retention.ms", "1"), List.of());
        eventually(() -> assertEquals(4, offset(partition, OffsetSpec.earliest())));
        eventually(() -> assertEquals(List.of(), files(partition, 1, ".compacted")));
    }

    @Test
    void rejectsWhatACompactedTopicCannotDo() throws Exception {
        TopicPartition partition = create("strict", "compact", 0);
        try (var producer = cluster.producer(Map.of())) {
            Throwable cause = assertThrows(
                            ExecutionException.class,
                            () -> producer.send(new ProducerRecord<>("strict", "no key"))
                                    .get())
                    .getCause();
            assertInstanceOf(InvalidRecordException.class, cause);
            assertTrue(cause.getMessage().contains("has no key"), cause::getMessage);
        }
        var deletion = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(0)));
        assertInstanceOf(
                PolicyViolationException.class,
                assertThrows(ExecutionException.class, () -> deletion.all().get())
                        .getCause());
        for (Map<String, String> invalid : List.of(
                Map.of("cleanup.policy", "compact,"),
                Map.of("min.cleanable.dirty.ratio", "1.5"),
                Map.of("min.compaction.lag.ms", "2", "max.compaction.lag.ms", "1"))) {
            var creation = admin.createTopics(List.of(new NewTopic("invalid", 1, (short) 3).configs(invalid)));
            assertInstanceOf(
                    InvalidConfigurationException.class,
                    assertThrows(ExecutionException.class, () -> creation.all().get())
                            .getCause());
        }
    }

    private static TopicPartition create(String topic, String policy, long deleteRetentionMs) throws Exception {
        cluster.awaitReady();
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 3)
                        .configs(Map.of(
                                "cleanup.policy",
                                policy,
                                "max.compaction.lag.ms",
                                "100",
                                "delete.retention.ms",
                                Long.toString(deleteRetentionMs)))))
                .all()
                .get();
        return new TopicPartition(topic, 0);
    }

    /** Writes one compressed batch. */
    private static void write(TopicPartition partition, String... records) throws Exception {
        try (var producer = cluster.producer(Map.of("linger.ms", 60_000, "compression.type", "zstd"))) {
            send(producer, partition, records);
        }
    }

    /** @param records {@code key=value}, or {@code key=} for a tombstone */
    private static void send(KafkaProducer<String, String> producer, TopicPartition partition, String... records)
            throws Exception {
        List<Future<?>> sent = new ArrayList<>();
        for (String record : records) {
            String[] parts = record.split("=", -1);
            sent.add(producer.send(
                    new ProducerRecord<>(partition.topic(), 0, parts[0], parts[1].isEmpty() ? null : parts[1])));
        }
        producer.flush();
        for (Future<?> result : sent) {
            result.get();
        }
    }

    private static void awaitContent(TopicPartition partition, long endOffset, String... expected) {
        eventually(() -> assertEquals(List.of(expected), read(partition, endOffset)));
    }

    private static List<String> read(TopicPartition partition, long endOffset) {
        return cluster.read(partition, endOffset, Map.of("fetch.max.wait.ms", 50)).stream()
                .map(record -> record.offset() + ":" + record.key() + "=" + Objects.toString(record.value(), ""))
                .toList();
    }

    private static List<String> readWithBalsa(TopicPartition partition, long endOffset) {
        var target = new dev.balsa.client.TopicPartition(partition.topic(), 0);
        var text = new dev.balsa.client.serialization.StringDeserializer();
        List<String> records = new ArrayList<>();
        try (var consumer = new BalsaConsumer<>(Map.of("bootstrap.servers", cluster.grpcBootstrap()), text, text)) {
            consumer.assign(List.of(target));
            consumer.seekToBeginning(List.of(target));
            eventually(() -> {
                consumer.poll(Duration.ofMillis(200))
                        .forEach(record -> records.add(record.offset() + ":" + record.key() + "=" + record.value()));
                assertEquals(endOffset, consumer.position(target));
            });
        }
        return records;
    }

    private static FetchedData fetch(TopicPartition partition, long offset) {
        ManagedChannel channel =
                GrpcChannels.builder(cluster.grpcBootstrap().split(",", -1)[0]).build();
        try {
            FetchPartition.Builder wanted = FetchPartition.newBuilder().setOffset(offset);
            wanted.getTargetBuilder().setTopic(partition.topic());
            return FetchServiceGrpc.newBlockingStub(channel)
                    .fetch(FetchRequest.newBuilder().addPartitions(wanted).build())
                    .getPartitions(0)
                    .getData();
        } finally {
            channel.shutdownNow();
        }
    }

    private static List<Long> offsets(FetchedData data) {
        return data.getRecords().getRecordsList().stream()
                .map(record -> record.getOffset())
                .toList();
    }

    private static long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
    }

    private static void lead(TopicPartition partition, int broker) {
        Awaitility.await()
                .atMost(KafkaTestCluster.TIMEOUT)
                .ignoreException(BalsaException.class)
                .until(() -> {
                    balsa.transferLeadership(
                            new dev.balsa.client.TopicPartition(partition.topic(), 0), OptionalInt.of(broker));
                    return balsa.describeTopic(partition.topic())
                                    .partitions()
                                    .getFirst()
                                    .leader()
                            == broker;
                });
    }

    private static Path replica(TopicPartition partition, int broker) {
        return directory.resolve("broker-" + broker).resolve("topics").resolve(partition.toString());
    }

    private static List<Path> files(TopicPartition partition, int broker, String suffix) throws IOException {
        if (!Files.exists(replica(partition, broker))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(replica(partition, broker))) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    private static List<String> names(List<Path> files) {
        return files.stream().map(file -> String.valueOf(file.getFileName())).toList();
    }
}
