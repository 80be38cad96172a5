package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;

/** Well-behaved clients that use every feature at once, and remember what the broker has acknowledged. */
final class FeatureLoad implements AutoCloseable {
    static final String TIERED = "events";
    static final String COMPACTED = "prices";

    private static final String LEDGER = "ledger";
    private static final String JOBS = "tasks";
    private static final int KEYS = 25;
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private interface Client {
        void run() throws Exception;
    }

    private final ContainedBroker broker;

    private final List<FutureTask<?>> writers = new ArrayList<>();
    private final List<FutureTask<?>> readers = new ArrayList<>();
    /** The keys by topic. */
    private final Map<String, Set<String>> acknowledged = new ConcurrentHashMap<>();

    private final Map<String, Set<String>> received = new ConcurrentHashMap<>();
    /** The latest round of each writer. */
    private final Map<String, Integer> rounds = new ConcurrentHashMap<>();

    private volatile boolean isWriting = true;
    private volatile boolean isReading = true;

    FeatureLoad(ContainedBroker broker, BalsaAdmin admin) {
        this.broker = broker;

        admin.createTopic(new NewTopic(
                TIERED,
                2,
                1,
                Map.of("remote.storage.enable", "true", "segment.bytes", "1048576", "local.retention.bytes", "1")));
        admin.createTopic(
                new NewTopic(COMPACTED, 1, 1, Map.of("cleanup.policy", "compact", "segment.bytes", "1048576")));
        admin.createTopic(new NewTopic(LEDGER, 2, 1));
        admin.createTopic(new NewTopic(JOBS, 2, 1));
        start(writers, () -> produce(TIERED, "zstd"));
        start(writers, () -> produce(COMPACTED, "gzip"));
        start(writers, () -> produce(JOBS, "lz4"));
        start(writers, this::transact);
        start(writers, this::callHttp);
        start(readers, this::consumeInKafkaGroup);
        start(readers, this::consumeInGroup);
        start(readers, this::work);
    }

    private static void start(List<FutureTask<?>> clients, Client client) {
        var task = new FutureTask<>(() -> {
            client.run();
            return true;
        });
        clients.add(task);
        Thread.ofPlatform().daemon().start(task);
    }

    private static Set<String> keys(Map<String, Set<String>> byTopic, String topic) {
        return byTopic.computeIfAbsent(topic, _ -> ConcurrentHashMap.newKeySet());
    }

    /** Incompressible, so that segments fill quickly. */
    private static byte[] value(String key) {
        byte[] value = new byte[4_000];
        new Random(key.hashCode()).nextBytes(value);
        return value;
    }

    private void produce(String topic, String codec) throws ExecutionException, InterruptedException {
        try (var producer = new BalsaProducer<>(
                broker.grpcOptions(Map.of("compression.type", codec)),
                new StringSerializer(),
                new ByteArraySerializer())) {
            for (int round = 1; isWriting; round++) {
                List<String> sent = new ArrayList<>();
                List<Future<?>> results = new ArrayList<>();
                for (int i = 0; i < KEYS; i++) {
                    String key = topic.equals(COMPACTED) && i > 0 ? "price-" + i : round + "-" + i;
                    sent.add(key);
                    results.add(producer.send(new ProducerRecord<>(topic, key, value(key))));
                }
                for (Future<?> result : results) {
                    result.get();
                }
                keys(acknowledged, topic).addAll(sent);
                endRound(topic, round);
            }
        }
    }

    /** Aborts every third transaction. */
    private void transact() {
        try (var producer = new KafkaProducer<>(
                broker.kafkaOptions(Map.of(
                        "transactional.id",
                        "teller",
                        "compression.type",
                        "snappy",
                        "max.block.ms",
                        "120000",
                        "transaction.timeout.ms",
                        "180000")),
                new org.apache.kafka.common.serialization.StringSerializer(),
                new org.apache.kafka.common.serialization.ByteArraySerializer())) {
            producer.initTransactions();
            for (int round = 1; isWriting; round++) {
                List<String> pair = List.of("debit-" + round, "credit-" + round);
                producer.beginTransaction();
                for (String key : pair) {
                    var _ = producer.send(
                            new org.apache.kafka.clients.producer.ProducerRecord<>(LEDGER, key, value(key)));
                }
                producer.flush();
                if (round % 3 == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    keys(acknowledged, LEDGER).addAll(pair);
                }
                endRound(LEDGER, round);
            }
        }
    }

