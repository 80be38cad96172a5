package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BackupJob;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.ReplicationDescription;
import dev.balsa.client.admin.TopicListing;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import dev.balsa.system.S3Server;
import dev.balsa.system.memory.ContainedBroker.Port;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.Uuid;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every feature of one broker in a control group of 256 MiB, overloads it and kills it. The kernel must kill no
 * process, and no acknowledged record may be lost.
 */
@Tag("full")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class SmallModeTest {
    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;
    private static final String FLOOD = "flood";
    private static final int FLOOD_PARTITIONS = 8;

    @TempDir
    Path home;

    private final long startNanos = System.nanoTime();
    private final AtomicLong peakBytes = new AtomicLong();
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    private final EventLoops loops = EventLoops.withThreads(1);
    private final List<RawConnection> connections = new ArrayList<>();
    private MemoryGroup group;
    private S3Server s3;
    private ContainedBroker broker;

    @BeforeEach
    void prepare() throws IOException {
        group = new MemoryGroup(256L * MIB);
        s3 = S3Server.start(home.resolve("s3"));
        broker = new ContainedBroker(home, group, s3);
        sample();
    }

    private void sample() throws IOException {
        peakBytes.accumulateAndGet(group.unreclaimableBytes(), Math::max);
        Callable<?> next = () -> {
            sample();
            return true;
        };
        var _ = sampler.schedule(next, 50, TimeUnit.MILLISECONDS);
    }

    @AfterEach
    void stop() throws IOException {
        sampler.shutdownNow();
        loops.close();
        try (var _ = group;
                var _ = s3;
                var running = broker) {
            // The cause of any other failure.
            if (running != null) {
                running.assertRunning();
            }
        }
    }

    @Test
    void everyFeatureWorksUnderLoadAndOverload() throws Exception {
        broker.start();
        report("started");
        Files.writeString(home.resolve("password"), ContainedBroker.PASSWORD);
        broker.command("user", "set", "alice", "--new-password-file", "password")
                .expectSuccess();
        report("a command has run");
        try (var admin = new BalsaAdmin(broker.grpcOptions(Map.of()));
                var load = new FeatureLoad(broker, admin)) {
            admin.createTopic(new NewTopic(FLOOD, FLOOD_PARTITIONS, 1, Map.of("max.message.bytes", "67108864")));
            load.awaitProgress(3);
            awaitTieringAndCompaction(admin);
            Set<String> backedUp = load.acknowledged(FeatureLoad.TIERED);
            BackupJob backup = admin.backups().create();
            report("every feature is running, " + load);

            assertLargeBatchesAreRejected();
            report("large batches were rejected");
            floodWithConnections();
            assertTrue(broker.passesHealthCheck());
            report("connections have flooded it, " + load);

            // They leave no connection for other clients.
            connections.forEach(RawConnection::close);
            load.awaitProgress(2);
            verifyAndRestore(admin, awaitJob(admin, backup));
            load.assertHolds("restored", backedUp);
            report("the backup was restored");

            createPartitionsUntilRejected(admin);
            Set<String> flooded = killDuringFloodOfKafkaProducers();
            load.awaitProgress(2);
            report("restarted, " + load);
            load.finish();
            load.assertHolds(FLOOD, flooded);
            report("all records were read");
            admin.listTopics().stream()
                    .map(TopicListing::name)
                    .filter(name -> name.startsWith("wide-"))
                    .forEach(admin::deleteTopic);
        }
        // With the classes of every feature loaded, there may be no room for a second JVM.
        CommandResult listed = broker.command("topic", "list");
        assertTrue(
                listed.output().contains(listed.exitCode() == 0 ? FLOOD : "run it outside the container"),
                listed::toString);
        report("a command has exited with " + listed.exitCode());
        sendLargestRequests();
        assertTrue(broker.passesHealthCheck());
        report("the largest requests were sent");
    }

    private void awaitTieringAndCompaction(BalsaAdmin admin) {
        eventually("segments are only in the store")
                .until(() -> admin.describeReplication(FeatureLoad.TIERED).stream()
                        .map(ReplicationDescription::tiering)
                        .allMatch(tiering -> tiering != null && tiering.localStartOffset() > 0));
        var partition = new TopicPartition(FeatureLoad.COMPACTED, 0);
        try (var consumer = new BalsaConsumer<>(
                broker.grpcOptions(Map.of()), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(partition));
            eventually("the second record is compacted away").until(() -> {
                consumer.seek(partition, 1);
                var records = consumer.poll(Duration.ofSeconds(5)).iterator();
                return records.hasNext() && records.next().offset() > 1;
            });
        }
    }

    private void verifyAndRestore(BalsaAdmin admin, String backupId) {
        assertEquals(List.of(), admin.backups().verify(backupId, _ -> {}).problems());
        awaitJob(admin, admin.backups().restoreTopic(backupId, FeatureLoad.TIERED, "restored", 1));
    }

    private String awaitJob(BalsaAdmin admin, BackupJob started) {
        BackupJob ended = eventually(started.kind() + " ends")
                .until(
                        () -> admin.backups().status().jobs().getFirst(),
                        job -> job.jobId().equals(started.jobId()) && job.state() != BackupJob.State.RUNNING);
        assertEquals(BackupJob.State.COMPLETE, ended.state(), ended::toString);
        return ended.backupId();
    }

    /** The limit also applies after decompression. */
    private void assertLargeBatchesAreRejected() throws ExecutionException, InterruptedException {
        for (String codec : List.of("none", "zstd")) {
            try (var producer = new BalsaProducer<>(
                    broker.grpcOptions(Map.of("compression.type", codec, "max.request.size", 16 * MIB)),
                    new ByteArraySerializer(),
                    new ByteArraySerializer())) {
                producer.send(new ProducerRecord<>(FLOOD, 0, null, new byte[3 * MIB]))
                        .get();
                Future<?> sent = producer.send(new ProducerRecord<>(FLOOD, 0, null, new byte[6 * MIB]));
                String error = assertThrows(ExecutionException.class, sent::get).toString();
                assertTrue(error.contains("heap"), error);
            }
        }
    }

    private static void createPartitionsUntilRejected(BalsaAdmin admin) {
        List<String> created = new ArrayList<>();
        BalsaException error = assertThrows(BalsaException.class, () -> {
            for (int i = 0; i < 100; i++) {
                admin.createTopic(new NewTopic("wide-" + i, 40, 1));
                created.add("wide-" + i);
            }
        });
        System.out.println(error.getMessage());
        assertEquals("INVALID_PARTITIONS", error.reason(), error::toString);
        // A broker whose state has taken the heap admits few new connections.
        created.stream().limit(3).forEach(admin::deleteTopic);
    }

    /** 16 producers write 192 MiB as fast as they can. The kill comes in the middle of their writes. */
    private Set<String> killDuringFloodOfKafkaProducers() throws ExecutionException, InterruptedException, IOException {
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        try (var threads = Executors.newCachedThreadPool()) {
            var producers = IntStream.range(0, 16)
                    .mapToObj(id -> threads.submit(() -> flood(id, acknowledged)))
                    .toList();
            eventually("144 MiB are written").until(() -> acknowledged.size() > 288);
            report("Kafka producers have flooded it");
            broker.kill();
            broker.start();
            for (var producer : producers) {
                for (Future<?> record : producer.get()) {
                    record.get();
                }
            }
        }
        return acknowledged;
    }

    private List<Future<?>> flood(int id, Set<String> acknowledged) {
        byte[] value = new byte[512 * KIB];
        List<Future<?>> sent = new ArrayList<>();
        try (var producer = new KafkaProducer<>(
                broker.kafkaOptions(Map.of("buffer.memory", 4 * MIB)),
                new org.apache.kafka.common.serialization.StringSerializer(),
                new org.apache.kafka.common.serialization.ByteArraySerializer())) {
            for (int i = 0; i < 24; i++) {
                String key = id + "-" + i;
                var record =
                        new org.apache.kafka.clients.producer.ProducerRecord<>(FLOOD, i % FLOOD_PARTITIONS, key, value);
                sent.add(producer.send(record, (_, failure) -> {
                    if (failure == null) {
                        acknowledged.add(key);
                    }
                }));
            }
        }
        return sent;
    }

    /** 600 connections send large batches, stop in the middle of a message, or read no response. */
    private void floodWithConnections() {
        ByteBuf batch = Requests.write(FLOOD, 1, MIB - KIB);
        ByteBuf partial = Requests.partial(8 * MIB, 512 * KIB);
        ByteBuf fetch = Requests.fetch(FLOOD);
        List<RawConnection> producers = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            RawConnection connection = RawConnection.open(loops, broker.port(Port.GRPC), i % 40 != 0);
            connections.add(connection);
            switch (i % 40) {
                case 0 -> IntStream.range(0, 20).forEach(_ -> connection.call(Requests.FETCH, fetch));
                case 1 -> connection.call(Requests.PRODUCE_STREAM, partial);
                default -> {
                    connection.call(Requests.PRODUCE_STREAM, batch);
                    producers.add(connection);
                }
            }
        }
        Map<String, Long> outcomes = eventually("every producer has a response, or was disconnected")
                .until(
                        () -> producers.stream()
                                .collect(Collectors.groupingBy(SmallModeTest::outcome, Collectors.counting())),
                        counts -> !counts.containsKey("waiting"));
        System.out.println(outcomes);
        assertTrue(outcomes.containsKey("served"), outcomes::toString);
    }

    private static String outcome(RawConnection producer) {
        if (producer.receivedBytes() > 0) {
            return "served";
        } else if (producer.hasEndedCall()) {
            return "rejected";
        }
        return producer.isOpen() ? "waiting" : "disconnected";
    }

    private void sendLargestRequests() throws Exception {
        List<byte[]> frames = HeapBudgetsTest.kafkaFrames(broker.port(Port.KAFKA), Uuid.ONE_UUID);
        // Each frame has a connection of its own, and the broker admits only 256.
        frames = frames.subList(0, Math.min(frames.size(), 200));
        try (var storm = new RequestStorm(
                LargestRequests.all(),
                frames,
                broker.address(Port.GRPC),
                broker.port(Port.KAFKA),
                broker.port(Port.HTTP))) {
            storm.sendMixed(24);
            System.out.println(storm.outcomes());
            assertEquals(
                    List.of(),
                    storm.violations().stream()
                            .filter(line -> line.contains("no response") || line.contains("INTERNAL"))
                            .toList());
        }
    }

    private ConditionFactory eventually(String condition) {
        return await(condition).atMost(Duration.ofMinutes(2)).pollInSameThread().failFast(broker::assertRunning);
    }

    private void report(String phase) throws IOException {
        broker.assertRunning();
        System.out.printf(
                "%d s, %s: %d MiB unreclaimable, at most %d MiB%n",
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos),
                phase,
                group.unreclaimableBytes() / MIB,
                peakBytes.getAndSet(0) / MIB);
    }
}
