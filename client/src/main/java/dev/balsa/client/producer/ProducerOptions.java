package dev.balsa.client.producer;

import static dev.balsa.client.config.ClientKeys.choice;
import static dev.balsa.client.config.ClientKeys.count;
import static dev.balsa.client.config.ClientKeys.flag;
import static dev.balsa.client.config.ClientKeys.instance;
import static dev.balsa.client.config.ClientKeys.label;
import static dev.balsa.client.config.ClientKeys.range;
import static dev.balsa.client.config.ClientKeys.requiredList;
import static dev.balsa.client.config.ClientKeys.text;

import dev.balsa.client.config.OptionTable;
import dev.balsa.client.serialization.Serializer;
import dev.balsa.common.config.ConfigKey;
import java.util.List;
import java.util.stream.Stream;

/** Configuration of {@link BalsaProducer}. Names and semantics follow Kafka, so existing files can be reused. */
public final class ProducerOptions {
    public static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
    public static final String CLIENT_ID = "client.id";
    public static final String CLIENT_DNS_LOOKUP = "client.dns.lookup";
    public static final String ACKS = "acks";
    public static final String BUFFER_MEMORY = "buffer.memory";
    public static final String MAX_BLOCK_MS = "max.block.ms";
    public static final String COMPRESSION_TYPE = "compression.type";
    public static final String COMPRESSION_GZIP_LEVEL = "compression.gzip.level";
    public static final String COMPRESSION_LZ4_LEVEL = "compression.lz4.level";
    public static final String COMPRESSION_ZSTD_LEVEL = "compression.zstd.level";
    public static final String ENABLE_IDEMPOTENCE = "enable.idempotence";
    public static final String MAX_IN_FLIGHT = "max.in.flight.requests.per.connection";
    public static final String RETRIES = "retries";
    public static final String RETRY_BACKOFF_MS = "retry.backoff.ms";
    public static final String RETRY_BACKOFF_MAX_MS = "retry.backoff.max.ms";
    public static final String DELIVERY_TIMEOUT_MS = "delivery.timeout.ms";
    public static final String REQUEST_TIMEOUT_MS = "request.timeout.ms";
    public static final String BATCH_SIZE = "batch.size";
    public static final String LINGER_MS = "linger.ms";
    public static final String MAX_REQUEST_SIZE = "max.request.size";
    public static final String KEY_SERIALIZER = "key.serializer";
    public static final String VALUE_SERIALIZER = "value.serializer";
    public static final String PARTITIONER_CLASS = "partitioner.class";
    public static final String PARTITIONER_IGNORE_KEYS = "partitioner.ignore.keys";
    public static final String PARTITIONER_ADAPTIVE = "partitioner.adaptive.partitioning.enable";
    public static final String PARTITIONER_AVAILABILITY_TIMEOUT_MS = "partitioner.availability.timeout.ms";
    public static final String METADATA_MAX_AGE_MS = "metadata.max.age.ms";
    public static final String METADATA_MAX_IDLE_MS = "metadata.max.idle.ms";
    public static final String METADATA_RECOVERY_STRATEGY = "metadata.recovery.strategy";
    public static final String RECONNECT_BACKOFF_MS = "reconnect.backoff.ms";
    public static final String RECONNECT_BACKOFF_MAX_MS = "reconnect.backoff.max.ms";
    public static final String TRANSACTIONAL_ID = "transactional.id";

    static final String CANONICAL_BOOTSTRAP = "resolve_canonical_bootstrap_servers_only";
    static final String REBOOTSTRAP = "rebootstrap";
    private static final String USE_ALL_DNS_IPS = "use_all_dns_ips";

    public static final OptionTable TABLE = new OptionTable(
            Stream.of(connection(), batching(), failures(), records())
                    .flatMap(List::stream)
                    .toList(),
            KafkaOnlyOptions.LIST);

    private ProducerOptions() {}

