package dev.balsa.kafka.admin;

import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/** Presents a topic's options to Kafka clients, including those of Kafka's options that are fixed in Balsa. */
final class TopicConfigs {
    private static final String MIN_INSYNC_REPLICAS = "min.insync.replicas";

    /** Options for which Balsa has one behavior. */
    private static final Map<String, String> FIXED = Map.of(
            "compression.type",
            "producer",
            "unclean.leader.election.enable",
            "false",
            "remote.storage.enable",
            "false");

    /** Options that tune Kafka's files or ask for an fsync, which Balsa always does. Any value is accepted. */
    private static final Set<String> IGNORED = Set.of(
            "file.delete.delay.ms",
            "flush.messages",
            "flush.ms",
            "index.interval.bytes",
            "preallocate",
            "segment.index.bytes",
            "segment.jitter.ms");

    record Entry(String name, String value, ConfigSource source, boolean isReadOnly) {}

    private TopicConfigs() {}

    static List<Entry> of(AdminApi admin, TopicImage topic) {
        List<Entry> entries = new ArrayList<>();
        topic.configs().forEach((name, value) -> entries.add(new Entry(name, value, ConfigSource.TOPIC_CONFIG, false)));
        admin.defaultConfigs(topic)
                .forEach((name, value) -> entries.add(new Entry(name, value, ConfigSource.DEFAULT_CONFIG, false)));
        FIXED.forEach((name, value) -> entries.add(new Entry(name, value, ConfigSource.DEFAULT_CONFIG, true)));
        entries.add(new Entry(
                MIN_INSYNC_REPLICAS,
                Integer.toString(topic.replicationFactor() / 2 + 1),
                ConfigSource.DEFAULT_CONFIG,
                true));
        entries.sort(Comparator.comparing(Entry::name));
        return entries;
    }

    /** Whether the option is Kafka's only, so that a topic never stores it. */
    static boolean isNotStored(String name) {
        return name.equals(MIN_INSYNC_REPLICAS) || FIXED.containsKey(name) || IGNORED.contains(name);
    }

    /**
     * Adds an option, unless Balsa behaves as it asks anyway.
     *
     * @throws org.apache.kafka.common.errors.ApiException INVALID_CONFIG if the value is null or asks for another
     *     behavior
     */
    static void put(Map<String, String> configs, String name, @Nullable String value) {
        if (value == null) {
            throw Errors.INVALID_CONFIG.exception(TopicName.quoted(name) + " has no value; set one or omit the option");
        }
        String fixed = FIXED.get(name);
        if (fixed != null && !fixed.equalsIgnoreCase(value.strip())) {
            throw Errors.INVALID_CONFIG.exception(name + " is always " + fixed + " in Balsa; omit the option");
        }
        if (name.equals(MIN_INSYNC_REPLICAS) && !Set.of("1", "2").contains(value.strip())) {
            throw Errors.INVALID_CONFIG.exception(
                    name
                            + " must be 1 or 2, because acks=all always waits for a majority; for 3 copies, use replication factor 5");
        }
        if (!isNotStored(name)) {
            configs.put(name, value);
        }
    }
}
