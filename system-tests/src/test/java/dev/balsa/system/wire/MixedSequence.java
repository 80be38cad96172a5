package dev.balsa.system.wire;

import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Changes a running group between the classic protocol and KIP-848. One classic member stays, while a KIP-848 member
 * comes and goes.
 */
final class MixedSequence {
    private static final String TOPIC = "00000001" + "0006736861726564";
    private static final String ALL_PARTITIONS =
            TOPIC + "00000006" + "000000000000000100000002000000030000000400000005";
    private static final String NO_USER_DATA = "ffffffff";

    private final Pair pair;
    private final String group;
    private final boolean isCooperative;

    /** Null for a dynamic member. */
    private final String instance;

    private String classicId = "$classic";
    private String consumerId = "consumer";

    MixedSequence(Pair pair) {
        this.pair = pair;
        this.group = pair.name("group");
        this.isCooperative = pair.oneIn(2);
        this.instance = pair.any(null, "instance");
    }

    void run() {
        if (pair.oneIn(5)) {
            stayClassic();
            return;
        }
        boolean startsClassic = !pair.oneIn(3);
        if (startsClassic) {
            pair.call(firstJoin());
        } else {
            pair.call(consumerJoin());
            pair.call(firstJoin());
            pair.call(sync());
            shareAndDowngrade();
        }
        for (int round = 0; round < 2; round++) {
            consumerId += round;
            upgrade();
            shareAndDowngrade();
        }
        if (instance != null) {
            replaceStaticMember();
        }
    }

    private void stayClassic() {
        boolean isConnect = pair.oneIn(2);
        String type = isConnect ? "connect" : "consumer";
        pair.call(firstJoin().with("protocol_type: %s", type));
        pair.call(assign(isConnect ? NO_USER_DATA : pair.any("0000000107", "")).with("protocol_type: %s", type));
        pair.call(consumerJoin().labeled("not convertible"));
        pair.call(heartbeat());
    }

    private void upgrade() {
        pair.call(assign(pair.any(NO_USER_DATA, "00000000")));
        pair.call(consumerJoin());
        pair.call(heartbeat());
        pair.call(commit());
        if (isCooperative) {
            pair.call(join().with("metadata: %s", "0001" + TOPIC + NO_USER_DATA + ALL_PARTITIONS));
            pair.call(sync());
            pair.call(heartbeat());
            pair.call(consumerReport());
        }
    }

    private void shareAndDowngrade() {
        pair.onEach(side -> side.await(GroupRequests.describeConsumers(group), described -> {
            List.of(join(), sync(), consumerReport()).forEach(side::require);
            return Trees.values(described, "group_state").contains("Stable");
        }));
        pair.call(sync());
        pair.call(GroupRequests.describeConsumers(group));
        for (int count = 0; count < 4; count++) {
            pair.call(GroupRequests.ofOutsider(pair, group).labeled("consumer group"));
            pair.call(probe());
        }
        pair.call(pair.any(consumerHeartbeat(-1), GroupRequests.leave(group, consumerId, null)));
        pair.call(GroupRequests.list().from(5));
        pair.call(heartbeat());
        pair.call(commit());
        pair.call(join());
    }

    private Request probe() {
        String other = pair.any("$generation+1", "$generation+-1");
        return pair.any(
                heartbeat(),
                commit(),
                pair.any(heartbeat(), sync()).variant("other generation", "generation_id: %s", other),
                commit().variant("future generation", "generation_id_or_member_epoch: $generation+1"),
                pair.any(heartbeat(), sync(), commit()).variant("other member", "member_id: stranger"),
                pair.any(heartbeat(), sync()).variant("other type", "member_id: %s", consumerId),
                sync().variant("other protocol", pair.any("protocol_name: other", "protocol_type: other"))
                        .from(5),
                ClassicSequence.join(group, "consumer")
                        .variant("other protocol", pair.any("name: other", "protocol_type: connect")));
    }

    private void replaceStaticMember() {
        pair.call(assign(NO_USER_DATA));
        consumerId = "successor";
        pair.call(consumerJoin().with("instance_id: %s", instance));
        pair.call(pair.any(heartbeat(), sync(), commit()).labeled("replaced"));
        pair.call(GroupRequests.describeConsumers(group));
        pair.call(consumerHeartbeat(-2).with("instance_id: %s", instance));
        classicId = "$returned";
        pair.call(firstJoin().labeled("static downgrade"));
        pair.call(assign(NO_USER_DATA));
        pair.call(GroupRequests.list().from(5));
    }

    private Request join() {
        return ClassicSequence.join(group, "consumer")
                .with("member_id: %s, group_instance_id: %s", classicId, instance)
                .from(instance == null ? 0 : 5)
                .capturing("$generation", "generation_id");
    }

    private Request firstJoin() {
        Request join = join().with("member_id: ''").capturing(classicId, "member_id");
        return instance == null ? join.upTo(3) : join;
    }

    private Request ofClassic(ApiKeys api, String fields) {
        return Request.of(
                        api,
                        "group_id: %s, generation_id: $generation, member_id: %s, group_instance_id: %s" + fields,
                        group,
                        classicId,
                        instance)
                .from(instance == null ? 0 : 3);
    }

    private Request heartbeat() {
        return ofClassic(ApiKeys.HEARTBEAT, "");
    }

    private Request sync() {
        return ofClassic(ApiKeys.SYNC_GROUP, ", protocol_type: consumer, protocol_name: range, assignments: []")
                .labeled(Normalizer.ANY_PARTITIONS);
    }

    private Request assign(String userData) {
        return sync().with(
                        "assignments: [{member_id: %s, assignment: %s}]",
                        classicId, "0000" + ALL_PARTITIONS + userData);
    }

    private Request commit() {
        return GroupRequests.commit(group)
                .with(
                        "member_id: %s, group_instance_id: %s, generation_id_or_member_epoch: $generation",
                        classicId, instance)
                .from(instance == null ? 0 : 7);
    }

    private Request consumerHeartbeat(Object epoch) {
        return ConsumerSequence.request(group, consumerId, null, epoch)
                .capturing("$epoch", "member_epoch")
                .capturing("$owned", "topic_partitions");
    }

    private Request consumerJoin() {
        return consumerHeartbeat(0)
                .with("rebalance_timeout_ms: 600000, subscribed_topic_names: [shared], topic_partitions: []");
    }

    private Request consumerReport() {
        return consumerHeartbeat("$epoch").with("topic_partitions: $owned");
    }
}
