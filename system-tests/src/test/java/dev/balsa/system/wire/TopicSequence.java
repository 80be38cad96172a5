package dev.balsa.system.wire;

import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** Creates, grows, inspects and deletes a topic. */
final class TopicSequence {
    private final Pair pair;
    private final String topic;
    private boolean exists;
    private boolean isTrimmed;
    private int records;

    TopicSequence(Pair pair) {
        this.pair = pair;
        this.topic = pair.name("topic");
    }

    void run() {
        for (int step = 0; step < 40; step++) {
            switch (!exists && pair.oneIn(2) ? 0 : pair.below(16)) {
                case 0 -> create();
                case 1 -> addPartitions();
                case 2 -> delete();
                case 3, 4 -> writeOrTrim();
                case 5, 6 -> pair.call(placement());
                case 7, 8 -> pair.call(cluster());
                case 9, 10, 11 -> pair.call(metadata());
                default -> pair.call(partitionState());
            }
        }
    }

    private void create() {
        Request valid = TopicRequests.create(topic, 1 + pair.below(2)).capturing("$created", "topic_id");
        Request assigned = valid.with(
                "num_partitions: -1, replication_factor: -1, assignments: [{partition_index: 0, broker_ids: [1]}]");
        Request check = valid.variant("validate only", "validate_only: true");
        Request request = exists || pair.oneIn(3)
                ? pair.any(valid, assigned, check)
                : pair.any(
                        valid.variant("defaults", "num_partitions: -1, replication_factor: -1")
                                .from(4),
                        valid.variant("option", "configs: [{name: retention.ms, value: '86400000'}]"),
                        valid.variant("no partitions", "num_partitions: %s", pair.any(0, -2)),
                        valid.variant("bad factor", "replication_factor: %s", pair.any(0, -2, 3)),
                        valid.variant("illegal name", "name: %s", pair.any("", ".", "..", "a b", "x".repeat(250))),
                        valid.variant("unknown option", "configs: [{name: unknown, value: '1'}]"),
                        valid.variant(
                                "bad value", "configs: [{name: retention.ms, value: %s}]", pair.any("x", "-2", null)),
                        valid.repeating("topics"),
                        check.variant("underscores", "name: %s", "__" + topic),
                        assigned.variant("assignment and count", "num_partitions: 1"),
                        assigned.variant("bad brokers", "broker_ids: %s", badBrokers()),
                        assigned.variant("gap", "partition_index: 1"));
        if (pair.changes(request) && !request.body().get("validate_only").getAsBoolean()) {
            exists = true;
            isTrimmed = false;
            records = 0;
            pair.onEach(side -> TopicRequests.awaitLeaders(side, topic));
        }
    }

    private List<Integer> badBrokers() {
        return pair.any(List.of(), List.of(9), List.of(1, 1), List.of(-1));
    }

    private void addPartitions() {
        Request valid = Request.of(
                ApiKeys.CREATE_PARTITIONS,
                "topics: [{name: %s, count: 3, assignments: null}], timeout_ms: 60000, validate_only: %s",
                topic,
                pair.oneIn(3));
        if (pair.changes(pair.any(
                valid,
                valid.repeating("topics"),
                valid.variant("too few", "count: %s", pair.any(-1, 0, 1)),
                valid.variant("illegal name", "name: 'a b'"),
                valid.variant("assignment", "assignments: [{broker_ids: [1]}]"),
                valid.variant("bad brokers", "assignments: [{broker_ids: %s}]", badBrokers())))) {
            pair.onEach(side -> TopicRequests.awaitLeaders(side, topic));
        }
    }

    private void delete() {
        Request valid = TopicRequests.delete(topic);
        exists &= !pair.changes(pair.any(
                valid,
                valid.repeating("topics", "topic_names"),
                TopicRequests.delete("a b").labeled("illegal name"),
                valid.variant("by id", "name: null, topic_id: %s", id()).from(6),
                valid.variant("name and id", "topic_id: %s", id()).from(6),
                valid.variant("neither name nor id", "name: null").from(6)));
    }

    private String id() {
        return exists ? "$topic" : TopicRequests.UNKNOWN_ID;
    }