    private static List<ConfigKey<?>> connection() {
        return List.of(
                requiredList(BOOTSTRAP_SERVERS, "comma-separated host:port list of brokers for the initial connection"),
                choice(
                        CLIENT_DNS_LOOKUP,
                        USE_ALL_DNS_IPS,
                        List.of(USE_ALL_DNS_IPS, CANONICAL_BOOTSTRAP),
                        "all addresses of a host are tried in turn; canonical names (for Kerberos) are not supported"),
                label(CLIENT_ID, "name of this client in logs and metrics; empty: producer-N"),
                choice(
                        ACKS,
                        "all",
                        List.of("all", "-1", "0", "1"),
                        "durability required for an acknowledgement: 0 accepted, 1 on the leader's disk, all on "
                                + "the disks of a majority"),
                range(
                        METADATA_MAX_AGE_MS,
                        300_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum age of cached metadata before it is refreshed"),
                range(
                        METADATA_MAX_IDLE_MS,
                        300_000,
                        5_000,
                        Long.MAX_VALUE,
                        "idle time after which a topic's metadata is evicted"),
                choice(
                        METADATA_RECOVERY_STRATEGY,
                        REBOOTSTRAP,
                        List.of(REBOOTSTRAP, "none"),
                        "whether to fall back to bootstrap.servers when no known broker responds"));
    }

    private static List<ConfigKey<?>> batching() {
        return List.of(
                range(
                        BUFFER_MEMORY,
                        32L << 20,
                        0,
                        Long.MAX_VALUE,
                        "total bytes available for buffering unacknowledged records"),
                range(
                        MAX_BLOCK_MS,
                        60_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum time send() blocks for metadata or buffer memory"),
                count(BATCH_SIZE, 64 << 10, 0, "maximum batch size per partition in bytes; 0 disables batching"),
                range(
                        LINGER_MS,
                        0,
                        0,
                        Long.MAX_VALUE,
                        "time a partial batch waits for more records; with 0, records accumulate while the "
                                + "previous batch is in flight"),
                count(
                        MAX_REQUEST_SIZE,
                        1 << 20,
                        0,
                        "maximum size of a request, and thus of a record, in bytes before compression"),
                choice(
                        COMPRESSION_TYPE,
                        "none",
                        List.of("none", "gzip", "snappy", "lz4", "zstd"),
                        "compression codec for batches"),
                range(COMPRESSION_GZIP_LEVEL, -1, -1, 9, "gzip level, 1 to 9; -1 is the library default"),
                range(COMPRESSION_LZ4_LEVEL, 9, 1, 17, "lz4 level; 9 selects the fast compressor"),
                range(COMPRESSION_ZSTD_LEVEL, 3, -131_072, 22, "zstd compression level"));
    }

    private static List<ConfigKey<?>> failures() {
        return List.of(
                flag(
                        ENABLE_IDEMPOTENCE,
                        true,
                        "deduplicate retries and preserve order; requires acks = all, retries > 0 and at most 5 "
                                + "in flight, and is never disabled implicitly"),
                count(
                        MAX_IN_FLIGHT,
                        5,
                        1,
                        "maximum in-flight requests per broker and per partition; an unavailable partition delays"
                                + " the others on its broker only briefly"),
                count(RETRIES, Integer.MAX_VALUE, 0, "maximum number of retries, within delivery.timeout.ms"),
                range(
                        RETRY_BACKOFF_MS,
                        100,
                        0,
                        Long.MAX_VALUE,
                        "initial retry backoff; doubles per failure, with 20 % jitter"),
                range(RETRY_BACKOFF_MAX_MS, 1_000, 0, Long.MAX_VALUE, "maximum retry backoff"),
                range(
                        RECONNECT_BACKOFF_MS,
                        50,
                        0,
                        Long.MAX_VALUE,
                        "initial reconnect backoff; doubles per failure, with 20 % jitter"),
                range(
                        RECONNECT_BACKOFF_MAX_MS,
                        1_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum reconnect backoff; if only reconnect.backoff.ms is set, the backoff is constant"),
                count(DELIVERY_TIMEOUT_MS, 120_000, 0, "time from send() to success or failure, all retries included"),
                count(REQUEST_TIMEOUT_MS, 30_000, 0, "maximum time to wait for a response"),
                text(TRANSACTIONAL_ID, "not supported: this client has no transactions"));
    }

    private static List<ConfigKey<?>> records() {
        return List.of(
                instance(KEY_SERIALIZER, Serializer.class, "serializer for keys"),
                instance(VALUE_SERIALIZER, Serializer.class, "serializer for values"),
                instance(
                        PARTITIONER_CLASS,
                        Partitioner.class,
                        "custom partitioner; the default hashes the key and is sticky for records without one"),
                flag(PARTITIONER_IGNORE_KEYS, false, "ignore keys when choosing a partition"),
                flag(PARTITIONER_ADAPTIVE, true, "send more keyless records to partitions with shorter queues"),
                range(
                        PARTITIONER_AVAILABILITY_TIMEOUT_MS,
                        0,
                        0,
                        Long.MAX_VALUE,
                        "keyless records avoid a partition whose queue time exceeds this; 0 disables the check"));
    }
}
