package dev.balsa.system.wire;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Changes the members of a group with server-side assignment (KIP-848). The steps of a reconciliation are up to the
 * coordinator, so the first response and the result are compared. Up to three members share six partitions evenly.
 */
final class ConsumerSequence {
    /** @param instance null for a dynamic member */
    private record Member(String id, String instance) {
        String epoch() {
            return "$epoch-" + id;
        }

        String owned() {
            return "$owned-" + id;
        }
    }

    private final Pair pair;
    private final String group;
    private final String assignor;
    private final List<Member> members = new ArrayList<>();
    private int joined;

    ConsumerSequence(Pair pair) {
        this.pair = pair;
        this.group = pair.name("group");
        this.assignor = pair.any(null, "uniform", "range");
    }

    void run() {
        for (int step = 0; step < 8; step++) {
            for (int count = 0; count < 3; count++) {
                pair.call(GroupRequests.ofOutsider(pair, group).labeled("consumer group"));
                pair.call(members.isEmpty() || pair.oneIn(4) ? ofStranger() : ofMember(pair.anyOf(members)));
            }
            if (members.isEmpty() || (members.size() < 3 && pair.oneIn(2))) {
                add(newMember(pair.oneIn(2) ? "instance" + joined : null));
            } else {
                change(pair.anyOf(members));
            }
            if (!members.isEmpty()) {
                pair.onEach(this::reconcile);
            }
            pair.call(GroupRequests.describeConsumers(group));
        }
        if (!members.isEmpty()) {
            pair.call(diverging(members.getFirst()));
        }
    }

    private Member newMember(String instance) {
        return new Member("member" + joined++, instance);
    }

    private void add(Member member) {
        pair.call(join(member));
        members.add(member);
        pair.call(GroupRequests.list().from(4).labeled("after a join"));
    }

    private void change(Member member) {
        if (pair.oneIn(4)) {
            pair.call(heartbeat(member).variant("subscription", "subscribed_topic_names: %s", topics()));
            return;
        }
        members.remove(member);
        if (member.instance() == null || pair.oneIn(4)) {
            pair.call(pair.any(leave(member, -1), GroupRequests.leave(group, member.id(), member.instance())));
            return;
        }
        pair.call(leave(member, -2));
        pair.call(pair.any(GroupRequests.describeConsumers(group), heartbeat(member), leave(member, -2))
                .labeled("away"));
        switch (pair.below(3)) {
            case 0 -> pair.call(GroupRequests.leave(group, "", member.instance()));
            case 1 -> add(member);
            default -> {
                add(newMember(member.instance()));
                pair.call(pair.any(heartbeat(member), join(member), leave(member, -2), commit(member))
                        .labeled("replaced"));
            }
        }
    }

    private void reconcile(Side side) {
        side.await(GroupRequests.describeConsumers(group), described -> {
            members.forEach(member -> side.require(report(member)));
            return Trees.values(described, "group_state").contains("Stable");
        });
    }

    private List<String> topics() {
        return pair.oneIn(2) ? List.of("shared") : List.of("shared", pair.any("missing", "two words"));
    }

    private Request request(Member member, Object epoch) {
        return request(group, member.id(), member.instance(), epoch);
    }

    static Request request(String group, String memberId, String instance, Object epoch) {
        return Request.of(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                "group_id: %s, member_id: %s, member_epoch: %s, instance_id: %s, rack_id: null, server_assignor: null,"
                        + " rebalance_timeout_ms: -1, subscribed_topic_names: null, subscribed_topic_regex: null,"
                        + " topic_partitions: null",
                group,
                memberId,
                epoch,
                instance);
    }

    private Request leave(Member member, int epoch) {
        return request(member, epoch).labeled("leave");
    }

    private Request heartbeat(Member member) {
        return request(member, member.epoch())
                .capturing(member.epoch(), "member_epoch")
                .capturing(member.owned(), "topic_partitions");
    }

    private Request report(Member member) {
        return heartbeat(member).with("topic_partitions: %s", member.owned());
    }

    private Request join(Member member) {
        return heartbeat(member)
                .variant(
                        "join",
                        "member_epoch: 0, rebalance_timeout_ms: 600000, subscribed_topic_names: %s, server_assignor: %s,"
                                + " topic_partitions: []",
                        topics(),
                        assignor);
    }

    private Request commit(Member member) {
        return GroupRequests.commit(group)
                .with(
                        "member_id: %s, group_instance_id: %s, generation_id_or_member_epoch: %s",
                        member.id(), member.instance(), member.epoch())
                .from(9);
    }

    private Request ofStranger() {
        Member stranger = new Member("stranger", null);
        Request join = join(stranger);
        return pair.any(
                request(stranger, pair.any(1, -1)).labeled("unknown member"),
                request(new Member("stranger", "nowhere"), pair.any(1, -1, -2)).labeled("unknown instance"),
                request(stranger, pair.any(-2, -3)).labeled("bad epoch"),
                join.variant(
                                "malformed",
                                pair.any(
                                        "group_id: ''",
                                        "member_id: ''",
                                        "instance_id: ''",
                                        "rack_id: ''",
                                        "rebalance_timeout_ms: -1",
                                        "topic_partitions: null",
                                        "subscribed_topic_names: null"))
                        .from(1),
                join.variant("unknown assignor", "server_assignor: other"),
                join.variant("bad pattern", "subscribed_topic_regex: '('").from(1));
    }

    private Request ofMember(Member member) {
        Member rival = new Member("rival", member.instance());
        String future = member.epoch() + "+100";
        Request fetch = GroupRequests.fetch(group)
                .with("member_id: %s, member_epoch: %s", member.id(), member.epoch())
                .from(9);
        return pair.any(
                heartbeat(member),
                report(member),
                fetch,
                members.size() == 1 ? commit(member) : fetch,
                request(member, future).labeled("future epoch"),
                commit(member).variant("future epoch", "generation_id_or_member_epoch: %s", future),
                commit(member).variant("unknown member", "member_id: stranger"),
                fetch.variant("future epoch", "member_epoch: %s", future),
                fetch.variant("unknown member", "member_id: stranger"),
                heartbeat(member).variant("unknown instance", "instance_id: nowhere"),
                (member.instance() == null || pair.oneIn(2) ? request(rival, pair.any(1, -1, -2)) : join(rival))
                        .labeled("rival"),
                GroupRequests.leave(group, rival.id(), rival.instance()).labeled("rival"));
    }

    /** Returns a request after which the groups may differ. */
    private Request diverging(Member member) {
        return pair.any(
                commit(member).labeled("any partition"),
                join(member).labeled("again"),
                ClassicSequence.join(group, "consumer")
                        .labeled("consumer group")
                        .from(4)
                        .capturing("$classic", "member_id"));
    }
}
