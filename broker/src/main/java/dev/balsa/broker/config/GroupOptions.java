package dev.balsa.broker.config;

import static dev.balsa.broker.config.OptionDefinition.NO_EFFECT;
import static dev.balsa.broker.config.ValueType.BOOLEAN;
import static dev.balsa.broker.config.ValueType.TEXT;
import static dev.balsa.broker.config.ValueType.choice;
import static dev.balsa.broker.config.ValueType.intAtLeast;
import static dev.balsa.broker.config.ValueType.matching;

import dev.balsa.broker.config.ValueType.Kind;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The options of a group (KIP-848), with the names, types and ranges of Kafka 4.4. */
public final class GroupOptions {
    /** Turns the name of a group option into that of the broker option that sets its default. */
    public static final String BROKER_PREFIX = "group.";

    public static final OptionDefinition SESSION_TIMEOUT_MS = new OptionDefinition(
            "consumer.session.timeout.ms",
            intAtLeast(1),
            "45000",
            "Session timeout of consumers that request none, such as Kafka's with group.protocol=consumer. It is kept within group.min.session.timeout.ms and group.max.session.timeout.ms.");

    public static final OptionDefinition HEARTBEAT_INTERVAL_MS = new OptionDefinition(
            "consumer.heartbeat.interval.ms",
            intAtLeast(1),
            "3000",
            "Heartbeat interval of consumers that request none; at most a third of the session timeout is used.");

    /** By name. */
    public static final SortedMap<String, OptionDefinition> ALL = OptionDefinition.byName(Stream.of(
            SESSION_TIMEOUT_MS,
            HEARTBEAT_INTERVAL_MS,
            new OptionDefinition(
                    "consumer.assignment.interval.ms",
                    intAtLeast(0),
                    "0",
                    NO_EFFECT + "the coordinator assigns partitions without a delay."),
            share("errors.deadletterqueue.copy.record.enable", BOOLEAN, "false"),
            share("errors.deadletterqueue.topic.name", TEXT, ""),
            share("share.assignment.interval.ms", intAtLeast(0), "1000"),
            share(
                    "share.auto.offset.reset",
                    matching(
                            Kind.STRING,
                            "latest, earliest or by_duration:DURATION",
                            "latest|earliest|by_duration:P[0-9DTHMS.]{2,40}"),
                    "latest"),
            share("share.delivery.count.limit", intAtLeast(2), "5"),
            share("share.heartbeat.interval.ms", intAtLeast(1), "5000"),
            share("share.isolation.level", choice("read_committed", "read_uncommitted"), "read_uncommitted"),
            share("share.partition.max.record.locks", intAtLeast(100), "2000"),
            share("share.record.lock.duration.ms", intAtLeast(1_000), "30000"),
            share("share.renew.acknowledge.enable", BOOLEAN, "true"),
            share("share.session.timeout.ms", intAtLeast(1), "45000"),
            streams("streams.assignment.interval.ms", intAtLeast(0), "1000"),
            streams("streams.assignor.name", TEXT, null),
            streams("streams.heartbeat.interval.ms", intAtLeast(1), "5000"),
            streams("streams.initial.rebalance.delay.ms", intAtLeast(0), "3000"),
            streams("streams.num.standby.replicas", intAtLeast(0), "0"),
            streams("streams.rack.aware.assignment.tags", ValueType.of(Kind.LIST), ""),
            streams("streams.session.timeout.ms", intAtLeast(1), "45000")));

    private GroupOptions() {}

    private static OptionDefinition share(String name, ValueType type, String defaultText) {
        return new OptionDefinition(name, type, defaultText, NO_EFFECT + "Balsa has no share groups.");
    }

    private static OptionDefinition streams(String name, ValueType type, @Nullable String defaultText) {
        return new OptionDefinition(name, type, defaultText, NO_EFFECT + "Kafka Streams uses classic groups.");
    }
}
