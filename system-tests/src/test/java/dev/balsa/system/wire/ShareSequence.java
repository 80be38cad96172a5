package dev.balsa.system.wire;

import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Uses a share group (KIP-932): one member works through records, others come and go, and tools change the empty group.
 * Each batch has one record, so that both brokers acquire the same ones.
 */
final class ShareSequence {
    private static final String WORKER = new Uuid(1, 1).toString();
    private static final String STRANGER = new Uuid(2, 2).toString();
    private static final int ACCEPT = 1;
    private static final int RELEASE = 2;
    private static final int REJECT = 3;
    private static final int RENEW = 4;
    private static final int DELIVERY_LIMIT = 5;
    private static final int RECORDS = 4;

    private final Pair pair;
    private final String group;
    private final String topic;
    private int sessionEpoch;

    ShareSequence(Pair pair) {
        this.pair = pair;
        this.group = pair.name("group");
        this.topic = pair.name("topic");
    }

    void run() {
        pair.onEach(side -> {
            TopicRequests.prepare(side, topic, 1);
            side.require(TopicRequests.produce(topic));
            side.require(GroupRequests.commit(pair.name("consumers")));
            side.awaitMetadata();
        });
        pair.call(pair.any(describe(), offsets(), allOffsets(), deleteOffsets(topic))
                .labeled("missing group"));
        String late = pair.name("late");
        awaitAssignment(join(WORKER, topic).with("group_id: %s", late));
        // Kafka 4.4 omits a partition, without an error, if the wait ends before it has loaded the group's state.
        pair.call(
                fetch(0, 200).variant("starts at the end", "group_id: %s", late),
                fetched -> !Trees.values(fetched, "partition_index").isEmpty());
        pair.call(offsets().variant("unacknowledged", "group_id: %s", late));
        pair.call(acknowledge(-1, 0, ACCEPT).variant("close", "group_id: %s, topics: []", late));
        pair.call(heartbeat(WORKER, -1).with("group_id: %s", late));
        // Kafka resolves the latest offset in the background, and might skip the next record.
        pair.call(alter(topic, 0, 1).labeled("new group"));
        awaitAssignment(join(WORKER, topic));
        work();
        for (int step = 0; step < 8; step++) {
            pair.call(pair.any(ofStranger(), ofTool(), ofOtherType()));
        }
        share();
        pair.call(heartbeat(WORKER, -1));
        administer();
    }

    private void awaitAssignment(Request join) {
        pair.onEach(side ->
                side.await(join, joined -> !Trees.values(joined, "partitions").isEmpty()));
    }

    private void work() {

        for (int offset = 1; offset <= RECORDS; offset++) {
            pair.call(TopicRequests.produce(topic));
            int type = RELEASE;
            boolean alwaysFails = pair.oneIn(4);
            for (int delivery = 0; delivery < DELIVERY_LIMIT && type == RELEASE; delivery++) {
                pair.call(fetch(sessionEpoch++, 20_000));
                pair.call(whileHolding(offset));
                type = alwaysFails ? RELEASE : pair.any(ACCEPT, RELEASE, REJECT);
                pair.call(acknowledge(sessionEpoch++, offset, type));
            }
        }
        pair.call(emptyFetch());
        pair.onEach(side ->
                side.await(offsets(), found -> Trees.values(found, "lag").contains("0")));
        pair.call(pair.any(offsets(), allOffsets()).labeled("drained"));
        pair.call(fetch(sessionEpoch++, 10).labeled("drained"));
        pair.call(acknowledge(-1, 0, ACCEPT).variant("close", "topics: []"));
        pair.call(fetch(sessionEpoch, 10).labeled("closed"));
    }

    /** Returns a request that leaves the record locked and the session open. */
    private Request whileHolding(int offset) {
        return switch (pair.below(6)) {
            case 0 ->
                acknowledge(sessionEpoch++, offset, RENEW)
                        .variant("renew", "is_renew_ack: true")
                        .from(2);
            case 1 ->
                pair.any(fetch(sessionEpoch + 5, 10), acknowledge(pair.any(0, sessionEpoch + 5), offset, ACCEPT))
                        .labeled("wrong epoch");
            case 2 ->
                pair.any(fetch(1, 10), acknowledge(1, offset, ACCEPT)).variant("no session", "member_id: %s", STRANGER);
            case 3 -> acknowledge(sessionEpoch++, offset, 9).labeled("unknown type");
            case 4 -> acknowledge(sessionEpoch++, offset + 10, ACCEPT).labeled("undelivered");
            default -> emptyFetch();
        };
    }

    /** Up to three members share the one partition of the topic, or divide the six of the common one. */
    private void share() {
        String subscribed = pair.any(topic, Side.SHARED_TOPIC);
        List<String> members = List.of(WORKER, "second", "third").subList(0, 1 + pair.below(3));
        pair.onEach(side -> {
            members.forEach(member -> side.require(join(member, subscribed)));
            String each = Integer.toString(subscribed.equals(topic) ? 1 : 6 / members.size());
            side.await(describe(), described -> {
                members.forEach(member -> side.require(heartbeat(member, "$epoch-" + member)));
                return Trees.values(described, "partitions").equals(Collections.nCopies(members.size(), each));
            });
        });
        pair.call(describe());
        pair.call(heartbeat(WORKER, "$epoch-" + WORKER));
        members.stream().skip(1).forEach(member -> pair.call(heartbeat(member, -1)));
    }

