package dev.balsa.client.producer;

import static dev.balsa.client.producer.ProducerFixture.TOPIC;
import static dev.balsa.client.producer.ProducerFixture.get;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.Cluster;
import dev.balsa.client.Header;
import dev.balsa.client.Headers;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.Node;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.fake.FakeCluster;
import dev.balsa.client.serialization.Serializer;
import dev.balsa.client.serialization.StringSerializer;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.CommonClientConfigs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the parts of the API that programs written for Kafka's producer rely on. */
@Timeout(60)
class KafkaShapedProducerTest {
    private static final String EVENTS = "test.events";

    /** Logs its life cycle to the list in {@link #EVENTS}. */
    public static final class Tracing implements Serializer<String>, Partitioner {
        private List<String> events = List.of();

        @Override
        @SuppressWarnings("unchecked")
        public void configure(Map<String, ?> configs) {
            events = (List<String>) configs.get(EVENTS);
        }

        @Override
        public void configure(Map<String, ?> configs, boolean isKey) {
            configure(configs);
            events.add("configure " + isKey);
        }

        @Override
        public byte[] serialize(String topic, String data) {
            throw new AssertionError("the overload with headers takes precedence");
        }

        @Override
        public byte[] serialize(String topic, Headers headers, String data) {
            headers.add("type", new byte[] {1});
            return String.valueOf(data).getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public int partition(String topic, Object key, byte[] keyBytes, Object value, byte[] bytes, Cluster cluster) {
            events.add("partition " + key);
            return cluster.partitionsForTopic(topic).size() - 1;
        }

        @Override
        public void close() {
            events.add("close");
        }
    }

    /** A callback in Kafka's signature. */
    private static final class Receipt implements Callback {
        private long timestamp;

        @Override
        public void onCompletion(RecordMetadata metadata, Exception exception) {
            timestamp = metadata.timestamp();
        }
    }

    @Test
    void configuresUsesAndClosesPlugins() throws Exception {
        List<String> events = new ArrayList<>();
        try (FakeCluster cluster = FakeCluster.overTcp(1)) {
            cluster.createTopic(TOPIC, 3);
            Properties defaults = new Properties();
            defaults.setProperty(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, "PLAINTEXT://" + cluster.bootstrap());
            defaults.setProperty(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, StringSerializer.class.getName());
            Properties options = new Properties(defaults);
            options.put("key.serializer.encoding", "UTF-16BE");
            options.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, Tracing.class.getName());
            options.put(ProducerConfig.PARTITIONER_CLASS_CONFIG, Tracing.class);
            options.put(EVENTS, events);
            try (Producer<String, String> producer = new BalsaProducer<>(options)) {
                ProducerRecord<String, String> record = new ProducerRecord<>(TOPIC, null, 7L, "key", null, null);
                Receipt receipt = new Receipt();
                RecordMetadata metadata = get(producer.send(record, receipt));
                assertEquals(7, receipt.timestamp);
                assertEquals(2, metadata.partition());
                assertEquals(6, metadata.serializedKeySize());
                assertEquals("null".length(), metadata.serializedValueSize());
                assertArrayEquals(
                        new byte[] {1}, record.headers().lastHeader("type").value());
                assertThrows(IllegalStateException.class, () -> record.headers().add("late", null));
            }
        }
        assertEquals(List.of("configure false", "partition key", "close", "close"), events);
    }

    @Test
    void describesPartitionsAndRejectsIllegalNames() throws Exception {
        try (FakeCluster cluster = ProducerFixture.cluster(2, 2);
                Producer<String, String> producer =
                        ProducerFixture.producer(cluster, Map.of("max.block.ms", 600_000))) {
            List<PartitionInfo> partitions = producer.partitionsFor(TOPIC);
            assertEquals(
                    List.of(0, 1),
                    partitions.stream().map(PartitionInfo::partition).toList());
            assertEquals(new Node(2, "broker2", 9092), partitions.get(1).leader());
            assertEquals(2, partitions.get(1).replicas().length);
            for (String name : List.of("", ".", "..", "a/b", "__groups", "x".repeat(250))) {
                assertThrows(InvalidTopicException.class, () -> producer.partitionsFor(name), name);
            }
            Integer any = null;
            assertTrue(get(producer.send(new ProducerRecord<>(TOPIC, any, "k", "v")))
                    .hasOffset());
        }
    }

    @Test
    void headersKeepOrderAndDuplicates() {
        Header first = new Header("a", new byte[] {1});
        Header last = new Header("a", null);
        Headers headers = new Headers(List.of(first)).add("b", new byte[0]).add(last);
        assertEquals(List.of(first, last), headers.headers("a"));
        assertEquals(last, headers.lastHeader("a"));
        assertEquals(1, headers.remove("a").toArray().length);
        assertNull(headers.lastHeader("a"));
        assertEquals(new Headers(), headers.remove("b"));
    }

    @Test
    void constantsMatchKafka() throws ReflectiveOperationException {
        for (Field ours : ProducerConfig.class.getFields()) {
            if (ours.getType() == String.class) {
                Class<?> owner = ours.getName().equals("METADATA_RECOVERY_STRATEGY_CONFIG")
                        ? CommonClientConfigs.class
                        : org.apache.kafka.clients.producer.ProducerConfig.class;
                Field theirs = owner.getField(ours.getName());
                assertEquals(theirs.get(null), ours.get(null));
            }
        }
    }

    @Test
    void optionsThatAPluginReadsCauseNoWarning() {
        OptionValues values = ProducerConfig.TABLE.read(Map.of("bootstrap.servers", "a:1", "registry.url", "u"));
        assertFalse(values.warnings().isEmpty());
        assertEquals("u", values.originals().get("registry.url"));
        assertEquals(List.of(), values.warnings());
    }

    @Test
    void rejectsSecureListenerNames() {
        assertThrows(ConfigException.class, () -> ProducerConfig.TABLE.read(Map.of("bootstrap.servers", "SSL://a:1")));
    }
}
