package dev.balsa.broker.config;

import static dev.balsa.broker.config.DeclaredOption.Trait.BROKER_DEFAULT;
import static dev.balsa.broker.config.DeclaredOption.Trait.GROUP;
import static dev.balsa.common.config.ConfigKey.NO_EFFECT;
import static dev.balsa.common.config.ConfigType.intAtLeast;
import static dev.balsa.common.config.ConfigType.text;

import dev.balsa.common.config.ConfigKey;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.config.ConfigType.Kind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The group options that the core reads (KIP-848, KIP-932), with the names and types of Kafka 4.4. */
public final class GroupOptions {
    /** Turns the name of a group option into that of the broker option that sets its default. */
    public static final String BROKER_PREFIX = "group.";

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
    public static final ConfigKey<Integer> SHARE_HEARTBEAT_INTERVAL_MS = new ConfigKey<>(
            "share.heartbeat.interval.ms", intAtLeast(1), "5000", "Heartbeat interval of Kafka's share consumers.");
    public static final ConfigKey<Integer> SHARE_SESSION_TIMEOUT_MS = new ConfigKey<>(
            "share.session.timeout.ms", intAtLeast(1), "45000", "Session timeout of Kafka's share consumers.");

    static final List<DeclaredOption> ALL = List.of(
            DeclaredOption.of(SESSION_TIMEOUT_MS, GROUP),
            DeclaredOption.of(HEARTBEAT_INTERVAL_MS, GROUP),
            DeclaredOption.of(DEAD_LETTER_TOPIC, GROUP),
            DeclaredOption.of(SHARE_HEARTBEAT_INTERVAL_MS, GROUP, BROKER_DEFAULT),
            DeclaredOption.of(SHARE_SESSION_TIMEOUT_MS, GROUP, BROKER_DEFAULT),
            assignmentInterval("consumer.assignment.interval.ms", "0"),
            assignmentInterval("share.assignment.interval.ms", "1000"),
            streams("streams.assignment.interval.ms", intAtLeast(0), "1000"),
            streams("streams.assignor.name", text(255), null),
            streams("streams.heartbeat.interval.ms", intAtLeast(1), "5000"),
            streams("streams.initial.rebalance.delay.ms", intAtLeast(0), "3000"),
            streams("streams.num.standby.replicas", intAtLeast(0), "0"),
            streams("streams.rack.aware.assignment.tags", text(1_024).as(Kind.LIST), ""),
            streams("streams.session.timeout.ms", intAtLeast(1), "45000"));

    private GroupOptions() {}

    private static DeclaredOption assignmentInterval(String name, String defaultText) {
        String doc = NO_EFFECT + "the coordinator assigns partitions without a delay.";
        return DeclaredOption.of(new ConfigKey<>(name, intAtLeast(0), defaultText, doc), GROUP);
    }

    private static DeclaredOption streams(String name, ConfigType<?> type, @Nullable String defaultText) {
        String doc = NO_EFFECT + "Kafka Streams uses classic groups.";
        return DeclaredOption.of(new ConfigKey<>(name, type, defaultText, doc), GROUP);
    }
}
