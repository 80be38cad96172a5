package dev.balsa.broker.config;

import static dev.balsa.broker.config.DeclaredOption.Trait.DYNAMIC;
import static dev.balsa.broker.config.DeclaredOption.Trait.GUARDS_BACKUPS;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import java.util.List;

/** The options of the core that can be changed at run time, for one broker or for all (KIP-226). */
public final class DynamicOptions {
    public static final String LEADER_THROTTLE = "leader.replication.throttled.rate";
    public static final String FOLLOWER_THROTTLE = "follower.replication.throttled.rate";

    public static final ConfigKey<Boolean> STORE_FROZEN = new ConfigKey<>(
            "object.store.frozen",
            ConfigType.flag(),
            "false",
            "Stops uploads, backups, the deletion of objects and of local segments, so that the object store can be copied and moved.");

    public static final String FROZEN_MESSAGE = "the object store is frozen; once it has been moved, run"
            + " `balsa config alter --set object.store.frozen=false`";

    /** The defaults of topic options, which the configuration file may set too. */
    static final List<ConfigKey<?>> TOPIC_DEFAULTS = TopicOption.values().stream()
            .filter(option -> !option.brokerKey().isEmpty())
            .<ConfigKey<?>>map(DynamicOptions::topicDefault)
            .toList();

    /** In order of precedence, which is below that of the option's own name. */
    public static final List<Alias> ALIASES = List.of(
            new Alias("log.retention.minutes", TopicOption.RETENTION_MS, 60_000, Integer.MIN_VALUE),
            new Alias("log.retention.hours", TopicOption.RETENTION_MS, 3_600_000, Integer.MIN_VALUE),
            new Alias("log.roll.hours", TopicOption.SEGMENT_MS, 3_600_000, 1),
            new Alias("segment.bytes", TopicOption.SEGMENT_BYTES, 1, 1 << 20));

    static final List<DeclaredOption> ALL = List.of(
            DeclaredOption.of(STORE_FROZEN, DYNAMIC, GUARDS_BACKUPS),
            DeclaredOption.of(throttle(LEADER_THROTTLE), DYNAMIC),
            DeclaredOption.of(throttle(FOLLOWER_THROTTLE), DYNAMIC),
            DeclaredOption.of(groupDefault(GroupOptions.SESSION_TIMEOUT_MS), DYNAMIC),
            DeclaredOption.of(groupDefault(GroupOptions.HEARTBEAT_INTERVAL_MS), DYNAMIC));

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

    static ConfigKey<?> groupDefault(ConfigKey<?> option) {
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
