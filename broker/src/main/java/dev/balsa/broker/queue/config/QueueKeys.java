package dev.balsa.broker.queue.config;

import static dev.balsa.broker.config.DeclaredOption.Trait.BROKER_DEFAULT;
import static dev.balsa.broker.config.DeclaredOption.Trait.FAILS_RECORDS;
import static dev.balsa.broker.config.DeclaredOption.Trait.GROUP;
import static dev.balsa.common.config.ConfigKey.NO_EFFECT;
import static dev.balsa.common.config.ConfigType.flag;
import static dev.balsa.common.config.ConfigType.intAtLeast;
import static dev.balsa.common.config.ConfigType.number;
import static dev.balsa.common.config.ConfigType.oneOf;
import static dev.balsa.common.config.ConfigType.text;

import dev.balsa.broker.config.DeclaredOption;
import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;

/** Declares the group options that only queues read (KIP-932), with the names of Kafka 4.4 where it has them. */
public final class QueueKeys {
    private static final String BY_DURATION = "by_duration:";
    private static final int MAX_BACKOFF_MS = 7 * 86_400_000;

    public static final ConfigKey<String> AUTO_OFFSET_RESET = new ConfigKey<>(
            "share.auto.offset.reset",
            ConfigType.ofText("latest, earliest or by_duration:DURATION", QueueKeys::checkOffsetReset),
            "latest",
            "Where a new queue starts. A duration is in ISO 8601, such as PT1H.");
    public static final ConfigKey<Integer> DELIVERY_LIMIT = new ConfigKey<>(
            "share.delivery.count.limit",
            number(2, Short.MAX_VALUE),
            "5",
            "Number of deliveries after which a queue dead-letters a record.");
    public static final ConfigKey<String> ISOLATION_LEVEL = new ConfigKey<>(
            "share.isolation.level",
            oneOf("read_committed", "read_uncommitted"),
            "read_uncommitted",
            "With read_committed, a queue waits for open transactions and skips aborted ones.");
    public static final ConfigKey<Integer> MAX_LOCKS = new ConfigKey<>(
            "share.partition.max.record.locks",
            number(100, 10_000),
            "10000",
            "Maximum number of locked records of a queue in one partition. Finished records between them do not count.");
    public static final ConfigKey<Integer> LOCK_MS = new ConfigKey<>(
            "share.record.lock.duration.ms",
            intAtLeast(100),
            "30000",
            "Time for which a queue locks a delivered record, unless the lock is renewed.");
    public static final ConfigKey<Boolean> RENEW_ENABLE = new ConfigKey<>(
            "share.renew.acknowledge.enable", flag(), "true", "Whether consumers may renew their locks.");
    public static final ConfigKey<String> ORDER = new ConfigKey<>(
            "share.order",
            oneOf("none", "key"),
            "none",
            "With key, a queue delivers a record only once all earlier records of its key are finished. Records without a key are unordered.");
    public static final ConfigKey<String> BACKOFF_MODE = new ConfigKey<>(
            "share.release.backoff.mode",
            oneOf("off", "fixed", "exponential"),
            "exponential",
            "Whether a released record waits for its next delivery, and whether that delay doubles with each one.");
    public static final ConfigKey<Integer> BACKOFF_MS = new ConfigKey<>(
            "share.release.backoff.ms",
            number(0, MAX_BACKOFF_MS),
            "100",
            "Delay after the first release of a queue's record.");
    public static final ConfigKey<Integer> BACKOFF_MAX_MS = new ConfigKey<>(
            "share.release.backoff.max.ms",
            number(0, MAX_BACKOFF_MS),
            "30000",
            "Delay at which the exponential backoff of a queue stops growing.");
    private static final ConfigKey<Boolean> COPY_RECORD_ENABLE = new ConfigKey<>(
            "errors.deadletterqueue.copy.record.enable",
            flag(),
            "true",
            NO_EFFECT + "a dead letter always has the record's key, value and headers.");

    public static final List<DeclaredOption> ALL = List.of(
            DeclaredOption.of(AUTO_OFFSET_RESET, GROUP),
            DeclaredOption.of(ISOLATION_LEVEL, GROUP),
            DeclaredOption.of(ORDER, GROUP),
            DeclaredOption.of(COPY_RECORD_ENABLE, GROUP),
            DeclaredOption.of(MAX_LOCKS, GROUP, BROKER_DEFAULT),
            DeclaredOption.of(LOCK_MS, GROUP, BROKER_DEFAULT, FAILS_RECORDS),
            DeclaredOption.of(DELIVERY_LIMIT, GROUP, BROKER_DEFAULT, FAILS_RECORDS),
            DeclaredOption.of(RENEW_ENABLE, GROUP, FAILS_RECORDS),
            DeclaredOption.of(BACKOFF_MODE, GROUP, FAILS_RECORDS),
            DeclaredOption.of(BACKOFF_MS, GROUP, BROKER_DEFAULT, FAILS_RECORDS),
            DeclaredOption.of(BACKOFF_MAX_MS, GROUP, BROKER_DEFAULT, FAILS_RECORDS));

    /** The names of the options that can make records fail. */
    public static final List<String> FAILURE_OPTIONS = ALL.stream()
            .filter(option -> option.traits().contains(FAILS_RECORDS))
            .map(option -> option.key().name())
            .toList();

    private QueueKeys() {}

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
}
