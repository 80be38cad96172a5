package dev.balsa.system.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Passes records through {@code examples/java/ConsumeTransformProduce.java} while it and the brokers are killed. Every
 * output must appear exactly once, in the order of its key. The system properties {@code example.records} and {@code
 * seed} set the size and the kill points.
 */
@Tag("full")
class ExactlyOnceExampleTest {
    private static final Path HOME =
            Path.of("target/clusters/exactly-once-example").toAbsolutePath();
    private static final int BROKERS = 3;
    private static final String EXAMPLE = "ConsumeTransformProduce";
    private static final String INPUT = "input";
    private static final String OUTPUT = "output";
    private static final String INSTANCE = "processor";
    private static final int PARTITIONS = 6;
    private static final int KEYS = 1_000;
    private static final int RECORDS = Integer.getInteger("example.records", 40_000);
    private static final int RECORDS_PER_KILL = Math.clamp(RECORDS / 4, 1, 50_000);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    private Path directory;

    private final int[] seenPerKey = new int[KEYS];
    private final long startNanos = System.nanoTime();
    private int seen;
    private @Nullable Process processor;

    @AfterEach
    void killProcessor() {
        if (processor != null) {
            processor.destroyForcibly().onExit().join();
        }
    }

    @Test
    void eachOutputAppearsOnceAndInOrder() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.in(HOME, BROKERS, List.of(ProcessCluster.NO_LEADER_BALANCING))) {
            cluster.up();
            processAndVerify(cluster);
        }
    }

    private void processAndVerify(ProcessCluster cluster) throws Exception {
        long seed = Long.getLong("seed", 1);
        System.out.println("-Dseed=" + seed);
        Random random = new Random(seed);
        compileExample();
        Map<String, String> connection = Map.of("bootstrap.servers", cluster.bootstrap());
        AtomicReference<@Nullable Exception> inputFailure = new AtomicReference<>();
        try (var admin = new BalsaAdmin(connection);
                var input = new BalsaProducer<>(connection, new StringSerializer(), new StringSerializer());
                var output = new BalsaConsumer<>(
                        Map.of("bootstrap.servers", cluster.bootstrap(), "isolation.level", "read_committed"),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            admin.createTopic(new NewTopic(INPUT, PARTITIONS, 3));
            admin.createTopic(new NewTopic(OUTPUT, PARTITIONS, 3));
            output.assign(partitions(OUTPUT));
            output.seekToBeginning(partitions(OUTPUT));
            restartProcessor(cluster);
            // The input arrives in slices, so that the processor is busy at every kill.
            for (int from = 0, round = 0; from < RECORDS; from += RECORDS_PER_KILL, round++) {
                int size = Math.min(RECORDS_PER_KILL, RECORDS - from);
                for (int i = from; i < from + size; i++) {
                    var _ = input.send(
                            new ProducerRecord<>(INPUT, Integer.toString(i % KEYS), "record " + i),
                            (metadata, failure) -> inputFailure.compareAndSet(null, failure));
                }
                int killAt = from + 1 + random.nextInt(Math.max(1, size / 2));
                verifyUntil(output, () -> seen >= killAt);
                report(seen + " of " + RECORDS + " records verified; kill " + (round + 1));
                kill(round, cluster, admin, random);
                report("the cluster is healthy");
            }
            input.flush();
            assertNull(inputFailure.get());
            verifyUntil(output, () -> seen >= RECORDS);
            verifyThatNothingFollows(admin, output);
        }
    }

    private void kill(int round, ProcessCluster cluster, BalsaAdmin admin, Random random) throws IOException {
        switch (round % 4) {
            case 0 -> restartProcessor(cluster);
            case 1 -> restart(cluster, admin.transactions().describe(INSTANCE).coordinator());
            case 2 -> {
                restart(
                        cluster,
                        admin.describeTopic(OUTPUT)
                                .partitions()
                                .get(random.nextInt(PARTITIONS))
                                .leader());
                restartProcessor(cluster);
            }
            default -> {
                cluster.killAll();
                for (int broker = 1; broker <= BROKERS; broker++) {
                    cluster.start(broker);
                }
            }
        }
        ClusterHealth.await(admin, TIMEOUT, ClusterHealth.isComplete(BROKERS));
    }

    private static void restart(ProcessCluster cluster, int broker) throws IOException {
        cluster.kill(broker);
        cluster.start(broker);
    }

    /** Once the offsets of all input are committed, a correct processor writes nothing more. */
    private void verifyThatNothingFollows(BalsaAdmin admin, BalsaConsumer<String, String> output) throws IOException {
        await().atMost(TIMEOUT)
                .until(() -> admin.groups().committed("upper-case").values().stream()
                                .mapToLong(Long::longValue)
                                .sum()
                        == RECORDS);
        long written = 0;
        for (TopicPartition partition : partitions(OUTPUT)) {
            long end = admin.listOffset(partition, new OffsetSpec.Latest());
            verifyUntil(output, () -> output.position(partition) >= end);
            written += end;
        }
        assertEquals(RECORDS, seen);
        report(seen + " records exactly once; " + (written - seen) + " aborted records omitted");
    }

    private void verifyUntil(BalsaConsumer<String, String> output, BooleanSupplier done) throws IOException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (!done.getAsBoolean()) {
            boolean isRunning = processor != null && processor.isAlive();
            if (!isRunning || System.nanoTime() - deadlineNanos > 0) {
                throw new AssertionError("the processor " + (isRunning ? "stalled" : "exited") + " after " + seen
                        + " records:\n" + Files.readString(log()));
            }
            for (ConsumerRecord<String, String> record : output.poll(Duration.ofMillis(100))) {
                int key = Integer.parseInt(String.valueOf(record.key()));
                assertEquals("RECORD " + (seenPerKey[key]++ * KEYS + key), record.value(), record::toString);
                seen++;
            }
        }
    }

    private void compileExample() {
        Path source = Path.of("..", "examples", "java", EXAMPLE + ".java");
        assertTrue(Files.exists(source), source.toAbsolutePath().toString());
        assertEquals(
                0,
                ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "-d",
                                directory.toString(),
                                source.toString()));
    }

    private void restartProcessor(ProcessCluster cluster) throws IOException {
        killProcessor();
        processor = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Xmx256m",
                        "-cp",
                        directory + File.pathSeparator + System.getProperty("java.class.path"),
                        EXAMPLE,
                        cluster.bootstrap(),
                        INPUT,
                        OUTPUT,
                        INSTANCE)
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log().toFile()))
                .start();
    }

    private void report(String progress) {
        System.out.println(Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() + " s: " + progress);
    }

    private Path log() {
        return directory.resolve("processor.log");
    }

    private static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
    }
}
