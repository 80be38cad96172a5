package dev.balsa.system.wire;

import com.google.gson.JsonObject;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/** Valid requests about a topic. */
final class TopicRequests {
    static final String NO_ID = Uuid.ZERO_UUID.toString();
    static final String UNKNOWN_ID = new Uuid(7, 7).toString();

    /** Recent, so that no retention applies. */
    static final long TIMESTAMP = System.currentTimeMillis();

    private TopicRequests() {}

    static Request create(String topic, int partitions) {
        return Request.of(
                ApiKeys.CREATE_TOPICS,
                "topics: [{name: %s, num_partitions: %s, replication_factor: 1, assignments: [], configs: []}],"
                        + " timeout_ms: 60000, validate_only: false",
                topic,
                partitions);
    }

    static Request delete(String topic) {
        return Request.of(
                ApiKeys.DELETE_TOPICS,
                "topic_names: [%1$s], topics: [{name: %1$s, topic_id: %2$s}], timeout_ms: 60000",
                topic,
                NO_ID);
    }

    static Request metadata(String topic) {
        return Request.of(
                ApiKeys.METADATA,
                "topics: [{name: %s, topic_id: %s}], allow_auto_topic_creation: false,"
                        + " include_cluster_authorized_operations: false, include_topic_authorized_operations: false",
                topic,
                NO_ID);
    }

    /** Writes to partition 0. The topic's id is {@code $topic}. */
    static Request produce(String topic) {
        return Request.of(
                ApiKeys.PRODUCE,
                "transactional_id: null, acks: -1, timeout_ms: 60000, topic_data:"
                        + " [{name: %s, topic_id: $topic, partition_data: [{index: 0, records: {timestamp: %s}}]}]",
                topic,
                TIMESTAMP);
    }

    static Request endOffset(String topic, int partition) {
        return Request.of(
                ApiKeys.LIST_OFFSETS,
                "replica_id: -1, isolation_level: 0, timeout_ms: 60000, topics:"
                        + " [{name: %s, partitions: [{partition_index: %s, current_leader_epoch: -1, timestamp: -1}]}]",
                topic,
                partition);
    }

    static Request producers(String topic, int partition) {
        return Request.of(
                ApiKeys.DESCRIBE_PRODUCERS, "topics: [{name: %s, partition_indexes: [%s]}]", topic, partition);
    }

    /** Waits until all partitions have leaders, and sets {@code $topic}. */
    static void awaitLeaders(Side side, String topic) {
        JsonObject found = side.await(
                metadata(topic).capturing("$topic", "topic_id"),
                response -> Trees.errors(response).isEmpty());
        for (String index : Trees.values(found, "partition_index")) {
            side.await(
                    endOffset(topic, Integer.parseInt(index)),
                    response -> Trees.errors(response).isEmpty());
        }
    }

    static void prepare(Side side, String topic, int partitions) {
        side.require(create(topic, partitions));
        awaitLeaders(side, topic);
    }
}