    private void administer() {
        pair.call(pair.any(describe(), GroupRequests.list()));
        pair.call(ofOtherType());
        pair.call(pair.any(alter("missing", 0, 0), alter(topic, 7, 0), deleteOffsets("missing"))
                .labeled("unknown partition"));
        pair.call(alter(topic, 0, pair.below(RECORDS)));
        pair.call(offsets().labeled("after a reset"));

        boolean deletesGroup = pair.oneIn(2);
        pair.changes(deletesGroup ? GroupRequests.delete(group) : deleteOffsets(topic));
        pair.call(describe().labeled(deletesGroup ? "deleted" : "without offsets"));
    }

    private Request ofStranger() {
        return pair.any(
                heartbeat(STRANGER, pair.any(1, -1)).labeled("unknown member"),
                heartbeat(STRANGER, -2).labeled("bad epoch"),
                heartbeat(WORKER, "$epoch-" + WORKER + "+100").labeled("future epoch"),
                join(STRANGER, topic)
                        .variant(
                                "malformed",
                                pair.any(
                                        "group_id: ''",
                                        "member_id: ''",
                                        "rack_id: ''",
                                        "subscribed_topic_names: null",
                                        "subscribed_topic_names: []")));
    }

    private Request ofTool() {
        return pair.any(
                describe().with("include_authorized_operations: %s", pair.oneIn(2)),
                GroupRequests.list(),
                GroupRequests.list()
                        .with("types_filter: [%s]", pair.any("Share", "consumer"))
                        .from(5),
                offsets().variant("unknown topic", "topic_name: missing"),
                alter(topic, 0, 0),
                deleteOffsets(topic),
                GroupRequests.delete(group));
    }

    private Request ofOtherType() {
        String consumers = pair.name("consumers");
        return pair.any(
                        pair.any(
                                        join(STRANGER, topic),
                                        heartbeat(STRANGER, -1),
                                        alter(topic, 0, 0),
                                        deleteOffsets(topic),
                                        offsets())
                                .with("group_id: %s", consumers),
                        describe().with("group_ids: [%s]", consumers),
                        GroupRequests.describe(group),
                        GroupRequests.describeConsumers(group),
                        GroupRequests.commit(group),
                        GroupRequests.fetch(group),
                        GroupRequests.deleteOffset(group),
                        ClassicSequence.join(group, "consumer"))
                .labeled("other type");
    }

    private Request heartbeat(String member, Object epoch) {
        return Request.of(
                        ApiKeys.SHARE_GROUP_HEARTBEAT,
                        "group_id: %s, member_id: %s, member_epoch: %s, rack_id: null, subscribed_topic_names: null",
                        group,
                        member,
                        epoch)
                .capturing("$epoch-" + member, "member_epoch");
    }

    private Request join(String member, String subscribed) {
        return heartbeat(member, 0).variant("join", "subscribed_topic_names: [%s]", subscribed);
    }

    private Request describe() {
        return Request.of(ApiKeys.SHARE_GROUP_DESCRIBE, "group_ids: [%s], include_authorized_operations: false", group);
    }

    private Request offsets() {
        return Request.of(
                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                "groups: [{group_id: %s, topics: [{topic_name: %s, partitions: [0]}]}]",
                group,
                topic);
    }

    private Request allOffsets() {
        return offsets().with("topics: null");
    }

    private Request alter(String name, int partition, int offset) {
        return Request.of(
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                "group_id: %s, topics: [{topic_name: %s, partitions: [{partition_index: %s, start_offset: %s}]}]",
                group,
                name,
                partition,
                offset);
    }

    private Request deleteOffsets(String name) {
        return Request.of(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, "group_id: %s, topics: [{topic_name: %s}]", group, name);
    }

    private Request fetch(int epoch, int waitMs) {
        return Request.of(
                ApiKeys.SHARE_FETCH,
                "group_id: %s, member_id: %s, share_session_epoch: %s, max_wait_ms: %s, min_bytes: 1, max_bytes: 100000,"
                        + " max_records: 10, batch_size: 10, share_acquire_mode: %s, is_renew_ack: false,"
                        + " topics: [{topic_id: $topic, partitions: [{partition_index: 0, acknowledgement_batches: []}]}],"
                        + " forgotten_topics_data: []",
                group,
                WORKER,
                epoch,
                waitMs,
                pair.below(2));
    }

    /** Names no partition, so that a response lists one only if it has records. */
    private Request emptyFetch() {
        return fetch(sessionEpoch++, 10).variant("nothing available", "topics: []");
    }

    private Request acknowledge(int epoch, int offset, int type) {
        return Request.of(
                ApiKeys.SHARE_ACKNOWLEDGE,
                "group_id: %s, member_id: %s, share_session_epoch: %s, is_renew_ack: false, topics: [{topic_id: $topic,"
                        + " partitions: [{partition_index: 0, acknowledgement_batches:"
                        + " [{first_offset: %4$s, last_offset: %4$s, acknowledge_types: [%5$s]}]}]}]",
                group,
                WORKER,
                epoch,
                offset,
                type);
    }
}