    /** A round counts if the console, the metrics and the API have all responded. */
    private void callHttp() throws GeneralSecurityException, IOException, InterruptedException {
        URI base = URI.create("https://" + broker.address(ContainedBroker.Port.HTTP));
        try (HttpClient http = HttpClient.newBuilder()
                .sslContext(broker.trustingItsCertificate())
                .build()) {
            for (int round = 1; isWriting; round++) {
                String key = "http-" + round;
                HttpRequest write = request(base, "/balsa.v1.ProduceService/Produce")
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(
                                "{\"writes\":[{\"target\":{\"topic\":\"%s\"},\"records\":{\"records\":[{\"keyText\":\"%s\"}]}}]}"
                                        .formatted(JOBS, key)))
                        .build();
                if (responds(http, write, "appended")) {
                    keys(acknowledged, JOBS).add(key);
                    if (responds(http, request(base, "/metrics").build(), "balsa_")
                            && responds(http, request(base, "/").build(), "<html")) {
                        rounds.merge("HTTP", 1, Integer::sum);
                    }
                }
                LockSupport.parkNanos(5 * PAUSE_NANOS);
            }
        }
    }

    private static HttpRequest.Builder request(URI base, String path) {
        byte[] login = ("alice:" + ContainedBroker.PASSWORD).getBytes(StandardCharsets.UTF_8);
        return HttpRequest.newBuilder(base.resolve(path))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .timeout(TIMEOUT);
    }

    private static boolean responds(HttpClient http, HttpRequest request, String text) throws InterruptedException {
        try {
            return http.send(request, HttpResponse.BodyHandlers.ofString())
                    .body()
                    .contains(text);
        } catch (IOException e) {
            // The broker is being restarted.
            return false;
        }
    }

    private void endRound(String writer, int round) {
        rounds.put(writer, round);
        LockSupport.parkNanos(PAUSE_NANOS);
    }

    private void consumeInKafkaGroup() {
        try (var consumer = kafkaConsumer(broker.kafkaOptions(Map.of("group.id", "auditors")))) {
            consumer.subscribe(List.of(TIERED));
            while (isReading) {
                consumer.poll(POLL).forEach(record -> keys(received, TIERED).add(record.key()));
            }
        }
    }

    private static KafkaConsumer<String, byte[]> kafkaConsumer(Map<String, Object> connection) {
        Map<String, Object> options = new HashMap<>(connection);
        options.put("auto.offset.reset", "earliest");
        options.put("isolation.level", "read_committed");
        return new KafkaConsumer<>(
                options,
                new org.apache.kafka.common.serialization.StringDeserializer(),
                new org.apache.kafka.common.serialization.ByteArrayDeserializer());
    }

    private void consumeInGroup() {
        try (var consumer = new BalsaConsumer<>(
                broker.grpcOptions(Map.of(
                        "group.id",
                        "accountants",
                        "auto.offset.reset",
                        "earliest",
                        "isolation.level",
                        "read_committed")),
                new StringDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(LEDGER));
            while (isReading) {
                consumer.poll(POLL).forEach(record -> keys(received, LEDGER).add(Objects.requireNonNull(record.key())));
            }
        }
    }

    private void work() {
        try (var queue = new QueueConsumer(
                        broker.grpcOptions(Map.of("group.id", "mailers", "auto.offset.reset", "earliest")), JOBS);
                var _ = queue.work(
                        4,
                        delivery -> keys(received, JOBS)
                                .add(new String(
                                        Objects.requireNonNull(delivery.record().key()), StandardCharsets.UTF_8)))) {
            while (isReading) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    /** Waits until every writer has completed this many further rounds. */
    void awaitProgress(int more) {
        Map<String, Integer> before = Map.copyOf(rounds);
        await("every writer makes progress")
                .atMost(TIMEOUT)
                .failFast(this::assertRunning)
                .untilAsserted(() -> List.of(TIERED, COMPACTED, JOBS, LEDGER, "HTTP")
                        .forEach(writer -> assertTrue(
                                rounds.getOrDefault(writer, 0) >= before.getOrDefault(writer, 0) + more,
                                this::toString)));
    }

    private void assertRunning() throws Exception {
        broker.assertRunning();
        for (List<FutureTask<?>> clients : List.of(writers, readers)) {
            for (FutureTask<?> client : clients) {
                if (client.isDone()) {
                    client.get();
                }
            }
        }
    }

    /** Stops the clients. Each acknowledged record must have reached its reader, and must still be in its topic. */
    void finish() throws Exception {
        isWriting = false;
        for (FutureTask<?> writer : writers) {
            writer.get();
        }
        await("the readers have every record")
                .atMost(TIMEOUT)
                .failFast(this::assertRunning)
                .until(() -> List.of(TIERED, LEDGER, JOBS).stream()
                        .allMatch(topic -> keys(received, topic).containsAll(keys(acknowledged, topic))));
        isReading = false;
        for (FutureTask<?> reader : readers) {
            reader.get();
        }
        assertEquals(keys(acknowledged, LEDGER), keys(received, LEDGER), "aborted records were read");
        acknowledged.forEach(this::assertHolds);
    }

    Set<String> acknowledged(String topic) {
        return Set.copyOf(keys(acknowledged, topic));
    }

    /** Reads the topic from its start until it has found all these keys. */
    void assertHolds(String topic, Set<String> expected) {
        Set<String> missing = ConcurrentHashMap.newKeySet();
        missing.addAll(expected);
        try (var consumer = kafkaConsumer(Map.of("bootstrap.servers", broker.address(ContainedBroker.Port.KAFKA)))) {
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(info -> new org.apache.kafka.common.TopicPartition(topic, info.partition()))
                    .toList());
            await("the records of " + topic)
                    .atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .failFast(broker::assertRunning)
                    .untilAsserted(() -> {
                        consumer.poll(POLL).forEach(record -> missing.remove(String.valueOf(record.key())));
                        assertEquals(0, missing.size(), "missing records");
                    });
        }
    }

    @Override
    public String toString() {
        return "rounds " + new TreeMap<>(rounds);
    }

    @Override
    public void close() {
        isWriting = false;
        isReading = false;
    }
}
