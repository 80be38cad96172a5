package dev.balsa.system.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.SingleBroker;
import dev.balsa.cli.Balsa;
import dev.balsa.cli.ExitCode;
import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InvalidTxnTimeoutException;
import dev.balsa.client.ProducerFencedException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.TransactionState;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerGroupMetadata;
import dev.balsa.client.consumer.ConsumerRecords;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.log.io.NioFileIo;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions through the Java clients and the command line, against a running broker. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("FutureReturnValueIgnored") // The commit reports failed records.
@Tag("full")
class TransactionClientsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private record Run(int exitCode, String output, String errors) {
        Run shows(String... texts) {
            assertEquals(ExitCode.OK, exitCode, errors);
            for (String text : texts) {
                assertTrue(output.contains(text), () -> "'" + text + "' is missing in " + output + errors);
            }
            return this;
        }

        void failsWith(int code, String text) {
            assertEquals(code, exitCode, output + errors);
            assertTrue(errors.contains(text), errors);
        }
    }

    private Path directory;
    private SingleBroker broker;
    private BalsaAdmin admin;
    private int tests;

    /** The topic, transactional id and group of the running test. */
    private String name;

    private TopicPartition partition;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        broker = SingleBroker.start(directory.resolve("broker"), new NioFileIo());
        admin = new BalsaAdmin(Map.of("bootstrap.servers", broker.bootstrap()));
    }

    @AfterAll
    void stop() {
        admin.close();
        broker.close();
    }

    @BeforeEach
    void createTopic() throws IOException {
        name = "test-" + ++tests;
        partition = new TopicPartition(name, 0);
        broker.createTopic(name, 1);
    }

    private BalsaProducer<String, String> begun(Map<String, ?> options) {
        Map<String, Object> all =
                new HashMap<>(Map.of("bootstrap.servers", broker.bootstrap(), "transactional.id", name));
        all.putAll(options);
        var producer = new BalsaProducer<>(all, new StringSerializer(), new StringSerializer());
        try {
            producer.initTransactions();
        } catch (BalsaException e) {
            producer.close();
            throw e;
        }
        producer.beginTransaction();
        return producer;
    }

    private void write(BalsaProducer<String, String> producer, String... values) {
        for (String value : values) {
            producer.send(new ProducerRecord<>(name, value));
        }
        producer.flush();
    }

    private BalsaConsumer<String, String> consumer() {
        var consumer = new BalsaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        broker.bootstrap(),
                        "group.id",
                        name,
                        "enable.auto.commit",
                        false,
                        "auto.offset.reset",
                        "earliest",
                        "isolation.level",
                        "read_committed"),
                new StringDeserializer(),
                new StringDeserializer());
        consumer.assign(List.of(partition));
        return consumer;
    }

    private void sendOffset(BalsaProducer<String, String> producer, long offset) {
        producer.sendOffsetsToTransaction(
                Map.of(partition, new OffsetAndMetadata(offset)),
                new ConsumerGroupMetadata(name, "", 0, Optional.empty()));
    }

    private void awaitState(TransactionState state) {
        await().atMost(TIMEOUT).until(() -> admin.transactions().describe(name).state() == state);
    }

    private Run balsa(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap", broker.bootstrap()));
        StringWriter output = new StringWriter();
        StringWriter errors = new StringWriter();
        // Records bypass the command's writer.
        PrintStream before = System.out;
        ByteArrayOutputStream records = new ByteArrayOutputStream();
        System.setOut(new PrintStream(records, true, UTF_8));
        try {
            int exitCode = Balsa.commandLine()
                    .setOut(new PrintWriter(output))
                    .setErr(new PrintWriter(errors))
                    .execute(all.toArray(String[]::new));
            return new Run(exitCode, output + records.toString(UTF_8), errors.toString());
        } finally {
            System.setOut(before);
        }
    }

    private List<String> read(String isolation) {
        return balsa("consume", name, "--from", "earliest", "--until-end", "--isolation-level", isolation)
                .shows()
                .output()
                .lines()
                .toList();
    }

    @Test
    void anOpenTransactionEndsThePartitionForReadCommitted() {
        try (var producer = begun(Map.of());
                var consumer = consumer()) {
            write(producer, "committed");
            producer.commitTransaction();
            awaitState(TransactionState.COMPLETE_COMMIT);
            producer.beginTransaction();
            long futureMs = System.currentTimeMillis() + 600_000;
            producer.send(new ProducerRecord<>(name, 0, futureMs, null, "open"));
            producer.flush();

            assertEquals(List.of("committed"), read("read_committed"));
            assertEquals(List.of("committed", "open"), read("read_uncommitted"));
            assertEquals(1, consumer.poll(TIMEOUT).count());
            assertEquals(OptionalLong.of(0), consumer.currentLag(partition));
            assertEquals(Map.of(partition, 1L), consumer.endOffsets(List.of(partition)));
            assertNull(consumer.offsetsForTimes(Map.of(partition, futureMs)).get(partition));
            consumer.seekToEnd(List.of(partition));
            assertEquals(1, consumer.position(partition));
            consumer.commitSync();
            balsa("topic", "offsets", name).shows("LAST STABLE");
            balsa("group", "lag", name).shows("wait at offset 1");

            producer.commitTransaction();
            assertEquals("open", consumer.poll(TIMEOUT).iterator().next().value());
        }
    }

    @Test
    void positionAndLagPassAnAbortedTail() {
        try (var producer = begun(Map.of());
                var consumer = consumer()) {
            write(producer, "a", "b");
            producer.abortTransaction();
            ConsumerRecords<String, String> records = consumer.poll(TIMEOUT);
            assertEquals(Set.of(), records.partitions());
            assertEquals(Map.of(partition, new OffsetAndMetadata(2)), records.nextOffsets());
            assertEquals(2, consumer.position(partition));
            assertEquals(OptionalLong.of(0), consumer.currentLag(partition));
            assertEquals(List.of(), read("read_committed"));
        }
    }

    @Test
    void aConsumerWaitsForPendingOffsets() {
        try (var producer = begun(Map.of());
                var consumer = consumer()) {
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(0)));
            write(producer, "a", "b");
            sendOffset(producer, 1);
            sendOffset(producer, 2);
            assertThrows(
                    ClientTimeoutException.class, () -> consumer.committed(Set.of(partition), Duration.ofMillis(300)));
            assertThrows(ClientTimeoutException.class, () -> consumer.position(partition, Duration.ofMillis(300)));
            producer.commitTransaction();
            assertEquals(2, consumer.position(partition));

            producer.beginTransaction();
            sendOffset(producer, 1);
            producer.abortTransaction();
            assertEquals(Map.of(partition, new OffsetAndMetadata(2)), consumer.committed(Set.of(partition)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"send", "offsets", "commit", "abort"})
    void theProducerContinuesAfterATimeoutWhicheverCallNoticesIt(String call) {
        try (var producer = begun(Map.of("transaction.timeout.ms", 1))) {
            write(producer, "too slow");
            awaitState(TransactionState.COMPLETE_ABORT);
            switch (call) {
                case "send" ->
                    assertThrows(TransactionAbortableException.class, () -> {
                        write(producer, "late");
                        write(producer, "later");
                    });
                case "offsets" -> assertThrows(TransactionAbortableException.class, () -> sendOffset(producer, 1));
                case "commit" -> assertThrows(TransactionAbortableException.class, producer::commitTransaction);
                default -> {}
            }
            producer.abortTransaction();
            // This transaction times out too, but only if the coordinator accepts the producer's new epoch.
            int epoch = admin.transactions().describe(name).producerEpoch();
            producer.beginTransaction();
            write(producer, "next");
            await().atMost(TIMEOUT)
                    .until(() -> admin.transactions().describe(name).producerEpoch() > epoch);
            producer.abortTransaction();
        }
        assertEquals(List.of(), read("read_committed"));
    }

    @Test
    void aNewProducerFencesTheOldOne() {
        try (var zombie = begun(Map.of())) {
            write(zombie, "zombie");
            try (var successor = begun(Map.of())) {
                write(successor, "successor");
                assertThrows(ProducerFencedException.class, zombie::commitTransaction);
                successor.commitTransaction();
            }
        }
        awaitState(TransactionState.COMPLETE_COMMIT);
        assertEquals(List.of("successor"), read("read_committed"));
    }

    @Test
    void aTimeoutAboveTheBrokersLimitIsRejected() {
        assertThrows(
                InvalidTxnTimeoutException.class, () -> begun(Map.of("transaction.timeout.ms", Integer.MAX_VALUE)));
    }

    @Test
    void anOperatorFindsAndAbortsATransaction() {
        balsa("transaction", "describe", name).failsWith(ExitCode.NOT_FOUND, "balsa transaction list");
        try (var producer = begun(Map.of())) {
            write(producer, "stuck");
            balsa("transaction", "list", "--state", "ongoing").shows(name, "ongoing");
            balsa("transaction", "describe", name).shows("ongoing", name + "-0");
            balsa("transaction", "describe", name, "-o", "json").shows("\"topic\":\"" + name + "\"", "started_at_ms");
            balsa("transaction", "abort", name).failsWith(ExitCode.USAGE, "--yes");
            balsa("transaction", "abort", name, "--yes").shows("aborted");
            balsa("transaction", "abort", name, "--yes").shows("no open transaction");
            assertThrows(TransactionAbortableException.class, producer::commitTransaction);
            producer.abortTransaction();
            producer.beginTransaction();
            write(producer, "next");
            producer.commitTransaction();
        }
        awaitState(TransactionState.COMPLETE_COMMIT);
        assertEquals(List.of("next"), read("read_committed"));
    }

    private Run produce(List<String> lines, String... options) throws IOException {
        Path file = Files.write(directory.resolve("input"), lines);
        List<String> all = new ArrayList<>(List.of(
                "produce", name, "--file", file.toString(), "--key-separator", ":", "--transactional-id", name));
        all.addAll(List.of(options));
        return balsa(all.toArray(String[]::new));
    }

    @Test
    void aNullValueDiffersFromAnEmptyOne() throws IOException {
        produce(List.of("a:", "b:gone", "c:gone2"), "--null-value", "gone").shows();
        Run read = balsa("consume", name, "--from", "earliest", "--until-end", "--null-value", "NULL");
        assertEquals(
                List.of("", "NULL", "gone2"),
                read.shows().output().lines().sorted().toList());
    }

    @Test
    void produceWritesTheWholeInputOrNothing() throws IOException {
        List<String> values =
                IntStream.range(0, 5_000).mapToObj(Integer::toString).toList();
        List<String> good = values.stream().map(value -> "key:" + value).toList();
        List<String> bad = new ArrayList<>(good);
        bad.add("no separator");
        // The input is several times the size of the buffer, so most of it is written before the error.
        String smallBuffer = "-Xbuffer.memory=32768";
        produce(bad, smallBuffer).failsWith(ExitCode.FAILED, "line 5001");
        produce(good, "--acks", "1").failsWith(ExitCode.USAGE, "acks");
        assertTrue(admin.listOffset(partition, new OffsetSpec.Latest()) > 0);
        awaitState(TransactionState.COMPLETE_ABORT);
        assertEquals(List.of(), read("read_committed"));

        produce(good, smallBuffer).shows();
        awaitState(TransactionState.COMPLETE_COMMIT);
        assertEquals(values, read("read_committed"));
    }

    private Process produceFromPipe(String... options) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Balsa.class.getName(),
                "produce",
                name,
                "--transactional-id",
                name,
                "--bootstrap",
                broker.bootstrap());
        builder.command().addAll(List.of(options));
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(directory.resolve(name).toFile())
                .start();
        process.getOutputStream().write("first\n".getBytes(UTF_8));
        process.getOutputStream().flush();
        return process;
    }

    private void assertNothingCommitted(Process process, String text) throws Exception {
        int exitCode = process.waitFor();
        String output = Files.readString(directory.resolve(name));
        assertTrue(exitCode != ExitCode.OK && output.contains(text), exitCode + ": " + output);
        awaitState(TransactionState.COMPLETE_ABORT);
        assertEquals(List.of(), read("read_committed"));
    }

    @Test
    void produceAbortsOnASignal() throws Exception {
        Process process = produceFromPipe("-Xtransaction.timeout.ms=600000");
        try {
            await().atMost(TIMEOUT).until(() -> admin.listOffset(partition, new OffsetSpec.Latest()) == 1);
            // Unlike Process.destroy, this leaves the input open.
            process.toHandle().destroy();
            assertNothingCommitted(process, "was not committed");
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void produceFailsIfTheInputOutlastsTheTimeout() throws Exception {
        Process process = produceFromPipe("-Xtransaction.timeout.ms=1");
        try {
            await().atMost(TIMEOUT)
                    .until(() -> admin.transactions().list().stream()
                            .anyMatch(one -> one.transactionalId().equals(name)
                                    && one.state() == TransactionState.COMPLETE_ABORT));
            process.getOutputStream().close();
            assertNothingCommitted(process, "-X transaction.timeout.ms");
        } finally {
            process.destroyForcibly();
        }
    }
}
