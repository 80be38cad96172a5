package dev.balsa.system.wire;

import org.apache.kafka.common.protocol.ApiKeys;

/** Requests for groups of any type. Offsets are those of the shared topic. */
final class GroupRequests {
    static final String OFFSETS = "topics: [{name: shared, topic_id: $shared, partitions:"
            + " [{partition_index: 0, committed_offset: 1, committed_leader_epoch: -1, committed_metadata: ''}]}]";
    static final String NO_MEMBER = "generation_id_or_member_epoch: -1, member_id: '', group_instance_id: null, ";

    private GroupRequests() {}

    static Request find(int type, String key) {
        return Request.of(ApiKeys.FIND_COORDINATOR, "key_type: %1$s, key: %2$s, coordinator_keys: [%2$s]", type, key)
                .from(type);
    }

    static Request commit(String group) {
        return Request.of(ApiKeys.OFFSET_COMMIT, "group_id: %s, retention_time_ms: -1, " + NO_MEMBER + OFFSETS, group);
    }

    static Request fetch(String group) {
        return Request.of(
                ApiKeys.OFFSET_FETCH,
                "group_id: %1$s, topics: [%2$s], require_stable: false,"
                        + " groups: [{group_id: %1$s, member_id: null, member_epoch: -1, topics: [%2$s]}]",
                group,
                Request.json("name: shared, topic_id: $shared, partition_indexes: [0, 1]"));
    }

    static Request describe(String group) {
        return Request.of(ApiKeys.DESCRIBE_GROUPS, "groups: [%s], include_authorized_operations: false", group);
    }

    static Request describeConsumers(String group) {
        return Request.of(
                ApiKeys.CONSUMER_GROUP_DESCRIBE, "group_ids: [%s], include_authorized_operations: false", group);
    }

    static Request list() {
        return Request.of(ApiKeys.LIST_GROUPS, "states_filter: [], types_filter: []");
    }

    static Request leave(String group, String member, String instance) {
        return Request.of(
                        ApiKeys.LEAVE_GROUP,
                        "group_id: %1$s, member_id: %2$s, members: [{member_id: %2$s, group_instance_id: %3$s, reason: null}]",
                        group,
                        member,
                        instance)
                .from(instance == null ? 0 : 3);
    }

    static Request delete(String group) {
        return Request.of(ApiKeys.DELETE_GROUPS, "groups_names: [%s]", group);
    }

    static Request deleteOffset(String group) {
        return Request.of(ApiKeys.OFFSET_DELETE, "group_id: %s, " + OFFSETS, group);
    }

    static Request ofUnknownTopic(Request request) {
        return request.variant("unknown topic", "name: missing, topic_id: %s", TopicRequests.UNKNOWN_ID);
    }

    /** Returns a request from a non-member. */
    static Request ofOutsider(Pair pair, String group) {
        return pair.any(
                describe(group).with("include_authorized_operations: %s", pair.oneIn(2)),
                describeConsumers(group).with("include_authorized_operations: %s", pair.oneIn(2)),
                list(),
                list().with("states_filter: [%s]", pair.any("Stable", "empty", "CompletingRebalance", "other"))
                        .from(4),
                list().with("types_filter: [%s]", pair.any("classic", "Consumer", "share", "other"))
                        .from(5),
                fetch(group),
                fetch(group).variant("all", "topics: null").from(2),
                commit(group),
                delete(group),
                deleteOffset(group),
                leave(group, "stranger", null).labeled("unknown member"),
                leave(group, "", "nowhere").labeled("unknown instance"));
    }
}
