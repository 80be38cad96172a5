package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.config.ClientKeys;
import dev.balsa.client.config.ConfigException;
import dev.balsa.client.config.OptionValues;
import dev.balsa.client.config.SecurityOptions;
import dev.balsa.client.net.BootstrapServers;
import dev.balsa.common.config.ConfigKey;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares every option's name, default and limits with Kafka's client. */
class KafkaOptionsTest {
    /**
     * The test case for one option.
     *
     * @param otherDefault Balsa's default if it intentionally differs, otherwise empty
     * @param good values that both accept
     * @param bad values that both reject
     * @param stricter values that only Balsa rejects
     */
    private record Row(String name, String otherDefault, List<?> good, List<?> bad, List<?> stricter) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static Row row(String name, List<?> good, List<?> bad) {
        return new Row(name, "", good, bad, List.of());
    }

    private static final long LONG_MAX = Long.MAX_VALUE;
    private static final int INT_MAX = Integer.MAX_VALUE;

    static Stream<Row> rows() {
        return Stream.of(
                row("bootstrap.servers", List.of("localhost:1", "localhost:1,127.0.0.1:65535"), List.of()),
                new Row(
                        "client.dns.lookup",
                        "",
                        List.of("use_all_dns_ips"),
                        List.of("default", ""),
                        List.of("resolve_canonical_bootstrap_servers_only")),
                row("client.id", List.of("", "me"), List.of()),
                row("acks", List.of("all", "-1", "0", "1"), List.of("2", "", "quorum")),
                row("buffer.memory", List.of(0, LONG_MAX, "1000"), List.of(-1, "x", "1.5")),
                row("max.block.ms", List.of(0, LONG_MAX), List.of(-1, "soon")),
                row("compression.type", List.of("none", "gzip", "snappy", "lz4", "zstd"), List.of("brotli", "")),
                row("compression.gzip.level", List.of(-1, 1, 9), List.of(0, 10, -2)),
                row("compression.lz4.level", List.of(1, 17), List.of(0, 18)),
                row("compression.zstd.level", List.of(-131_072, 22), List.of(-131_073, 23)),
                row("enable.idempotence", List.of(true, "false", "TRUE"), List.of("yes", "", 1)),
                row("max.in.flight.requests.per.connection", List.of(1, 5), List.of(0, 6)),
                row("retries", List.of(0, 1, INT_MAX), List.of(-1, 1L + INT_MAX)),
                row("retry.backoff.ms", List.of(0, LONG_MAX), List.of(-1)),
                row("retry.backoff.max.ms", List.of(0, LONG_MAX), List.of(-1)),
                row("reconnect.backoff.ms", List.of(0, LONG_MAX), List.of(-1)),
                row("reconnect.backoff.max.ms", List.of(0, LONG_MAX), List.of(-1)),
                // Kafka also rejects the last two, but only after parsing its configuration.
                new Row(
                        "delivery.timeout.ms",
                        "",
                        List.of(60_000, INT_MAX),
                        List.of(-1, 1L + INT_MAX),
                        List.of(0, 29_999)),
                row("request.timeout.ms", List.of(0, INT_MAX / 2), List.of(-1)),
                new Row("batch.size", "65536", List.of(0, 1, INT_MAX), List.of(-1), List.of()),
                new Row("linger.ms", "0", List.of(0, 1000), List.of(-1), List.of()),
                row("max.request.size", List.of(0, INT_MAX), List.of(-1)),
                row("key.serializer", List.of(KAFKA_STRING), List.of("no.such.Class", 7)),
                row("value.serializer", List.of(KAFKA_STRING), List.of("no.such.Class", 7)),
                row(
                        "partitioner.class",
                        List.of("org.apache.kafka.clients.producer.RoundRobinPartitioner"),
                        List.of("no.such.Class")),
                row("partitioner.ignore.keys", List.of(true, false), List.of("maybe")),
                row("partitioner.adaptive.partitioning.enable", List.of(true, false), List.of("maybe")),
                row("partitioner.availability.timeout.ms", List.of(0, LONG_MAX), List.of(-1)),
                row("metadata.max.age.ms", List.of(0, LONG_MAX), List.of(-1)),
                row("metadata.max.idle.ms", List.of(5_000, LONG_MAX), List.of(4_999)),
                row("metadata.recovery.strategy", List.of("rebootstrap", "none", "NONE"), List.of("both", "")),
                new Row(
                        "transaction.timeout.ms",
                        "",
                        List.of(1, 60_000, Integer.MAX_VALUE),
                        List.of("soon"),
                        List.of(0, -1)),
                new Row("transactional.id", "", List.of("mine"), List.of(""), List.of("x".repeat(250))));
    }

    private static final String KAFKA_STRING = "org.apache.kafka.common.serialization.StringSerializer";

    private static Map<String, Object> given(String name, Object value) {
        Map<String, Object> given = new HashMap<>();
        given.put("bootstrap.servers", "localhost:9092");
        given.put("key.serializer", KAFKA_STRING);
        given.put("value.serializer", KAFKA_STRING);
        given.put(name, value);
        return given;
    }

    private static ProducerSettings ours(Map<String, Object> given) {
        return ProducerSettings.of(ProducerConfig.TABLE.read(given), LoggerFactory.getLogger(KafkaOptionsTest.class));
    }

    /** Runs Kafka's config validation without connecting. */
    private static final class KafkaConfig extends org.apache.kafka.clients.producer.ProducerConfig {
        KafkaConfig(Map<String, Object> given) {
            super(new HashMap<>(given));
        }
    }

