package dev.balsa.broker.config;

import static dev.balsa.common.config.ConfigKey.NO_EFFECT;
import static dev.balsa.common.config.ConfigType.flag;
import static dev.balsa.common.config.ConfigType.intAtLeast;
import static dev.balsa.common.config.ConfigType.number;
import static dev.balsa.common.config.ConfigType.oneOf;
import static dev.balsa.common.config.ConfigType.text;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.config.ConfigType.Kind;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The options of a group (KIP-848, KIP-932), with the names and types of Kafka 4.4 where it has them. */
public final class GroupOptions {
    /** Turns the name of a group option into that of the broker option that sets its default. */
    public static final String BROKER_PREFIX = "group.";

    private static final String BY_DURATION = "by_duration:";
    private static final int MAX_BACKOFF_MS = 7 * 86_400_000;

    public static final ConfigKey<Integer> SESSION_TIMEOUT_MS = new ConfigKey<>(
            "consumer.session.timeout.ms",
            intAtLeast(1),
            "45000",
            "Session timeout of consumers that request none, such as Kafka's with group.protocol=consumer. It is kept within group.min.session.timeout.ms and group.max.session.timeout.ms.");

    public static final ConfigKey<Integer> HEARTBEAT_INTERVAL_MS = new ConfigKey<>(
            "consumer.heartbeat.interval.ms",
            intAtLeast(1),
            "3000",
            "Heartbeat interval of consumers that request none; at most a third of the session timeout is used.");

    public static final ConfigKey<String> DEAD_LETTER_TOPIC = new ConfigKey<>(
            "errors.deadletterqueue.topic.name",
            text(255),
            "",
            "Topic for the records that a share group rejects or delivers too often. It must exist, and cannot be compacted. Whoever sets it needs WRITE on it and READ on the topics of the queues, for as long as dead letters are written. Without one, such records are dropped and counted.");
    public static final ConfigKey<String> SHARE_AUTO_OFFSET_RESET = new ConfigKey<>(
            "share.auto.offset.reset",
            ConfigType.ofText("latest, earliest or by_duration:DURATION", GroupOptions::checkOffsetReset),
            "latest",
            "Where a new queue starts. A duration is in ISO 8601, such as PT1H.");
    public static final ConfigKey<Integer> SHARE_DELIVERY_LIMIT = new ConfigKey<>(
            "share.delivery.count.limit",
            number(2, Short.MAX_VALUE),
            "5",
            "Number of deliveries after which a queue dead-letters a record.");
    public static final ConfigKey<Integer> SHARE_HEARTBEAT_INTERVAL_MS = new ConfigKey<>(
            "share.heartbeat.interval.ms", intAtLeast(1), "5000", "Heartbeat interval of Kafka's share consumers.");
    public static final ConfigKey<Integer> SHARE_SESSION_TIMEOUT_MS = new ConfigKey<>(
            "share.session.timeout.ms", intAtLeast(1), "45000", "Session timeout of Kafka's share consumers.");
    public static final ConfigKey<String> SHARE_ISOLATION_LEVEL = new ConfigKey<>(
            "share.isolation.level",
            oneOf("read_committed", "read_uncommitted"),
            "read_uncommitted",
            "With read_committed, a queue waits for open transactions and skips aborted ones.");
    public static final ConfigKey<Integer> SHARE_MAX_LOCKS = new ConfigKey<>(
            "share.partition.max.record.locks",
            number(100, 10_000),
            "10000",
            "Maximum number of locked records of a queue in one partition. Finished records between them do not count.");
    public static final ConfigKey<Integer> SHARE_LOCK_MS = new ConfigKey<>(
            "share.record.lock.duration.ms",
            intAtLeast(100),
            "30000",
            "Time for which a queue locks a delivered record, unless the lock is renewed.");
    public static final ConfigKey<Boolean> SHARE_RENEW_ENABLE = new ConfigKey<>(
            "share.renew.acknowledge.enable", flag(), "true", "Whether consumers may renew their locks.");
    public static final ConfigKey<String> SHARE_ORDER = new ConfigKey<>(
            "share.order",
            oneOf("none", "key"),
            "none",
            "With key, a queue delivers a record only once all earlier records of its key are finished. Records without a key are unordered.");
    public static final ConfigKey<String> SHARE_BACKOFF_MODE = new ConfigKey<>(
            "share.release.backoff.mode",
            oneOf("off", "fixed", "exponential"),
            "exponential",
            "Whether a released record waits for its next delivery, and whether that delay doubles with each one.");
    public static final ConfigKey<Integer> SHARE_BACKOFF_MS = new ConfigKey<>(
            "share.release.backoff.ms",
            number(0, MAX_BACKOFF_MS),
            "100",
            "Delay after the first release of a queue's record.");
    public static final ConfigKey<Integer> SHARE_BACKOFF_MAX_MS = new ConfigKey<>(
            "share.release.backoff.max.ms",
            number(0, MAX_BACKOFF_MS),
            "30000",
            "Delay at which the exponential backoff of a queue stops growing.");

