package dev.balsa.system.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.SingleBroker;
import dev.balsa.cli.Balsa;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.UnknownTopicOrPartitionException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.Consumer;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.consumer.OffsetAndTimestamp;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests against a real broker that positions and commits cover only records that were delivered. */
@Tag("full")
@Timeout(120)
class ConsumerPositionsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long FIRST_TIMESTAMP_MS = System.currentTimeMillis() - 600_000;

    private static SingleBroker broker;
    private static BalsaAdmin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        broker = SingleBroker.start(directory.resolve("broker"), new NioFileIo());
        admin = new BalsaAdmin(Map.of("bootstrap.servers", broker.bootstrap()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        broker.close();
    }

    private static Consumer<String, String> consumer(String group, String reset) {
        return new BalsaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        broker.bootstrap(),
                        "group.id",
                        group,
                        "auto.offset.reset",
                        reset,
                        "enable.auto.commit",
                        "false"),
                new StringDeserializer(),
                new StringDeserializer());
    }

    /** Writes one batch of records that are a second apart, and returns their values. */
    private static List<String> fill(TopicPartition partition, String prefix, int count) {
        List<String> values =
                IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        try (BalsaProducer<String, String> producer = new BalsaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrap(), "linger.ms", "5000"),
                new StringSerializer(),
                new StringSerializer())) {
            for (int i = 0; i < count; i++) {
                var _ = producer.send(new ProducerRecord<>(
                        partition.topic(), partition.partition(), FIRST_TIMESTAMP_MS + 1_000L * i, "k", values.get(i)));
            }
        }
        return values;
    }

    private static List<String> read(Consumer<String, String> consumer, Callable<Boolean> done, List<String> values) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
                    return done.call();
                });
        return values;
    }

    private static void expect(Consumer<String, String> consumer, List<String> expected) {
        List<String> values = new ArrayList<>();
        assertEquals(expected, read(consumer, () -> values.contains(expected.getLast()), values));
    }

    @Test
    void latestReadsPartitionsAndTopicsThatAppearLater() throws IOException {
        TopicPartition first = new TopicPartition("grows", 0);
        broker.createTopic("grows", 1);
        fill(first, "old", 3);
        try (Consumer<String, String> consumer = consumer("grows", "latest")) {
            consumer.subscribe(List.of("grows", "later"));
            read(consumer, () -> !consumer.assignment().isEmpty(), new ArrayList<>());
            assertEquals(3, consumer.position(first));
            admin.addPartitions("grows", 2);
            expect(consumer, fill(new TopicPartition("grows", 1), "added", 20));
            broker.createTopic("later", 1);
            expect(consumer, fill(new TopicPartition("later", 0), "created", 20));
            consumer.commitSync();
        }
        admin.addPartitions("grows", 3);
        List<String> whileStopped = fill(new TopicPartition("grows", 2), "offline", 20);
        try (Consumer<String, String> consumer = consumer("grows", "latest")) {
            consumer.subscribe(List.of("grows"));
            expect(consumer, whileStopped);
        }
    }

    @Test
    void patternWithoutMatchesJoinsAndExcludesTopics() throws IOException {
        try (Consumer<String, String> consumer = consumer("pattern", "earliest")) {
            consumer.subscribe(Pattern.compile("shop-(?!dlq).*"));
            read(consumer, () -> consumer.groupMetadata().memberEpoch() > 0, new ArrayList<>());
            broker.createTopic("shop-dlq", 1);
            broker.createTopic("shop-orders", 1);
            fill(new TopicPartition("shop-dlq", 0), "dead", 1);
            consumer.subscribe(Pattern.compile("shop-(?!dlq).+"));
            expect(consumer, fill(new TopicPartition("shop-orders", 0), "order", 1));
            assertEquals(Set.of(new TopicPartition("shop-orders", 0)), consumer.assignment());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"subscribe", "assign"})
    void oldPositionIsNeitherUsedNorCommittedInARecreatedTopic(String name) throws IOException {
        TopicPartition partition = new TopicPartition(name, 0);
        broker.createTopic(name, 1);
        try (Consumer<String, String> consumer = consumer(name, "earliest")) {
            if (name.equals("assign")) {
                consumer.assign(List.of(partition));
            } else {
                consumer.subscribe(List.of(name));
            }
            expect(consumer, fill(partition, "old", 10));
            consumer.commitSync();
            admin.deleteTopic(name);
            broker.createTopic(name, 1);
            List<String> written = fill(partition, "new", 25);
            assertThrows(UnknownTopicOrPartitionException.class, consumer::commitSync);
            expect(consumer, written);
            consumer.seek(partition, 2);
            Map<TopicPartition, OffsetAndMetadata> old = Map.of(partition, new OffsetAndMetadata(10));
            assertThrows(CommitFailedException.class, () -> consumer.commitSync(old));
            consumer.seek(partition, 10);
            consumer.commitSync(old);
        }
    }

    @Test
    void timeLookupsFindTheRecordInsideABatch() throws IOException {
        TopicPartition partition = new TopicPartition("times", 0);
        broker.createTopic("times", 1);
        fill(partition, "v", 100);
        long wantedMs = FIRST_TIMESTAMP_MS + 60_000;
        try (Consumer<String, String> consumer = consumer("times", "earliest")) {
            for (long expected : new long[] {60, 70}) {
                admin.deleteRecords(partition, expected == 70 ? 70 : 0);
                OffsetAndTimestamp found =
                        consumer.offsetsForTimes(Map.of(partition, wantedMs)).get(partition);
                assertEquals(
                        List.of(expected, FIRST_TIMESTAMP_MS + 1_000 * expected),
                        found == null ? List.of() : List.of(found.offset(), found.timestamp()));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "consume TOPIC --from earliest",
                "consume TOPIC --from earliest --group TOPIC",
                "topic describe TOPIC"
            })
    void commandWithFailedOutputEndsAndCommitsNothing(String command) throws IOException {
        String topic = "output-" + command.length();
        broker.createTopic(topic, 1);
        fill(new TopicPartition(topic, 0), "v", 10);
        PrintStream original = System.out;
        PrintStream failing = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        failing.close();
        StringWriter errors = new StringWriter();
        String arguments = command.replace("TOPIC", topic) + " --bootstrap " + broker.bootstrap();
        PrintWriter out = new PrintWriter(new StringWriter());
        out.close();
        // Only records go to System.out directly.
        System.setOut(command.startsWith("consume") ? failing : original);
        try {
            assertEquals(
                    ExitCode.FAILED,
                    Balsa.commandLine()
                            .setOut(out)
                            .setErr(new PrintWriter(errors))
                            .execute(arguments.split(" ", -1)));
        } finally {
            System.setOut(original);
        }
        assertTrue(errors.toString().contains("failed to write to standard output"), errors.toString());
        assertEquals(Map.of(), admin.groups().committed(topic));
    }
}
