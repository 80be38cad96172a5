package dev.balsa.client.consumer;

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
import dev.balsa.client.serialization.Deserializer;
import dev.balsa.common.config.ConfigKey;
import java.util.List;
import java.util.stream.Stream;

/** Configuration of {@link BalsaConsumer}. Names and semantics follow Kafka, so existing files can be reused. */
public final class ConsumerConfig {
    public static final String BOOTSTRAP_SERVERS_CONFIG = "bootstrap.servers";
    public static final String CLIENT_ID_CONFIG = "client.id";
    public static final String CLIENT_RACK_CONFIG = "client.rack";
    public static final String CLIENT_DNS_LOOKUP_CONFIG = "client.dns.lookup";
    public static final String GROUP_ID_CONFIG = "group.id";
    public static final String GROUP_INSTANCE_ID_CONFIG = "group.instance.id";
    public static final String GROUP_PROTOCOL_CONFIG = "group.protocol";
    public static final String GROUP_REMOTE_ASSIGNOR_CONFIG = "group.remote.assignor";
    public static final String PARTITION_ASSIGNMENT_STRATEGY_CONFIG = "partition.assignment.strategy";
    public static final String SESSION_TIMEOUT_MS_CONFIG = "session.timeout.ms";
    public static final String HEARTBEAT_INTERVAL_MS_CONFIG = "heartbeat.interval.ms";
    public static final String MAX_POLL_INTERVAL_MS_CONFIG = "max.poll.interval.ms";
    public static final String MAX_POLL_RECORDS_CONFIG = "max.poll.records";
    public static final String ENABLE_AUTO_COMMIT_CONFIG = "enable.auto.commit";
    public static final String AUTO_COMMIT_INTERVAL_MS_CONFIG = "auto.commit.interval.ms";
    public static final String AUTO_OFFSET_RESET_CONFIG = "auto.offset.reset";
    public static final String ISOLATION_LEVEL_CONFIG = "isolation.level";
    public static final String FETCH_MIN_BYTES_CONFIG = "fetch.min.bytes";
    public static final String FETCH_MAX_WAIT_MS_CONFIG = "fetch.max.wait.ms";
    public static final String FETCH_MAX_BYTES_CONFIG = "fetch.max.bytes";
    public static final String MAX_PARTITION_FETCH_BYTES_CONFIG = "max.partition.fetch.bytes";
    public static final String CHECK_CRCS_CONFIG = "check.crcs";
    public static final String REQUEST_TIMEOUT_MS_CONFIG = "request.timeout.ms";
    public static final String DEFAULT_API_TIMEOUT_MS_CONFIG = "default.api.timeout.ms";
    public static final String RETRY_BACKOFF_MS_CONFIG = "retry.backoff.ms";
    public static final String RETRY_BACKOFF_MAX_MS_CONFIG = "retry.backoff.max.ms";
    public static final String METADATA_MAX_AGE_CONFIG = "metadata.max.age.ms";
    public static final String METADATA_RECOVERY_STRATEGY_CONFIG = "metadata.recovery.strategy";
    public static final String KEY_DESERIALIZER_CLASS_CONFIG = "key.deserializer";
    public static final String VALUE_DESERIALIZER_CLASS_CONFIG = "value.deserializer";

    // Kafka options that are ignored, or accepted only with the value that describes this client.
    public static final String ALLOW_AUTO_CREATE_TOPICS_CONFIG = "allow.auto.create.topics";
    public static final String BOOTSTRAP_RESOLVE_TIMEOUT_MS_CONFIG = "bootstrap.resolve.timeout.ms";
    public static final String CONFIG_PROVIDERS_CONFIG = "config.providers";
    public static final String CONNECTIONS_MAX_IDLE_MS_CONFIG = "connections.max.idle.ms";
    public static final String ENABLE_METRICS_PUSH_CONFIG = "enable.metrics.push";
    public static final String EXCLUDE_INTERNAL_TOPICS_CONFIG = "exclude.internal.topics";
    public static final String INTERCEPTOR_CLASSES_CONFIG = "interceptor.classes";
    public static final String METRIC_REPORTER_CLASSES_CONFIG = "metric.reporters";
    public static final String METRICS_NUM_SAMPLES_CONFIG = "metrics.num.samples";
    public static final String METRICS_RECORDING_LEVEL_CONFIG = "metrics.recording.level";
    public static final String METRICS_SAMPLE_WINDOW_MS_CONFIG = "metrics.sample.window.ms";
    public static final String RECEIVE_BUFFER_CONFIG = "receive.buffer.bytes";
    public static final String RECONNECT_BACKOFF_MAX_MS_CONFIG = "reconnect.backoff.max.ms";
    public static final String RECONNECT_BACKOFF_MS_CONFIG = "reconnect.backoff.ms";
    public static final String SECURITY_PROVIDERS_CONFIG = "security.providers";
    public static final String SEND_BUFFER_CONFIG = "send.buffer.bytes";
    public static final String SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS_CONFIG = "socket.connection.setup.timeout.max.ms";
    public static final String SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG = "socket.connection.setup.timeout.ms";

    static final String CANONICAL_BOOTSTRAP = "resolve_canonical_bootstrap_servers_only";
    static final String REBOOTSTRAP = "rebootstrap";
    private static final String USE_ALL_DNS_IPS = "use_all_dns_ips";

