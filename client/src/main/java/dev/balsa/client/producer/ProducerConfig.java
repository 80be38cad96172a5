package dev.balsa.client.producer;

import static dev.balsa.client.config.ClientKeys.choice;
import static dev.balsa.client.config.ClientKeys.count;
import static dev.balsa.client.config.ClientKeys.flag;
import static dev.balsa.client.config.ClientKeys.instance;
import static dev.balsa.client.config.ClientKeys.label;
import static dev.balsa.client.config.ClientKeys.range;
import static dev.balsa.client.config.ClientKeys.requiredList;
import static dev.balsa.client.config.ClientKeys.text;

import dev.balsa.client.config.ClientKeys;
import dev.balsa.client.config.OptionTable;
import dev.balsa.client.serialization.Serializer;
import dev.balsa.common.config.ConfigKey;
import java.util.List;
import java.util.stream.Stream;

/** Configuration of {@link BalsaProducer}. Names and semantics follow Kafka, so existing files can be reused. */
public final class ProducerConfig {
    public static final String BOOTSTRAP_SERVERS_CONFIG = "bootstrap.servers";
    public static final String CLIENT_ID_CONFIG = "client.id";
    public static final String CLIENT_DNS_LOOKUP_CONFIG = "client.dns.lookup";
    public static final String ACKS_CONFIG = "acks";
    public static final String BUFFER_MEMORY_CONFIG = "buffer.memory";
    public static final String MAX_BLOCK_MS_CONFIG = "max.block.ms";
    public static final String COMPRESSION_TYPE_CONFIG = "compression.type";
    public static final String COMPRESSION_GZIP_LEVEL_CONFIG = "compression.gzip.level";
    public static final String COMPRESSION_LZ4_LEVEL_CONFIG = "compression.lz4.level";
    public static final String COMPRESSION_ZSTD_LEVEL_CONFIG = "compression.zstd.level";
    public static final String ENABLE_IDEMPOTENCE_CONFIG = "enable.idempotence";
    public static final String MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION = "max.in.flight.requests.per.connection";
    public static final String RETRIES_CONFIG = "retries";
    public static final String RETRY_BACKOFF_MS_CONFIG = "retry.backoff.ms";
    public static final String RETRY_BACKOFF_MAX_MS_CONFIG = "retry.backoff.max.ms";
    public static final String DELIVERY_TIMEOUT_MS_CONFIG = "delivery.timeout.ms";
    public static final String REQUEST_TIMEOUT_MS_CONFIG = "request.timeout.ms";
    public static final String BATCH_SIZE_CONFIG = "batch.size";
    public static final String LINGER_MS_CONFIG = "linger.ms";
    public static final String MAX_REQUEST_SIZE_CONFIG = "max.request.size";
    public static final String KEY_SERIALIZER_CLASS_CONFIG = "key.serializer";
    public static final String VALUE_SERIALIZER_CLASS_CONFIG = "value.serializer";
    public static final String PARTITIONER_CLASS_CONFIG = "partitioner.class";
    public static final String PARTITIONER_IGNORE_KEYS_CONFIG = "partitioner.ignore.keys";
    public static final String PARTITIONER_ADAPTIVE_PARTITIONING_ENABLE_CONFIG =
            "partitioner.adaptive.partitioning.enable";
    public static final String PARTITIONER_AVAILABILITY_TIMEOUT_MS_CONFIG = "partitioner.availability.timeout.ms";
    public static final String METADATA_MAX_AGE_CONFIG = "metadata.max.age.ms";
    public static final String METADATA_MAX_IDLE_CONFIG = "metadata.max.idle.ms";
    public static final String METADATA_RECOVERY_STRATEGY_CONFIG = "metadata.recovery.strategy";
    public static final String RECONNECT_BACKOFF_MS_CONFIG = "reconnect.backoff.ms";
    public static final String RECONNECT_BACKOFF_MAX_MS_CONFIG = "reconnect.backoff.max.ms";
    public static final String TRANSACTIONAL_ID_CONFIG = "transactional.id";
    public static final String TRANSACTION_TIMEOUT_CONFIG = "transaction.timeout.ms";

    // Recognized so that Kafka programs compile; see KafkaOnlyOptions for their effect.
    public static final String CONNECTIONS_MAX_IDLE_MS_CONFIG = "connections.max.idle.ms";
    public static final String INTERCEPTOR_CLASSES_CONFIG = "interceptor.classes";
    public static final String METRIC_REPORTER_CLASSES_CONFIG = "metric.reporters";
    public static final String RECEIVE_BUFFER_CONFIG = "receive.buffer.bytes";
    public static final String SEND_BUFFER_CONFIG = "send.buffer.bytes";

    static final String CANONICAL_BOOTSTRAP = "resolve_canonical_bootstrap_servers_only";
    static final String REBOOTSTRAP = "rebootstrap";
    private static final String USE_ALL_DNS_IPS = "use_all_dns_ips";

    public static final OptionTable TABLE = new OptionTable(
                    Stream.of(connection(), batching(), failures(), records())
                            .flatMap(List::stream)
                            .toList(),
                    KafkaOnlyOptions.LIST)
            .withSecurity();

    private ProducerConfig() {}

