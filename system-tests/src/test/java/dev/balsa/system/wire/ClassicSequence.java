package dev.balsa.system.wire;

import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** Takes a classic group through its phases. It has at most two members, so that its leader is determined. */
final class ClassicSequence {
    private enum Phase {
        EMPTY,
        PREPARING,
        COMPLETING,
        STABLE
    }

    /** @param instance null for a dynamic member */
    private record Member(String id, String instance) {}

    /** Version 0 of a consumer's subscription to the shared topic. */
    private static final String SUBSCRIPTION = "0000" + "00000001" + "0006736861726564" + "ffffffff";

    private final Pair pair;
    private final String group;
    private final String protocolType;

    /** The leader comes first. */
    private final List<Member> members = new ArrayList<>();

    private Phase phase = Phase.EMPTY;
    private int joined;

    ClassicSequence(Pair pair) {
        this.pair = pair;
        this.group = pair.name("group");
        this.protocolType = pair.any("consumer", "consumer", "connect");
    }

    static Request join(String group, String protocolType) {
        return Request.of(
                ApiKeys.JOIN_GROUP,
                "group_id: %s, session_timeout_ms: 1800000, rebalance_timeout_ms: 1800000, member_id: '', reason: null,"
                        + " group_instance_id: null, protocol_type: %s, protocols: [{name: range, metadata: %s}]",
                group,
                protocolType,
                SUBSCRIPTION);
    }

    void run() {
        for (int step = 0; step < 10; step++) {
            probe();
            if (phase == Phase.EMPTY || (phase != Phase.PREPARING && members.size() == 1 && pair.oneIn(3))) {
                add();
            } else if (pair.oneIn(5)) {
                remove(pair.anyOf(members));
            } else if (phase == Phase.PREPARING) {
                rejoin();
            } else if (phase == Phase.COMPLETING) {
                assign();
            } else {
                restart(pair.anyOf(members));
            }
        }
    }

    private Request join(Member member) {
        return join(group, protocolType)
                .with("member_id: %s, group_instance_id: %s", member.id(), member.instance())
                .from(member.instance() == null ? 0 : 5)
                .capturing("$generation", "generation_id");
    }

    private Request firstJoin(Member member) {
        return join(member).with("member_id: ''").capturing(member.id(), "member_id");
    }

    private void add() {
        joined++;
        Member member = new Member("$member" + joined, pair.oneIn(2) ? "instance" + joined : null);
        Request join = firstJoin(member);
        boolean hasId = member.instance() == null && pair.oneIn(2);
        if (hasId) {
            pair.call(join(group, protocolType).from(4).capturing(member.id(), "member_id"));
            join = join(member);
        } else if (member.instance() == null) {
            join = join.upTo(3);
        }
        if (members.isEmpty()) {
            pair.call(join);
            members.add(member);
        } else {
            Runnable response = pair.begin(join);
            pair.onEach(side -> side.await(
                    GroupRequests.describe(group),
                    found -> Trees.values(found, "member_id").size() == 2));
            if (!hasId) {
                pair.onEach(side -> side.require(GroupRequests.describe(group).capturing(member.id(), "member_id")));
            }
            phase = Phase.PREPARING;
            probe();
            if (pair.oneIn(4)) {
                remove(members.getFirst());
            } else {
                rejoin();
            }
            response.run();
            members.add(member);
        }
        phase = Phase.COMPLETING;
    }

    private void rejoin() {
        pair.call(join(members.getFirst()));
        phase = Phase.COMPLETING;
    }

    private void remove(Member member) {
        boolean isByAdministrator = member.instance() != null && pair.oneIn(2);
        pair.call(GroupRequests.leave(group, isByAdministrator ? "" : member.id(), member.instance()));
        members.remove(member);
        phase = members.isEmpty() ? Phase.EMPTY : Phase.PREPARING;
    }

    private void assign() {
        Runnable follower = members.size() == 2 ? pair.begin(sync(members.getLast())) : () -> {};
        List<JsonObject> shares = members.stream()
                .filter(_ -> !pair.oneIn(5))
                .map(member -> Request.json("member_id: %s, assignment: %s", member.id(), "0" + pair.below(10)))
                .toList();
        pair.call(sync(members.getFirst()).with("assignments: %s", shares));
        follower.run();
        phase = Phase.STABLE;
    }

    private void restart(Member member) {
        if (member.instance() != null) {
            Member successor = new Member("$member" + ++joined, member.instance());
            pair.call(firstJoin(successor).labeled("successor"));
            members.set(members.indexOf(member), successor);
            pair.call(pair.any(heartbeat(member), sync(member), join(member), commit(member))
                    .labeled("replaced"));
        } else if (members.size() == 1) {
            rejoin();
        } else {
            pair.call(join(members.getLast()).labeled("follower"));
        }
    }

    private Request heartbeat(Member member) {
        return Request.of(
                        ApiKeys.HEARTBEAT,
                        "group_id: %s, generation_id: $generation, member_id: %s, group_instance_id: %s",
                        group,
                        member.id(),
                        member.instance())
                .from(member.instance() == null ? 0 : 3);
    }

    private Request sync(Member member) {
        return Request.of(
                        ApiKeys.SYNC_GROUP,
                        "group_id: %s, generation_id: $generation, member_id: %s, group_instance_id: %s,"
                                + " protocol_type: %s, protocol_name: range, assignments: []",
                        group,
                        member.id(),
                        member.instance(),
                        protocolType)
                .from(member.instance() == null ? 0 : 3);
    }

    private Request commit(Member member) {
        return GroupRequests.commit(group)
                .with(
                        "member_id: %s, group_instance_id: %s, generation_id_or_member_epoch: $generation, committed_offset: %s",
                        member.id(), member.instance(), pair.below(100))
                .from(member.instance() == null ? 0 : 7);
    }

    /** Sends requests that change neither the members nor the phase. */
    private void probe() {
        pair.onEach(Side::awaitGroups);
        for (int count = 0; count < 2; count++) {
            pair.call(GroupRequests.ofOutsider(pair, group));
            pair.call(members.isEmpty() || pair.oneIn(4) ? ofStranger() : ofMember(pair.anyOf(members)));
        }
    }

    private Request ofStranger() {
        Member stranger = new Member("stranger", null);
        Request join = join(group, protocolType);
        return pair.any(
                pair.any(heartbeat(stranger), sync(stranger)).variant("unknown member", "generation_id: 1"),
                join(stranger).labeled("unknown member"),
                join.variant("no group", "group_id: ''"),
                join.variant("bad session", "session_timeout_ms: %s", pair.any(1, 1_800_001)));
    }

    private Request ofMember(Member member) {
        String generation = pair.any("$generation+1", "$generation+-1");
        Request any = pair.any(
                heartbeat(member).from(3),
                sync(member).from(3),
                commit(member).from(7),
                join(member).from(5),
                GroupRequests.leave(group, member.id(), member.instance()).from(3));
        return pair.any(
                heartbeat(member),
                commit(member),
                phase == Phase.COMPLETING ? join(member) : sync(member),
                pair.any(heartbeat(member), sync(member)).variant("other generation", "generation_id: %s", generation),
                commit(member).variant("other generation", "generation_id_or_member_epoch: %s", generation),
                any.variant("unknown instance", "group_instance_id: nowhere"),
                any.variant("other member", "member_id: stranger"),
                sync(member)
                        .variant("other protocol", pair.any("protocol_name: other", "protocol_type: other"))
                        .from(5),
                join(group, protocolType)
                        .variant("other protocol", pair.any("name: other", "protocol_type: other", "protocols: []")));
    }
}
