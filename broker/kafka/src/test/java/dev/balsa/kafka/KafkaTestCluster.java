package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.server.LocalBrokers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** Brokers with Kafka listeners in this process, and factories for clients of them. Broker ids start at 1. */
public final class KafkaTestCluster implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final LocalBrokers brokers;
    private final int size;
    private final Map<String, String> overrides;

    /** Starts the brokers and waits until they are ready. In an option, <code>{id}</code> stands for the broker id. */
    public KafkaTestCluster(Path directory, int size, Map<String, String> overrides)
            throws IOException, ConfigException {
        this(new LocalBrokers(directory, size, size), size, overrides);
    }

    /** Starts brokers that the caller has configured. */
    public KafkaTestCluster(LocalBrokers configured, int size, Map<String, String> overrides)
            throws IOException, ConfigException {
        brokers = configured
                .option("offsets.topic.num.partitions", "1")
                .option("transaction.state.log.num.partitions", "1");
        this.size = size;
        this.overrides = overrides;
        for (int id = 1; id <= size; id++) {
            start(id);
        }
        awaitReady();
    }

    /** Starts a broker that is not running. */
    public void start(int id) throws IOException, ConfigException {
        Map<String, String> options = new HashMap<>(Map.of("kafka.listener", "127.0.0.1:" + kafkaPort(id)));
        overrides.forEach((key, value) -> options.put(key, value.replace("{id}", Integer.toString(id))));
        brokers.launch(id, options);
    }

    /** Waits until the running brokers are ready and know of each other. */
    public void awaitReady() {
        eventually(() -> assertTrue(brokers.runningIds().stream()
                .map(brokers::node)
                .allMatch(node ->
                        node.isReady() && node.broker().image().brokers().size() == size)));
    }

    /** Starts a broker whose limits, like those of later ones, follow this heap size. */
    public void startWithHeap(int id, long heapBytes) throws IOException, ConfigException {
        brokers.assumeHeap(heapBytes);
        start(id);
    }

    public void stop(int id) {
        brokers.stop(id);
    }

    /** The Kafka listeners. */
    public String bootstrap() {
        return addresses(this::kafkaPort);
    }

    /** The gRPC listeners. */
    public String grpcBootstrap() {
        return addresses(brokers::clientPort);
    }

    public int kafkaPort(int id) {
        return brokers.frontEndPort(id);
    }

    /** Returns the options of a Kafka client, with defaults apart from the given ones. */
    public Map<String, Object> options(Map<String, ?> more) {
        Map<String, Object> options = new HashMap<>(Map.of("bootstrap.servers", bootstrap()));
        options.putAll(more);
        return options;
    }

    public Admin admin(Map<String, ?> more) {
        return Admin.create(options(more));
    }

    public KafkaProducer<String, String> producer(Map<String, ?> more) {
        return new KafkaProducer<>(options(more), new StringSerializer(), new StringSerializer());
    }

    public KafkaConsumer<String, String> consumer(Map<String, ?> more) {
        return new KafkaConsumer<>(options(more), new StringDeserializer(), new StringDeserializer());
    }

    /** Creates a topic with a replica on every broker, and waits until all running brokers know it. */
    public void createTopic(String name, int partitions) throws Exception {
        try (Admin admin = admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic(name, partitions, (short) size)))
                    .all()
                    .get();
        }
        eventually(() -> brokers.runningIds()
                .forEach(id -> assertNotNull(brokers.broker(id).image().topic(name))));
    }

    /** Reads a partition from its start until the consumer's position has reached {@code endOffset}. */
    public List<ConsumerRecord<String, String>> read(TopicPartition partition, long endOffset, Map<String, ?> more) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = consumer(more)) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            eventually(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(records::add);
                assertEquals(endOffset, consumer.position(partition));
            });
        }
        return records;
    }

    /** Repeats the assertion on the calling thread until it passes. */
    public static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(assertion);
    }

    private String addresses(IntUnaryOperator port) {
        return IntStream.rangeClosed(1, size)
                .mapToObj(id -> "127.0.0.1:" + port.applyAsInt(id))
                .collect(Collectors.joining(","));
    }

    @Override
    public void close() {
        brokers.close();
    }
}
