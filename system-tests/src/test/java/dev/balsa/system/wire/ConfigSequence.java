package dev.balsa.system.wire;

import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** Changes and reads the options of a topic and a group. */
final class ConfigSequence {
    static final int TOPIC = 2;
    private static final int BROKER = 4;
    private static final int GROUP = 32;

    /** A name, and valid and invalid values. */
    private static final List<String> TOPIC_OPTIONS = List.of(
            "cleanup.policy compact delete compact,delete other",
            "compression.type zstd uncompressed producer none",
            "compression.gzip.level 1 -1 10",
            "retention.ms -1 86400000 -2 soon",
            "retention.bytes -1 1000000 1.5",
            "segment.bytes 1048576 2147483647 13",
            "segment.ms 60000 0",
            "max.message.bytes 1000 52428800 -1",
            "min.insync.replicas 1 2 0",
            "min.cleanable.dirty.ratio 0.1 1 2",
            "min.compaction.lag.ms 0 5000 -1",
            "max.compaction.lag.ms 1000 60000 0",
            "message.timestamp.type LogAppendTime CreateTime Now",
            "flush.ms 0 1000 -1",
            "preallocate true FALSE yes",
            "leader.replication.throttled.replicas * 0:1 x",
            "unknown 1");

    private static final List<String> GROUP_OPTIONS =
            List.of("consumer.session.timeout.ms 50000 1 x", "consumer.heartbeat.interval.ms 6000 0", "unknown 1");

    private final Pair pair;
    private final String name;

    ConfigSequence(Pair pair) {
        this.pair = pair;
        this.name = pair.name("topic");
    }

    static Request set(int type, String resource, String option, String value) {
        return change(ApiKeys.INCREMENTAL_ALTER_CONFIGS, type, resource, option, value);
    }

    private static Request change(ApiKeys api, int type, String resource, String option, String value) {
        return Request.of(
                api,
                "validate_only: false, resources:"
                        + " [{resource_type: %s, resource_name: %s, configs: [{name: %s, config_operation: 0, value: %s}]}]",
                type,
                resource,
                option,
                value);
    }

    /** @param options null for all */
    static Request describe(int type, String resource, List<String> options) {
        return Request.of(
                ApiKeys.DESCRIBE_CONFIGS,
                "resources: [{resource_type: %s, resource_name: %s, configuration_keys: %s}],"
                        + " include_synonyms: false, include_documentation: false",
                type,
                resource,
                options);
    }

    void run() {
        pair.onEach(side -> TopicRequests.prepare(side, name, 1));
        pair.call(pair.any(
                describe(TOPIC, name, null).variant("defaults", "include_synonyms: true"),
                describe(TOPIC, name, List.of()).labeled("defaults"),
                describe(TOPIC, "missing", null).labeled("unknown topic"),
                describe(TOPIC, "a b", null).labeled("illegal name"),
                describe(BROKER, "1", List.of("num.partitions", "log.cleanup.policy", "unknown"))
                        .labeled("broker"),
                describe(BROKER, pair.any("9", "x"), null).labeled("other broker"),
                describe(BROKER, "", List.of("log.retention.ms")).labeled("cluster")));
        for (int step = 0; step < 10; step++) {
            int type = pair.oneIn(6) ? GROUP : TOPIC;
            List<String> words = List.of(
                    pair.anyOf(type == GROUP ? GROUP_OPTIONS : TOPIC_OPTIONS).split(" "));
            pair.changes(change(type, words.getFirst(), pair.anyOf(words.subList(1, words.size()))));
            pair.call(describe(type, name, List.of(words.getFirst(), "cleanup.policy"))
                    .with("include_synonyms: %s", pair.oneIn(2)));
        }
    }

    private Request change(int type, String option, String value) {
        ApiKeys api = pair.oneIn(4) ? ApiKeys.ALTER_CONFIGS : ApiKeys.INCREMENTAL_ALTER_CONFIGS;
        if (!pair.oneIn(3)) {
            return change(api, type, name, option, value)
                    .variant(option + "=" + value, "validate_only: %s", pair.oneIn(5));
        }
        Request policy = change(api, TOPIC, name, "cleanup.policy", pair.any("compact", "delete"));
        return pair.any(
                set(type, name, option, null)
                        .variant("delete " + option + (type == GROUP ? " of a group" : ""), "config_operation: 1"),
                policy.variant("append", "config_operation: 2"),
                policy.variant("subtract", "config_operation: 3"),
                set(TOPIC, name, "retention.ms", "1").variant("append to a number", "config_operation: 2"),
                policy.variant("null", "value: null"),
                policy.variant("unknown topic", "resource_name: missing"),
                policy.variant("unknown type", "resource_type: 3"),
                set(BROKER, "", "log.retention.ms", pair.any("86400000", "x"))
                        .variant("cluster", "validate_only: true"));
    }
}
