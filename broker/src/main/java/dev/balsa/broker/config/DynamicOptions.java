package dev.balsa.broker.config;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;

/** The broker options that can be changed at run time, for one broker or for all (KIP-226). */
public final class DynamicOptions {
    public static final String LEADER_THROTTLE = "leader.replication.throttled.rate";
    public static final String FOLLOWER_THROTTLE = "follower.replication.throttled.rate";

    static final ConfigKey<Long> BACKUP_INTERVAL_MS = new ConfigKey<>(
            "backup.interval.ms",
            ConfigType.longNumber(0, Long.MAX_VALUE),
            "0",
            "Time between the starts of scheduled backups; 0 for none. A cluster without topics takes none.");
    static final ConfigKey<Integer> BACKUP_KEEP = new ConfigKey<>(
            "backup.keep",
            ConfigType.number(1, 1_000),
            "7",
            "Number of scheduled backups to keep. A lower value affects existing backups only if it is set at run time.");

    public static final ConfigKey<Long> STORE_TAKEOVER = new ConfigKey<>(
            "object.store.takeover",
            ConfigType.longNumber(0, 1L << 50),
            "0",
            "Takes the cluster's objects over from a stopped copy of the cluster whose last ownership epoch has at most this number.");

    public static final ConfigKey<Boolean> STORE_FROZEN = new ConfigKey<>(
            "object.store.frozen",
            ConfigType.flag(),
            "false",
            "Stops uploads, backups, the deletion of objects and of local segments, so that the object store can be copied and moved.");

    public static final String FROZEN_MESSAGE = "the object store is frozen; once it has been moved, run"
            + " `balsa config alter --set object.store.frozen=false`";

    /**
     * The options that can delete backups or prevent them. They need the right to delete a backup, have one value for
     * all brokers, and are never restored.
     */
    public static final List<String> OF_BACKUPS =
            List.of(BACKUP_INTERVAL_MS.name(), BACKUP_KEEP.name(), STORE_TAKEOVER.name(), STORE_FROZEN.name());

    /** The defaults of topic options, which the configuration file may set too. */
    static final List<ConfigKey<?>> TOPIC_DEFAULTS = TopicOption.values().stream()
            .filter(option -> !option.brokerKey().isEmpty())
            .<ConfigKey<?>>map(DynamicOptions::topicDefault)
            .toList();

    /** The defaults of share groups, which the configuration file may set too. */
    static final List<ConfigKey<?>> SHARE_DEFAULTS = GroupOptions.SHARE_DEFAULTS.stream()
            .<ConfigKey<?>>map(DynamicOptions::groupDefault)
            .toList();

    /** In order of precedence, which is below that of the option's own name. */
    public static final List<Alias> ALIASES = List.of(
            new Alias("log.retention.minutes", TopicOption.RETENTION_MS, 60_000, Integer.MIN_VALUE),
            new Alias("log.retention.hours", TopicOption.RETENTION_MS, 3_600_000, Integer.MIN_VALUE),
            new Alias("log.roll.hours", TopicOption.SEGMENT_MS, 3_600_000, 1),
            new Alias("segment.bytes", TopicOption.SEGMENT_BYTES, 1, 1 << 20));

    /** By name. */
    public static final SortedMap<String, ConfigKey<?>> ALL = ConfigKey.byName(Stream.of(
                    TOPIC_DEFAULTS,
                    SHARE_DEFAULTS,
                    List.of(
                            BACKUP_INTERVAL_MS,
                            BACKUP_KEEP,
                            STORE_TAKEOVER,
                            STORE_FROZEN,
                            throttle(LEADER_THROTTLE),
                            throttle(FOLLOWER_THROTTLE),
                            groupDefault(GroupOptions.SESSION_TIMEOUT_MS),
                            groupDefault(GroupOptions.HEARTBEAT_INTERVAL_MS)),
                    KafkaOption.ALL.values().stream()
                            .filter(KafkaOption::isDynamic)
                            .map(KafkaOption::definition)
                            .toList())
            .flatMap(List::stream));

    /**
     * Another name of a topic default, for the configuration file only.
     *
     * @param factor converts its unit to that of the topic option
     */
    public record Alias(String name, TopicOption<?> option, long factor, int min) {
        /** Returns the value of the topic option. */
        public String convert(String text) {
            return Long.toString(Math.max(-1, Long.parseLong(text) * factor));
        }

        ConfigKey<?> definition() {
            ConfigType<?> type = asDefault(option, ConfigType.intAtLeast(min));
            if (factor == 1) {
                type = type.inBytes();
            }
            return new ConfigKey<>(
                    name,
                    type,
                    Long.toString(Long.parseLong(option.defaultText()) / factor),
                    "Stands in for " + option.brokerKey() + " if that is not set.");
        }
    }

    private DynamicOptions() {}

    private static ConfigKey<?> topicDefault(TopicOption<?> option) {
        ConfigKey<?> topic = option.definition();
        return new ConfigKey<>(
                option.brokerKey(),
                asDefault(option, topic.type()),
                topic.defaultText(),
                topic.hasEffect() ? "Default of the topic option " + topic.name() + "." : topic.doc());
    }

    /** Excludes the values that one topic may have, but not all. */
    private static ConfigType<?> asDefault(TopicOption<?> option, ConfigType<?> type) {
        if (option == TopicOption.MIN_INSYNC_REPLICAS) {
            // A higher default would be a false promise to every topic with three replicas.
            return ConfigType.number(1, 2);
        }
        // As in Kafka. Zero is easily taken for no limit, and would empty every topic.
        return option == TopicOption.RETENTION_MS
                ? type.where(type.range() + ", but not 0", value -> ((Number) value).longValue() != 0)
                : type;
    }

    private static ConfigKey<?> groupDefault(ConfigKey<?> option) {
        return new ConfigKey<>(
                GroupOptions.BROKER_PREFIX + option.name(), option.type(), option.defaultText(), option.doc());
    }

    private static ConfigKey<?> throttle(String name) {
        return new ConfigKey<>(
                name,
                ConfigType.atLeast(0).inBytes(),
                Long.toString(Long.MAX_VALUE),
                "Bytes per second at which this broker, as leader, copies throttled partitions to their new replicas.");
    }
}