    private void writeOrTrim() {
        if (exists && !pair.oneIn(3)) {
            pair.call(TopicRequests.produce(topic).with("timestamp: %s", TopicRequests.TIMESTAMP + records++));
        } else {
            isTrimmed |= pair.succeeds(Request.of(
                    ApiKeys.DELETE_RECORDS,
                    "topics: [{name: %s, partitions: [{partition_index: %s, offset: %s}]}], timeout_ms: 60000",
                    topic,
                    partition(),
                    pair.any(-2, -1, 0, 1, 99)));
        }
    }

    private int partition() {
        return pair.any(0, 0, 0, 1, 9, -1);
    }

    private Request placement() {
        Request move = Request.of(
                ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
                "timeout_ms: 60000, allow_replication_factor_change: %s,"
                        + " topics: [{name: %s, partitions: [{partition_index: %s, replicas: [1]}]}]",
                pair.oneIn(2),
                topic,
                partition());
        return pair.any(
                move,
                move.variant("cancel", "replicas: null"),
                move.variant("bad brokers", "replicas: %s", badBrokers()),
                Request.of(
                        ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                        "timeout_ms: 60000, topics: [{name: %s, partition_indexes: [%s]}]",
                        topic,
                        partition()),
                Request.of(
                        ApiKeys.ELECT_LEADERS,
                        "election_type: %s, topic_partitions: [{topic: %s, partitions: [%s]}], timeout_ms: 60000",
                        pair.below(2),
                        topic,
                        partition()));
    }

    private Request cluster() {
        Request brokers = Request.of(
                ApiKeys.DESCRIBE_CLUSTER,
                "include_cluster_authorized_operations: %s, endpoint_type: 1, include_fenced_brokers: %s",
                pair.oneIn(2),
                pair.oneIn(2));
        Request quorum = Request.of(
                ApiKeys.DESCRIBE_QUORUM,
                "topics: [{topic_name: __cluster_metadata, partitions: [{partition_index: 0}]}]");
        Request resources = Request.of(ApiKeys.LIST_CONFIG_RESOURCES, "resource_types: [2]");
        return pair.any(
                brokers,
                brokers.variant("other endpoints", "endpoint_type: %s", pair.any(0, 2))
                        .from(1),
                quorum,
                quorum.variant("other topic", "topic_name: %s", topic),
                resources,
                resources.variant("unknown type", "resource_types: [3]").from(1));
    }

    private Request metadata() {
        Request plain = TopicRequests.metadata(topic);
        Request paged = Request.of(
                ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                "topics: [{name: %s}, {name: shared}], response_partition_limit: %s, cursor: null",
                topic,
                pair.any(1, 2, 4, 2000));
        return pair.any(
                plain,
                plain.repeating("topics"),
                plain.variant("illegal name", "name: 'a b'"),
                plain.variant("no topics", "topics: []").from(1),
                plain.variant("by id", "name: null, topic_id: %s", id()).from(12),
                plain.variant(
                                "rights",
                                "include_cluster_authorized_operations: true, include_topic_authorized_operations: true")
                        .from(8),
                paged,
                paged.variant("illegal name", "topics: [{name: 'a b'}]"),
                paged.variant(
                        "cursor",
                        "cursor: {topic_name: %s, partition_index: %s}",
                        pair.any(topic, "shared"),
                        pair.below(3)),
                paged.variant("foreign cursor", "cursor: {topic_name: other, partition_index: 0}"));
    }

    private Request partitionState() {
        Request offset = TopicRequests.endOffset(topic, partition()).with("isolation_level: %s", pair.below(2));
        return pair.any(
                offset,
                offset.variant("earliest", "timestamp: -2"),
                // A deleted record counts until the broker removes its segment, which depends on timing.
                (isTrimmed ? offset : offset.variant("largest timestamp", "timestamp: -3")).from(7),
                offset.variant("tiers", "timestamp: %s", pair.any(-4, -5, -6)).from(11),
                offset.variant("by time", "timestamp: %s", TopicRequests.TIMESTAMP + pair.below(3)),
                TopicRequests.producers(topic, partition()),
                Request.of(ApiKeys.DESCRIBE_LOG_DIRS, "topics: [{topic: %s, partitions: [%s]}]", topic, partition()));
    }
}