    /** The options of share groups whose default is a broker option. All are numbers. */
    public static final List<ConfigKey<?>> SHARE_DEFAULTS = List.of(
            SHARE_DELIVERY_LIMIT,
            SHARE_HEARTBEAT_INTERVAL_MS,
            SHARE_SESSION_TIMEOUT_MS,
            SHARE_MAX_LOCKS,
            SHARE_LOCK_MS,
            SHARE_BACKOFF_MS,
            SHARE_BACKOFF_MAX_MS);

    /** By name. */
    public static final SortedMap<String, ConfigKey<?>> ALL = ConfigKey.byName(Stream.of(
            SESSION_TIMEOUT_MS,
            HEARTBEAT_INTERVAL_MS,
            new ConfigKey<>(
                    "consumer.assignment.interval.ms",
                    intAtLeast(0),
                    "0",
                    NO_EFFECT + "the coordinator assigns partitions without a delay."),
            DEAD_LETTER_TOPIC,
            SHARE_AUTO_OFFSET_RESET,
            SHARE_DELIVERY_LIMIT,
            SHARE_HEARTBEAT_INTERVAL_MS,
            SHARE_SESSION_TIMEOUT_MS,
            SHARE_ISOLATION_LEVEL,
            SHARE_MAX_LOCKS,
            SHARE_LOCK_MS,
            SHARE_RENEW_ENABLE,
            SHARE_ORDER,
            SHARE_BACKOFF_MODE,
            SHARE_BACKOFF_MS,
            SHARE_BACKOFF_MAX_MS,
            new ConfigKey<>(
                    "errors.deadletterqueue.copy.record.enable",
                    flag(),
                    "true",
                    NO_EFFECT + "a dead letter always has the record's key, value and headers."),
            new ConfigKey<>(
                    "share.assignment.interval.ms",
                    intAtLeast(0),
                    "1000",
                    NO_EFFECT + "the coordinator assigns partitions without a delay."),
            streams("streams.assignment.interval.ms", intAtLeast(0), "1000"),
            streams("streams.assignor.name", text(255), null),
            streams("streams.heartbeat.interval.ms", intAtLeast(1), "5000"),
            streams("streams.initial.rebalance.delay.ms", intAtLeast(0), "3000"),
            streams("streams.num.standby.replicas", intAtLeast(0), "0"),
            streams("streams.rack.aware.assignment.tags", text(1_024).as(Kind.LIST), ""),
            streams("streams.session.timeout.ms", intAtLeast(1), "45000")));

    private GroupOptions() {}

    /** Returns the milliseconds of a valid {@code by_duration:DURATION}. */
    public static long durationMs(String offsetReset) {
        return Duration.parse(offsetReset.substring(BY_DURATION.length())).toMillis();
    }

    private static String checkOffsetReset(String text) {
        try {
            if (text.matches("latest|earliest") || (text.matches(BY_DURATION + ".{3,40}") && durationMs(text) >= 0)) {
                return text;
            }
        } catch (DateTimeParseException | ArithmeticException e) {
            throw new IllegalArgumentException(text, e);
        }
        throw new IllegalArgumentException(text);
    }

    private static ConfigKey<?> streams(String name, ConfigType<?> type, @Nullable String defaultText) {
        return new ConfigKey<>(name, type, defaultText, NO_EFFECT + "Kafka Streams uses classic groups.");
    }
}
