package dev.balsa.broker.config;

import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;

/** The broker options that can be changed at run time, for one broker or for all (KIP-226). */
public final class DynamicOptions {
    public static final String LEADER_THROTTLE = "leader.replication.throttled.rate";
    public static final String FOLLOWER_THROTTLE = "follower.replication.throttled.rate";

    static final OptionDefinition BACKUP_INTERVAL_MS = new OptionDefinition(
            "backup.interval.ms",
            ValueType.atLeast(0),
            "0",
            "Time between the starts of scheduled backups; 0 for none. A cluster without topics takes none.");
    static final OptionDefinition BACKUP_KEEP = new OptionDefinition(
            "backup.keep",
            ValueType.number(1, 1_000),
            "7",
            "Number of scheduled backups to keep. A lower value affects existing backups only if it is set at run time.");

    public static final OptionDefinition STORE_TAKEOVER = new OptionDefinition(
            "object.store.takeover",
            ValueType.number(0, 1L << 50),
            "0",
            "Takes the cluster's objects over from a stopped copy of the cluster whose last claim has at most this number.");

    public static final OptionDefinition STORE_FROZEN = new OptionDefinition(
            "object.store.frozen",
            ValueType.BOOLEAN,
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
    static final List<OptionDefinition> TOPIC_DEFAULTS = Stream.of(TopicOption.values())
            .filter(option -> !option.brokerKey().isEmpty())
            .map(DynamicOptions::topicDefault)
            .toList();

    /** The defaults of share groups, which the configuration file may set too. */
    static final List<OptionDefinition> SHARE_DEFAULTS = GroupOptions.SHARE_DEFAULTS.stream()
            .map(DynamicOptions::groupDefault)
            .toList();

    /** In order of precedence, which is below that of the option's own name. */
    public static final List<Alias> ALIASES = List.of(
            new Alias("log.retention.minutes", TopicOption.RETENTION_MS, 60_000, Integer.MIN_VALUE),
            new Alias("log.retention.hours", TopicOption.RETENTION_MS, 3_600_000, Integer.MIN_VALUE),
            new Alias("log.roll.hours", TopicOption.SEGMENT_MS, 3_600_000, 1),
            new Alias("segment.bytes", TopicOption.SEGMENT_BYTES, 1, 1 << 20));

    /** By name. */
    public static final SortedMap<String, OptionDefinition> ALL = OptionDefinition.byName(Stream.of(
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
    public record Alias(String name, TopicOption option, long factor, int min) {
        /** Returns the value of the topic option. */
        public String convert(String text) {
            return Long.toString(Math.max(-1, Long.parseLong(text) * factor));
        }

        OptionDefinition definition() {
            ValueType type = asDefault(option, ValueType.intAtLeast(min));
            return new OptionDefinition(
                    name,
                    factor == 1 ? type.inBytes() : type,
                    Long.toString(Long.parseLong(option.defaultText()) / factor),
                    "Stands in for " + option.brokerKey() + " if that is not set.");
        }
    }

    private DynamicOptions() {}

    private static OptionDefinition topicDefault(TopicOption option) {
        OptionDefinition topic = option.definition();
        return new OptionDefinition(
                option.brokerKey(),
                asDefault(option, topic.type()),
                topic.defaultText(),
                topic.hasEffect() ? "Default of the topic option " + topic.name() + "." : topic.doc());
    }

    /** Excludes the values that one topic may have, but not all. */
    private static ValueType asDefault(TopicOption option, ValueType type) {
        return switch (option) {
            // A higher default would be a false promise to every topic with three replicas.
            case MIN_INSYNC_REPLICAS -> ValueType.number(1, 2);
            // As in Kafka. Zero is easily taken for no limit, and would empty every topic.
            case RETENTION_MS -> type.exceptZero();
            default -> type;
        };
    }

    private static OptionDefinition groupDefault(OptionDefinition option) {
        return new OptionDefinition(
                GroupOptions.BROKER_PREFIX + option.name(), option.type(), option.defaultText(), option.doc());
    }

    private static OptionDefinition throttle(String name) {
        return new OptionDefinition(
                name,
                ValueType.atLeast(0).inBytes(),
                Long.toString(Long.MAX_VALUE),
                "Bytes per second at which this broker, as leader, copies throttled partitions to their new replicas.");
    }
}