    @ParameterizedTest
    @MethodSource("rows")
    void limitsMatchKafka(Row row) {
        for (Object good : row.good()) {
            assertDoesNotThrow(() -> new KafkaConfig(given(row.name(), good)), "Kafka rejects " + good);
            assertDoesNotThrow(() -> ours(given(row.name(), good)), "Balsa rejects " + good);
        }
        for (Object bad : row.bad()) {
            assertThrows(
                    org.apache.kafka.common.config.ConfigException.class,
                    () -> new KafkaConfig(given(row.name(), bad)),
                    "Kafka accepts " + bad);
            assertRejected(row.name(), bad);
        }
        for (Object stricter : row.stricter()) {
            assertDoesNotThrow(() -> new KafkaConfig(given(row.name(), stricter)), "Kafka rejects " + stricter);
            assertRejected(row.name(), stricter);
        }
    }

    private static void assertRejected(String name, Object value) {
        ConfigException rejected =
                assertThrows(ConfigException.class, () -> ours(given(name, value)), "Balsa accepts " + value);
        assertTrue(String.valueOf(rejected.getMessage()).contains(name), rejected.getMessage());
    }

    @ParameterizedTest
    @MethodSource("rows")
    void defaultsMatchKafkaUnlessListed(Row row) {
        ConfigKey<?> ours = ProducerConfig.TABLE.options().stream()
                .filter(option -> option.name().equals(row.name()))
                .findAny()
                .orElseThrow();
        ConfigDef.ConfigKey theirs = org.apache.kafka.clients.producer.ProducerConfig.configDef()
                .configKeys()
                .get(row.name());
        assertNotNull(theirs, row.name());
        if (!row.otherDefault().isEmpty()) {
            assertEquals(row.otherDefault(), ours.defaultText());
        } else if (ours.defaultText() == null) {
            assertTrue(!theirs.hasDefault() || theirs.defaultValue == null, row.name());
        } else {
            assertEquals(String.valueOf(theirs.defaultValue), ours.defaultText());
        }
    }

    @Test
    void everyOptionHasARow() {
        Set<String> rows = new TreeSet<>(rows().map(Row::name).toList());
        Set<String> options = new TreeSet<>(
                ProducerConfig.TABLE.options().stream().map(ConfigKey::name).toList());
        SecurityOptions.KEYS.forEach(key -> options.remove(key.name()));
        // Kafka has no such option.
        options.remove(ClientKeys.SINGLE_ADDRESS.name());
        assertEquals(options, rows);
    }

    /** Every Kafka option is either supported or has a specific explanation. */
    @Test
    void recognizesEveryKafkaOption() {
        for (String name : org.apache.kafka.clients.producer.ProducerConfig.configNames()) {
            OptionValues values;
            try {
                values = ProducerConfig.TABLE.read(given(name, "1"));
            } catch (ConfigException e) {
                continue;
            }
            assertTrue(values.warnings().stream().noneMatch(w -> w.contains("unknown")), values.warnings()::toString);
        }
    }

    @Test
    void acceptsKafkaConfigFile() {
        Properties file = new Properties();
        new LinkedHashMap<>(Map.of(
                        "bootstrap.servers", "localhost:9092",
                        "acks", "all",
                        "key.serializer", "org.apache.kafka.common.serialization.LongSerializer",
                        "value.serializer", "org.apache.kafka.common.serialization.ByteArraySerializer",
                        "compression.type", "zstd",
                        "linger.ms", "20",
                        "batch.size", "131072",
                        "security.protocol", "PLAINTEXT",
                        "receive.buffer.bytes", "65536"))
                .forEach(file::setProperty);
        file.setProperty("interceptor.classes", "");
        file.setProperty("metric.reporters", "org.example.Reporter");
        OptionValues values = ProducerConfig.TABLE.read(file);
        assertEquals(
                20,
                ProducerSettings.of(values, LoggerFactory.getLogger(KafkaOptionsTest.class))
                        .lingerMs());
        assertEquals(2, values.warnings().size(), values.warnings().toString());
        assertTrue(values.warnings().stream()
                .anyMatch(w -> w.contains("metric.reporters") && w.contains("no effect") && w.contains("metrics()")));
    }

    @Test
    void rejectsUnsupportedDataAndSecurityOptions() {
        for (Map.Entry<String, String> option : Map.of(
                        "security.protocol", "TLS",
                        "interceptor.classes", "org.example.Masking",
                        "config.providers", "file",
                        "transaction.two.phase.commit.enable", "true")
                .entrySet()) {
            assertRejected(option.getKey(), option.getValue());
        }
    }

    @Test
    void requiresOneResolvableBootstrapHost() {
        Logger log = LoggerFactory.getLogger(KafkaOptionsTest.class);
        List<String> addresses = List.of("gone:1", "here:2");
        assertDoesNotThrow(
                () -> BootstrapServers.requireAnyResolvable("bootstrap.servers", addresses, "here"::equals, log));
        ConfigException rejected = assertThrows(
                ConfigException.class,
                () -> BootstrapServers.requireAnyResolvable("bootstrap.servers", addresses, host -> false, log));
        assertTrue(String.valueOf(rejected.getMessage()).contains("gone:1"), rejected.getMessage());
        assertTrue(BootstrapServers.isResolvable("127.0.0.1"));
    }

    @Test
    void reconnectBackoffIsConstantWithoutMaximum() {
        assertEquals(
                new ProducerSettings.BackoffRange(70, 70),
                ours(given("reconnect.backoff.ms", 70)).reconnectBackoff());
        Map<String, Object> both = given("reconnect.backoff.ms", 70);
        both.put("reconnect.backoff.max.ms", 700);
        assertEquals(new ProducerSettings.BackoffRange(70, 700), ours(both).reconnectBackoff());
    }
}