    private static List<ConfigKey<?>> connection() {
        return List.of(
                requiredList(
                        BOOTSTRAP_SERVERS_CONFIG,
                        "comma-separated host:port list of brokers for the initial connection"),
                ClientKeys.SINGLE_ADDRESS,
                choice(
                        CLIENT_DNS_LOOKUP_CONFIG,
                        USE_ALL_DNS_IPS,
                        List.of(USE_ALL_DNS_IPS, CANONICAL_BOOTSTRAP),
                        "all addresses of a host are tried in turn; canonical names (for Kerberos) are not supported"),
                label(CLIENT_ID_CONFIG, "name of this client in logs and metrics; empty: producer-N"),
                choice(
                        ACKS_CONFIG,
                        "all",
                        List.of("all", "-1", "0", "1"),
                        "durability required for an acknowledgement: 0 accepted, 1 on the leader's disk, all on "
                                + "the disks of a majority"),
                range(
                        METADATA_MAX_AGE_CONFIG,
                        300_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum age of cached metadata before it is refreshed"),
                range(
                        METADATA_MAX_IDLE_CONFIG,
                        300_000,
                        5_000,
                        Long.MAX_VALUE,
                        "idle time after which a topic's metadata is evicted"),
                choice(
                        METADATA_RECOVERY_STRATEGY_CONFIG,
                        REBOOTSTRAP,
                        List.of(REBOOTSTRAP, "none"),
                        "whether to fall back to bootstrap.servers when no known broker responds"));
    }

    private static List<ConfigKey<?>> batching() {
        return List.of(
                range(
                        BUFFER_MEMORY_CONFIG,
                        32L << 20,
                        0,
                        Long.MAX_VALUE,
                        "total bytes available for buffering unacknowledged records"),
                range(
                        MAX_BLOCK_MS_CONFIG,
                        60_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum time that send() blocks for metadata or buffer memory, and a transaction method for its result"),
                count(BATCH_SIZE_CONFIG, 64 << 10, 0, "maximum batch size per partition in bytes; 0 disables batching"),
                range(
                        LINGER_MS_CONFIG,
                        0,
                        0,
                        Long.MAX_VALUE,
                        "time a partial batch waits for more records; with 0, records accumulate while the "
                                + "previous batch is in flight"),
                count(
                        MAX_REQUEST_SIZE_CONFIG,
                        1 << 20,
                        0,
                        "maximum size of a request, and thus of a record, in bytes before compression"),
                choice(
                        COMPRESSION_TYPE_CONFIG,
                        "none",
                        List.of("none", "gzip", "snappy", "lz4", "zstd"),
                        "compression codec for batches"),
                range(COMPRESSION_GZIP_LEVEL_CONFIG, -1, -1, 9, "gzip level, 1 to 9; -1 is the library default"),
                range(COMPRESSION_LZ4_LEVEL_CONFIG, 9, 1, 17, "lz4 level; 9 selects the fast compressor"),
                range(COMPRESSION_ZSTD_LEVEL_CONFIG, 3, -131_072, 22, "zstd compression level"));
    }

    private static List<ConfigKey<?>> failures() {
        return List.of(
                flag(
                        ENABLE_IDEMPOTENCE_CONFIG,
                        true,
                        "deduplicate retries and preserve order; requires acks = all, retries > 0 and at most 5 "
                                + "in flight; unless it is set, other acks or no retries disable it with a warning"),
                count(
                        MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION,
                        5,
                        1,
                        "maximum in-flight requests per broker and per partition; an unavailable partition delays"
                                + " the others on its broker only briefly"),
                count(RETRIES_CONFIG, Integer.MAX_VALUE, 0, "maximum number of retries, within delivery.timeout.ms"),
                range(
                        RETRY_BACKOFF_MS_CONFIG,
                        100,
                        0,
                        Long.MAX_VALUE,
                        "initial retry backoff; doubles per failure, with 20 % jitter"),
                range(RETRY_BACKOFF_MAX_MS_CONFIG, 1_000, 0, Long.MAX_VALUE, "maximum retry backoff"),
                range(
                        RECONNECT_BACKOFF_MS_CONFIG,
                        50,
                        0,
                        Long.MAX_VALUE,
                        "initial reconnect backoff; doubles per failure, with 20 % jitter"),
                range(
                        RECONNECT_BACKOFF_MAX_MS_CONFIG,
                        1_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum reconnect backoff; if only reconnect.backoff.ms is set, the backoff is constant"),
                count(
                        DELIVERY_TIMEOUT_MS_CONFIG,
                        120_000,
                        0,
                        "time from send() to success or failure, all retries included"),
                count(REQUEST_TIMEOUT_MS_CONFIG, 30_000, 0, "maximum time to wait for a response"),
                text(
                        TRANSACTIONAL_ID_CONFIG,
                        "enables transactions, and fences earlier producers with the same id; at most 249 bytes; requires idempotence"),
                count(
                        TRANSACTION_TIMEOUT_CONFIG,
                        60_000,
                        1,
                        "time from a transaction's first write until the coordinator aborts it; at most the brokers' transaction.max.timeout.ms"));
    }

    private static List<ConfigKey<?>> records() {
        return List.of(
                instance(KEY_SERIALIZER_CLASS_CONFIG, Serializer.class, "serializer for keys"),
                instance(VALUE_SERIALIZER_CLASS_CONFIG, Serializer.class, "serializer for values"),
                instance(
                        PARTITIONER_CLASS_CONFIG,
                        Partitioner.class,
                        "custom partitioner; the default hashes the key and is sticky for records without one"),
                flag(PARTITIONER_IGNORE_KEYS_CONFIG, false, "ignore keys when choosing a partition"),
                flag(
                        PARTITIONER_ADAPTIVE_PARTITIONING_ENABLE_CONFIG,
                        true,
                        "send more keyless records to partitions with shorter queues"),
                range(
                        PARTITIONER_AVAILABILITY_TIMEOUT_MS_CONFIG,
                        0,
                        0,
                        Long.MAX_VALUE,
                        "keyless records avoid a partition whose queue time exceeds this; 0 disables the check"));
    }
}