    public static final OptionTable TABLE = new OptionTable(
                    Stream.of(connection(), groups(), positions(), fetching(), failures())
                            .flatMap(List::stream)
                            .toList(),
                    KafkaOnlyOptions.LIST)
            .withSecurity();

    private ConsumerConfig() {}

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
                label(
                        CLIENT_ID_CONFIG,
                        "name of this client in logs, metrics and descriptions of groups; empty: consumer-N"),
                range(
                        METADATA_MAX_AGE_CONFIG,
                        300_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum age of cached metadata before it is refreshed"),
                choice(
                        METADATA_RECOVERY_STRATEGY_CONFIG,
                        REBOOTSTRAP,
                        List.of(REBOOTSTRAP, "none"),
                        "whether to fall back to bootstrap.servers when no known broker responds"),
                instance(KEY_DESERIALIZER_CLASS_CONFIG, Deserializer.class, "deserializer for keys"),
                instance(VALUE_DESERIALIZER_CLASS_CONFIG, Deserializer.class, "deserializer for values"));
    }

    private static List<ConfigKey<?>> groups() {
        return List.of(
                text(GROUP_ID_CONFIG, "name of the group that shares partitions and keeps committed offsets"),
                text(
                        GROUP_INSTANCE_ID_CONFIG,
                        "enables static membership: the member keeps its partitions for up to session.timeout.ms "
                                + "while offline"),
                choice(
                        GROUP_PROTOCOL_CONFIG,
                        "consumer",
                        List.of("classic", "consumer"),
                        "both values behave the same: the coordinator assigns partitions"),
                text(
                        GROUP_REMOTE_ASSIGNOR_CONFIG,
                        "name of the server-side assignor; if unset, partition.assignment.strategy applies"),
                new ConfigKey<>(
                        PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
                        ClientKeys.LIST,
                        "range",
                        "server-side assignor: range, roundrobin, sticky or uniform; only the first entry is used"),
                count(SESSION_TIMEOUT_MS_CONFIG, 45_000, 1, "time without a heartbeat after which a member is removed"),
                count(HEARTBEAT_INTERVAL_MS_CONFIG, 3_000, 1, "time between heartbeats; less than session.timeout.ms"),
                count(
                        MAX_POLL_INTERVAL_MS_CONFIG,
                        300_000,
                        1,
                        "maximum time between polls before the member leaves its group"));
    }

    private static List<ConfigKey<?>> positions() {
        return List.of(
                flag(
                        ENABLE_AUTO_COMMIT_CONFIG,
                        true,
                        "periodically commit the offsets returned by poll(); requires group.id and defaults to "
                                + "false without it"),
                count(
                        AUTO_COMMIT_INTERVAL_MS_CONFIG,
                        5_000,
                        0,
                        "time between automatic commits, as long as poll() is called"),
                new ConfigKey<>(
                        AUTO_OFFSET_RESET_CONFIG,
                        ClientKeys.NON_EMPTY,
                        "latest",
                        "start position if there is no valid offset: earliest, latest, none or by_duration:<ISO-8601>"),
                choice(
                        ISOLATION_LEVEL_CONFIG,
                        "read_uncommitted",
                        List.of("read_committed", "read_uncommitted"),
                        "read_committed omits aborted records and stops before the oldest open transaction"));
    }

    private static List<ConfigKey<?>> fetching() {
        return List.of(
                count(MAX_POLL_RECORDS_CONFIG, 500, 1, "maximum number of records returned by one poll()"),
                count(
                        FETCH_MIN_BYTES_CONFIG,
                        1,
                        0,
                        "minimum size of a fetch response, unless fetch.max.wait.ms expires first"),
                count(FETCH_MAX_WAIT_MS_CONFIG, 500, 0, "maximum time a broker waits for fetch.min.bytes"),
                count(
                        FETCH_MAX_BYTES_CONFIG,
                        50 << 20,
                        0,
                        "maximum bytes prefetched across all brokers; a single batch may be larger"),
                count(
                        MAX_PARTITION_FETCH_BYTES_CONFIG,
                        1 << 20,
                        0,
                        "maximum bytes per partition in a fetch response; a single batch may be larger. Unless it is"
                                + " set, a consumer with few partitions raises it to at most 4 MiB"),
                label(
                        CLIENT_RACK_CONFIG,
                        "read from a replica with this broker.rack, even if it is a follower; empty: from leaders"),
                flag(CHECK_CRCS_CONFIG, true, "verify the checksum of every batch"));
    }

    private static List<ConfigKey<?>> failures() {
        return List.of(
                count(REQUEST_TIMEOUT_MS_CONFIG, 30_000, 0, "maximum time to wait for a response"),
                count(DEFAULT_API_TIMEOUT_MS_CONFIG, 60_000, 0, "timeout of calls that take no timeout argument"),
                range(
                        RETRY_BACKOFF_MS_CONFIG,
                        100,
                        0,
                        Long.MAX_VALUE,
                        "initial retry backoff; doubles per failure, with 20 % jitter"),
                range(RETRY_BACKOFF_MAX_MS_CONFIG, 1_000, 0, Long.MAX_VALUE, "maximum retry backoff"));
    }
}
