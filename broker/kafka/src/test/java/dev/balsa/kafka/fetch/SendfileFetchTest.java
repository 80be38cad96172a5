package dev.balsa.kafka.fetch;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.server.LocalBrokers;
import dev.balsa.kafka.KafkaTestCluster;
import dev.balsa.kafka.RawClient;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fetches of large batches from segments. Each record is a batch, and broker 1 is the preferred leader. */
@Tag("full")
@Timeout(240)
@EnabledOnOs(OS.LINUX)
class SendfileFetchTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final int VERSION = 12;
    private static final int LARGE = 200_000;
    private static final int HTTP_PORT_OFFSET = 100;
    private static final String SENT = "balsa_fetch_sendfile_bytes_total";
    private static final String EXPIRED = "balsa_fetch_sendfile_expired_bytes_total";
    private static final String OPEN = "balsa_fetch_sendfile_open_files";

    private final List<String> written = new ArrayList<>();

    @TempDir
    Path directory;

    private KafkaTestCluster cluster;

    @AfterEach
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private void start(int size, Map<String, String> more) throws Exception {
        var brokers = new LocalBrokers(directory, size, size).option("segment.bytes", "16MiB");
        Map<String, String> options = new HashMap<>(more);
        options.put("broker.rack", "rack-{id}");
        options.put("http.listener", "127.0.0.{id}:" + (brokers.frontEndPort(1) + HTTP_PORT_OFFSET));
        cluster = new KafkaTestCluster(brokers, size, options);
    }

    private void createTopic(Integer... replicas) throws Exception {
        try (var admin = cluster.admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic(PARTITION.topic(), Map.of(0, List.of(replicas)))))
                    .all()
                    .get();
        }
    }

    private static String value(int number, int sizeBytes) {
        return "<value " + number + ">" + Character.toString('a' + number % 26).repeat(sizeBytes);
    }

    private void send(KafkaProducer<String, String> producer, int sizeBytes) throws Exception {
        written.add(value(written.size(), sizeBytes));
        producer.send(new ProducerRecord<>(PARTITION.topic(), written.getLast()))
                .get();
    }

    private void write(int count) throws Exception {
        try (var producer = cluster.producer(Map.of())) {
            for (int i = 0; i < count; i++) {
                send(producer, i % 7 == 6 ? 100 : LARGE);
            }
        }
    }

    /** Waits until the broker serves the first batches from their segment. */
    private void awaitSendfile(int broker) {
        eventually(() -> {
            fetch(broker, 0, 1 << 20);
            assertTrue(metric(broker, SENT) > 0);
        });
    }

    private long metric(int broker, String name) throws IOException {
        var url = URI.create("http://127.0.0." + broker + ":" + (cluster.kafkaPort(1) + HTTP_PORT_OFFSET) + "/metrics");
        try (var body = url.toURL().openStream()) {
            return new String(body.readAllBytes(), ISO_8859_1)
                    .lines()
                    .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                    .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        }
    }

    private static FetchRequestData request(int broker, long offset, int maxBytes) {
        var partition =
                new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(maxBytes);
        var topic =
                new FetchRequestData.FetchTopic().setTopic(PARTITION.topic()).setPartitions(List.of(partition));
        return new FetchRequestData().setRackId("rack-" + broker).setTopics(List.of(topic));
    }

    private FetchResponseData.PartitionData fetch(int broker, long offset, int maxBytes) throws IOException {
        try (var client = new RawClient(cluster.kafkaPort(broker))) {
            return partitionOf(client.call(request(broker, offset, maxBytes), VERSION, FetchResponseData.class));
        }
    }

    private static FetchResponseData.PartitionData partitionOf(FetchResponseData response) {
        return response.responses().getFirst().partitions().getFirst();
    }

    /** Compares each record with the one written at its offset, without the client's CRC check. Returns their count. */
    private int assertIntact(FetchResponseData.PartitionData fetched, int fromOffset) {
        int offset = fromOffset;
        for (var record : FetchResponse.recordsOrFail(fetched).records()) {
            assertEquals(offset, record.offset());
            assertTrue(
                    ByteBuffer.wrap(written.get(offset++).getBytes(ISO_8859_1)).equals(record.value()));
        }
        return offset - fromOffset;
    }

    private void assertConsumes(List<String> expected, Map<String, ?> options) {
        List<String> values = cluster.read(PARTITION, written.size(), options).stream()
                .map(ConsumerRecord::value)
                .toList();
        assertEquals(expected.size(), values.size());
        assertTrue(expected.equals(values));
    }

    private Path segment(int broker) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("broker-" + broker))) {
            return files.filter(file ->
                            file.toString().endsWith(".log") && file.toString().contains(PARTITION.topic()))
                    .sorted()
                    .findFirst()
                    .orElseThrow();
        }
    }

    private RawClient slowClient() throws IOException {
        var socket = new Socket();
        socket.setReceiveBufferSize(64 << 10);
        socket.connect(new InetSocketAddress("127.0.0.1", cluster.kafkaPort(1)));
        return new RawClient(socket);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void consumerReadsLargeAndSmallBatches(boolean injectsFaults) throws Exception {
        start(1, Map.of("fault.injection.enable", Boolean.toString(injectsFaults)));
        createTopic(1);
        write(30);
        awaitSendfile(1);
        long sentBytes = metric(1, SENT);
        long records = metric(1, "balsa_fetch_records_total");
        long bytes = metric(1, "balsa_fetch_bytes_total");

        assertConsumes(written, Map.of());

        assertTrue(metric(1, SENT) > sentBytes);
        assertTrue(metric(1, "balsa_fetch_records_total") - records >= written.size());
        assertTrue(metric(1, "balsa_fetch_bytes_total") - bytes > 26 * LARGE);
        eventually(() -> assertEquals(0, metric(1, OPEN)));
    }

    @Test
    void committedReadOmitsAbortedBatchesAndPassesAnAbortedTail() throws Exception {
        start(1, Map.of());
        createTopic(1);
        List<String> committed = new ArrayList<>();
        try (var producer = cluster.producer(Map.of("transactional.id", "writer"))) {
            producer.initTransactions();
            for (int i = 0; i < 24; i++) {
                producer.beginTransaction();
                send(producer, LARGE);
                if (i % 3 == 1 && i < 15) {
                    producer.commitTransaction();
                    committed.add(written.getLast());
                } else {
                    producer.abortTransaction();
                }
            }
        }
        awaitSendfile(1);
        long sentBytes = metric(1, SENT);

        assertConsumes(committed, Map.of("isolation.level", "read_committed"));

        assertTrue(metric(1, SENT) > sentBytes);
        assertConsumes(written, Map.of());
    }

    /** In the records, and in the batch's base offset, which no CRC covers. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void corruptBatchIsNotServedButRepaired(boolean isInHeader) throws Exception {
        start(3, Map.of());
        createTopic(1, 2, 3);
        write(12);
        awaitSendfile(1);
        // A follower serves in the same way.
        awaitSendfile(2);
        Path file = segment(1);
        byte[] intact = Files.readAllBytes(file);
        int valueAt = new String(intact, ISO_8859_1).indexOf("<value 2>");
        // The record's length, attributes, deltas and the lengths of its key and value take 10 bytes.
        int at = isInHeader ? valueAt - 10 - 61 + 7 : valueAt + LARGE / 2;
        assertEquals(isInHeader ? 2 : 'c', intact[at]);
        try (FileHandle handle = new NioFileIo().open(file)) {
            handle.write(ByteBuffer.wrap(new byte[] {9}), at);
        }

        assertIntact(fetch(1, 0, 1 << 20), 0);
        assertIntact(fetch(1, 2, 1 << 20), 2);

        eventually(() -> {
            assertTrue(assertIntact(fetch(1, 2, 1 << 20), 2) > 0);
            assertEquals(intact[at], Files.readAllBytes(file)[at]);
        });
        assertConsumes(written, Map.of("check.crcs", "false"));
    }

    @Test
    void clientThatDoesNotReadHoldsNoDeletedFileAndStillGetsItsResponsesInOrder() throws Exception {
        start(1, Map.of());
        createTopic(1);
        cluster.createTopic("other", 1);
        write(60);
        awaitSendfile(1);
        Path file = segment(1);
        eventually(() -> assertTrue(Files.size(file) > 9 << 20));
        var produce = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
        produce.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName("other")
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setRecords(
                                        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]))))));
        long records = metric(1, "balsa_fetch_records_total");

        try (var client = slowClient();
                var admin = cluster.admin(Map.of())) {
            client.send(RawClient.frame(request(1, 0, 8 << 20), VERSION));
            client.send(RawClient.frame(produce, 9));
            eventually(() -> assertNotEquals(records, metric(1, "balsa_fetch_records_total")));
            admin.deleteTopics(List.of(PARTITION.topic())).all().get();

            eventually(() -> {
                assertFalse(Files.exists(file));
                assertEquals(0, metric(1, OPEN));
            });
            assertTrue(metric(1, EXPIRED) > 0);
            var fetched = partitionOf((FetchResponseData) client.receive(ApiKeys.FETCH, VERSION));
            assertEquals(Errors.NONE.code(), fetched.errorCode());
            assertTrue(assertIntact(fetched, 0) >= 20);
            assertEquals(
                    1,
                    ((ProduceResponseData) client.receive(ApiKeys.PRODUCE, 9))
                            .responses()
                            .size());
        }
    }

    @Test
    void listenerWithTlsCopies() throws Exception {
        var ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        var broker = ca.issue("broker", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(30)));
        start(
                1,
                Map.of(
                        "ssl.certificate.location", broker.certificate().toString(),
                        "ssl.key.location", broker.key().toString(),
                        "ssl.ca.location", ca.certificateFile().toString(),
                        "peer.ssl.ca.location", ca.certificateFile().toString(),
                        "peer.ssl.allowed.names", "broker"));
        Map<String, String> tls = Map.of(
                "security.protocol", "SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", ca.certificateFile().toString());
        try (var admin = cluster.admin(tls);
                var producer = cluster.producer(tls)) {
            admin.createTopics(List.of(new NewTopic(PARTITION.topic(), 1, (short) 1)))
                    .all()
                    .get();
            for (int i = 0; i < 12; i++) {
                send(producer, LARGE);
            }
        }
        // Only segments have the records after a restart.
        cluster.stop(1);
        cluster.start(1);
        cluster.awaitReady();
        assertConsumes(written, tls);
    }
}
