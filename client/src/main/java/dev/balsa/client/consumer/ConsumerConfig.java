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
public final class ConsumerOptions {
    public static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
    public static final String CLIENT_ID = "client.id";
    public static final String CLIENT_DNS_LOOKUP = "client.dns.lookup";
    public static final String GROUP_ID = "group.id";
    public static final String GROUP_INSTANCE_ID = "group.instance.id";
    public static final String GROUP_PROTOCOL = "group.protocol";
    public static final String GROUP_REMOTE_ASSIGNOR = "group.remote.assignor";
    public static final String PARTITION_ASSIGNMENT_STRATEGY = "partition.assignment.strategy";
    public static final String SESSION_TIMEOUT_MS = "session.timeout.ms";
    public static final String HEARTBEAT_INTERVAL_MS = "heartbeat.interval.ms";
    public static final String MAX_POLL_INTERVAL_MS = "max.poll.interval.ms";
    public static final String MAX_POLL_RECORDS = "max.poll.records";
    public static final String ENABLE_AUTO_COMMIT = "enable.auto.commit";
    public static final String AUTO_COMMIT_INTERVAL_MS = "auto.commit.interval.ms";
    public static final String AUTO_OFFSET_RESET = "auto.offset.reset";
    public static final String ISOLATION_LEVEL = "isolation.level";
    public static final String FETCH_MIN_BYTES = "fetch.min.bytes";
    public static final String FETCH_MAX_WAIT_MS = "fetch.max.wait.ms";
    public static final String FETCH_MAX_BYTES = "fetch.max.bytes";
    public static final String MAX_PARTITION_FETCH_BYTES = "max.partition.fetch.bytes";
    public static final String CHECK_CRCS = "check.crcs";
    public static final String REQUEST_TIMEOUT_MS = "request.timeout.ms";
    public static final String DEFAULT_API_TIMEOUT_MS = "default.api.timeout.ms";
    public static final String RETRY_BACKOFF_MS = "retry.backoff.ms";
    public static final String RETRY_BACKOFF_MAX_MS = "retry.backoff.max.ms";
    public static final String METADATA_MAX_AGE_MS = "metadata.max.age.ms";
    public static final String METADATA_RECOVERY_STRATEGY = "metadata.recovery.strategy";
    public static final String KEY_DESERIALIZER = "key.deserializer";
    public static final String VALUE_DESERIALIZER = "value.deserializer";

    static final String CANONICAL_BOOTSTRAP = "resolve_canonical_bootstrap_servers_only";
    static final String REBOOTSTRAP = "rebootstrap";
    private static final String USE_ALL_DNS_IPS = "use_all_dns_ips";

    public static final OptionTable TABLE = new OptionTable(
            Stream.of(connection(), groups(), positions(), fetching(), failures())
                    .flatMap(List::stream)
                    .toList(),
            KafkaOnlyOptions.LIST);

    private ConsumerOptions() {}

    private static List<ConfigKey<?>> connection() {
        return List.of(
                requiredList(BOOTSTRAP_SERVERS, "comma-separated host:port list of brokers for the initial connection"),
                choice(
                        CLIENT_DNS_LOOKUP,
                        USE_ALL_DNS_IPS,
                        List.of(USE_ALL_DNS_IPS, CANONICAL_BOOTSTRAP),
                        "all addresses of a host are tried in turn; canonical names (for Kerberos) are not supported"),
                label(CLIENT_ID, "name of this client in logs, metrics and descriptions of groups; empty: consumer-N"),
                range(
                        METADATA_MAX_AGE_MS,
                        300_000,
                        0,
                        Long.MAX_VALUE,
                        "maximum age of cached metadata before it is refreshed"),
                choice(
                        METADATA_RECOVERY_STRATEGY,
                        REBOOTSTRAP,
                        List.of(REBOOTSTRAP, "none"),
                        "whether to fall back to bootstrap.servers when no known broker responds"),
                instance(KEY_DESERIALIZER, Deserializer.class, "deserializer for keys"),
                instance(VALUE_DESERIALIZER, Deserializer.class, "deserializer for values"));
    }

    private static List<ConfigKey<?>> groups() {
        return List.of(
                text(GROUP_ID, "name of the group that shares partitions and keeps committed offsets"),
                text(
                        GROUP_INSTANCE_ID,
                        "enables static membership: the member keeps its partitions for up to session.timeout.ms "
                                + "while offline"),
                choice(
                        GROUP_PROTOCOL,
                        "consumer",
                        List.of("classic", "consumer"),
                        "both values behave the same: the coordinator assigns partitions"),
                text(
                        GROUP_REMOTE_ASSIGNOR,
                        "name of the server-side assignor; if unset, partition.assignment.strategy applies"),
                new ConfigKey<>(
                        PARTITION_ASSIGNMENT_STRATEGY,
                        ClientKeys.LIST,
                        "range",
                        "server-side assignor: range, roundrobin, sticky or uniform; only the first entry is used"),
                count(SESSION_TIMEOUT_MS, 45_000, 1, "time without a heartbeat after which a member is removed"),
                count(HEARTBEAT_INTERVAL_MS, 3_000, 1, "time between heartbeats; less than session.timeout.ms"),
                count(
                        MAX_POLL_INTERVAL_MS,
                        300_000,
                        1,
                        "maximum time between polls before the member leaves its group"));
    }

    private static List<ConfigKey<?>> positions() {
        return List.of(
                flag(
                        ENABLE_AUTO_COMMIT,
                        true,
                        "periodically commit the offsets returned by poll(); requires group.id and defaults to "
                                + "false without it"),
                count(AUTO_COMMIT_INTERVAL_MS, 5_000, 0, "time between automatic commits, as long as poll() is called"),
                new ConfigKey<>(
                        AUTO_OFFSET_RESET,
                        ClientKeys.NON_EMPTY,
                        "latest",
                        "start position if there is no valid offset: earliest, latest, none or by_duration:<ISO-8601>"),
                choice(
                        ISOLATION_LEVEL,
                        "read_uncommitted",
                        List.of("read_committed", "read_uncommitted"),
                        "has no effect, since transactions are not supported"));
    }

    private static List<ConfigKey<?>> fetching() {
        return List.of(
                count(MAX_POLL_RECORDS, 500, 1, "maximum number of records returned by one poll()"),
                count(
                        FETCH_MIN_BYTES,
                        1,
                        0,
                        "minimum size of a fetch response, unless fetch.max.wait.ms expires first"),
                count(FETCH_MAX_WAIT_MS, 500, 0, "maximum time a broker waits for fetch.min.bytes"),
                count(
                        FETCH_MAX_BYTES,
                        50 << 20,
                        0,
                        "maximum bytes prefetched across all brokers; a single batch may be larger"),
                count(
                        MAX_PARTITION_FETCH_BYTES,
                        1 << 20,
                        0,
                        "maximum bytes per partition in a fetch response; a single batch may be larger"),
                flag(CHECK_CRCS, true, "verify the checksum of every batch"));
    }

    private static List<ConfigKey<?>> failures() {
        return List.of(
                count(REQUEST_TIMEOUT_MS, 30_000, 0, "maximum time to wait for a response"),
                count(DEFAULT_API_TIMEOUT_MS, 60_000, 0, "timeout of calls that take no timeout argument"),
                range(
                        RETRY_BACKOFF_MS,
                        100,
                        0,
                        Long.MAX_VALUE,
                        "initial retry backoff; doubles per failure, with 20 % jitter"),
                range(RETRY_BACKOFF_MAX_MS, 1_000, 0, Long.MAX_VALUE, "maximum retry backoff"));
    }
}
