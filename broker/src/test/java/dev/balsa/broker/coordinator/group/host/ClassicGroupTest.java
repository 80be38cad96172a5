package dev.balsa.broker.coordinator.group.host;

import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.GROUP;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.TOPIC;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.reason;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin.IdOrigin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicGroup.Phase;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.testing.TestState;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

// Most requests matter only for their effect on the group.
@SuppressWarnings("FutureReturnValueIgnored")
class ClassicGroupTest {
    private static final int SESSION_MS = 10_000;
    private static final int REBALANCE_MS = 30_000;

    private final CoordinatorFixture fixture = new CoordinatorFixture();

    @BeforeEach
    void lead() {
        fixture.raft.lead(1);
        fixture.raft.commitAll();
    }

    @AfterEach
    void noReplicaHasFailed() {
        assertEquals(List.of(), fixture.fatal);
    }

    @Test
    void aJoinWaitsForAllMembersAndASyncForTheLeader() {
        stable("a");
        var second = send(join("b", IdOrigin.GENERATED, "", "range"));
        assertEquals("open", reason(second));
        assertEquals("REBALANCE_IN_PROGRESS", heartbeat("a", 1));
        assertEquals("done", commit("a", 1), "a member commits before it joins again");

        send(join("a", IdOrigin.CLIENT, "", "range"));
        assertEquals(
                new ClassicGroup("consumer", Phase.COMPLETING, 2, "a"),
                result(second).classic());
        assertEquals("ILLEGAL_GENERATION", commit("a", 1));
        assertEquals("REBALANCE_IN_PROGRESS", commit("a", 2));

        var follower = send(sync("b", 2, "b"));
        assertEquals("open", reason(follower), "only the leader's assignment counts");
        send(sync("a", 2, "a", "b"));
        Member b = Objects.requireNonNull(result(follower).member("b"));
        assertEquals(bytes("b@2"), b.requireClassic().assignment());
        assertEquals(Set.of(new PartitionKey(TOPIC, 1)), b.assigned().keySet());
        assertEquals("done", commit("b", 2));
        assertEquals("ILLEGAL_GENERATION", heartbeat("b", 1));
        assertEquals(1, group().history().getFirst().moved());
    }

    @Test
    void anOfferedIdIsValidForOneJoin() {
        assertNull(send(join("a", IdOrigin.OFFERED, "", "range")).join().group());
        assertNull(fixture.coordinator.state().group(GROUP));
        assertEquals("UNKNOWN_MEMBER", reason(send(join("x", IdOrigin.CLIENT, "", "range"))));
        assertEquals("done", reason(send(join("a", IdOrigin.CLIENT, "", "range"))));

        send(new GroupRequest.RemoveMember(GROUP, "a", "", ""));
        assertEquals("UNKNOWN_MEMBER", reason(send(join("a", IdOrigin.CLIENT, "", "range"))));
    }

    @Test
    void onlyTheLeaderOrNewMetadataStartsARebalance() {
        stable("a", "b");
        assertEquals(2, result(send(join("b", IdOrigin.CLIENT, "", "range"))).epoch());
        assertEquals("done", heartbeat("a", 2));
        send(join("b", IdOrigin.CLIENT, "", "range", "sticky"));
        assertEquals("REBALANCE_IN_PROGRESS", heartbeat("a", 2));

        send(join("a", IdOrigin.CLIENT, "", "range"));
        send(sync("a", 3, "a", "b"));
        send(join("a", IdOrigin.CLIENT, "", "range"));
        assertEquals("REBALANCE_IN_PROGRESS", heartbeat("b", 3));
    }

    @Test
    void membersVoteAmongTheCommonProtocols() {
        send(join("a", IdOrigin.GENERATED, "", "own", "range", "sticky"));
        send(join("b", IdOrigin.GENERATED, "", "sticky", "range"));
        assertEquals("INCONSISTENT_GROUP_PROTOCOL", reason(send(join("x", IdOrigin.GENERATED, "", "own"))));
        send(join("c", IdOrigin.GENERATED, "", "sticky", "range"));
        assertEquals(
                "sticky",
                result(send(join("a", IdOrigin.CLIENT, "", "own", "range", "sticky")))
                        .assignor());
    }

    @Test
    void aStaticMemberIsReplacedWithoutARebalanceAndFenced() {
        send(join("a", IdOrigin.GENERATED, "box", "range"));
        send(sync("a", 1, "a"));
        Group group = result(send(join("a2", IdOrigin.GENERATED, "box", "range")));

        assertEquals(new ClassicGroup("consumer", Phase.STABLE, 1, "a2"), group.classic());
        assertEquals(
                bytes("a@1"),
                Objects.requireNonNull(result(send(sync("a2", 1))).member("a2"))
                        .requireClassic()
                        .assignment());
        assertEquals("FENCED_INSTANCE_ID", heartbeat("a", 1));
        assertEquals("FENCED_INSTANCE_ID", commit("a", 1));
        assertEquals("FENCED_INSTANCE_ID", reason(send(join("a", IdOrigin.CLIENT, "box", "range"))));
    }

    @Test
    void aWaitingMemberOutlivesItsSessionButADisconnectedOneDoesNot() {
        stable("a");
        var waiting = send(join("b", IdOrigin.GENERATED, "", "range"));
        send(join("gone", IdOrigin.GENERATED, "", "range")).cancel(false);
        heartbeatFor(REBALANCE_MS - 2_000, "a", 1);
        assertEquals(Set.of("a", "b"), group().members().keySet());

        heartbeatFor(4_000, "a", 1);
        assertEquals(Set.of("b"), result(waiting).members().keySet(), "a has not joined within the rebalance timeout");
    }

    @Test
    void aLateStaticMemberStaysButDoesNotLead() {
        send(join("a", IdOrigin.GENERATED, "box", "range"));
        send(sync("a", 1, "a"));
        var waiting = send(join("b", IdOrigin.GENERATED, "", "range"));
        heartbeatFor(REBALANCE_MS + 2_000, "a", 1);

        assertEquals(Set.of("a", "b"), result(waiting).members().keySet());
        assertEquals("b", result(waiting).requireClassic().leaderId());
    }

    @Test
    void aLeaderThatSendsNoAssignmentIsRemoved() {
        stable("a");
        send(join("b", IdOrigin.GENERATED, "", "range"));
        send(join("a", IdOrigin.CLIENT, "", "range"));
        var follower = send(sync("b", 2));
        heartbeatFor(REBALANCE_MS + 2_000, "a", 2);

        assertEquals("REBALANCE_IN_PROGRESS", reason(follower));
        assertEquals(Set.of("b"), group().members().keySet());
    }

    @Test
    void aNewCoordinatorContinuesTheRebalance() {
        stable("a");
        var interrupted = send(join("b", IdOrigin.GENERATED, "", "range"));
        fixture.raft.follow(2, 2);
        assertEquals("NOT_COORDINATOR", reason(interrupted));
        fixture.raft.lead(3);
        fixture.raft.commitAll();

        assertEquals(
                Set.of("a", "b"),
                result(send(join("a", IdOrigin.CLIENT, "", "range"))).members().keySet());
        assertEquals(2, result(send(join("b", IdOrigin.CLIENT, "", "range"))).epoch());
    }

    @Test
    void theStateSurvivesARestart() {
        stable("a", "b");
        send(join("c", IdOrigin.GENERATED, "box", "range", "sticky"));
        fixture.tick(2_000);
        GroupsState before = fixture.coordinator.state();
        fixture.start();
        assertEquals(TestState.content(before), TestState.content(fixture.coordinator.state()));
    }

    @Test
    void aGroupWithOpaqueAssignmentsChangesItsTypeOnlyWhileEmpty() {
        stable("a");
        commit("a", 1);
        assertEquals("INCONSISTENT_GROUP_PROTOCOL", reason(send(CoordinatorFixture.heartbeat("n", 0, null))));
        assertEquals("UNKNOWN_MEMBER", reason(send(CoordinatorFixture.heartbeat("a", 1, null))));
        assertEquals("UNKNOWN_MEMBER", commit("", 0));
        send(new GroupRequest.RemoveMember(GROUP, "a", "", ""));
        assertEquals("done", commit("", 0));

        assertEquals("done", reason(send(CoordinatorFixture.heartbeat("n", 0, null))));
        assertNull(group().classic());
        assertEquals(1, group().offsets().size());
        assertEquals("INCONSISTENT_GROUP_PROTOCOL", reason(send(join("b", IdOrigin.GENERATED, "", "range"))));
    }

    /** Adds the members one by one; the first leads. */
    private void stable(String... ids) {
        for (int size = 1; size <= ids.length; size++) {
            send(join(ids[size - 1], IdOrigin.GENERATED, "", "range"));
            for (int i = 0; i < size - 1; i++) {
                send(join(ids[i], IdOrigin.CLIENT, "", "range"));
            }
            assertEquals("done", reason(send(sync(ids[0], size, Arrays.copyOf(ids, size)))));
        }
    }

    private CompletableFuture<CoordinatorReply> send(GroupRequest request) {
        CompletableFuture<CoordinatorReply> reply = fixture.submit(request, 0);
        fixture.raft.commitAll();
        return reply;
    }

    private void heartbeatFor(long durationMs, String id, long generation) {
        for (long ms = 0; ms < durationMs; ms += 1_000) {
            heartbeat(id, generation);
            fixture.tick(1_000);
            fixture.raft.commitAll();
        }
    }

    private String heartbeat(String id, long generation) {
        return reason(send(new GroupRequest.ClassicHeartbeat(GROUP, id, "", generation)));
    }

    private String commit(String id, long generation) {
        var offset = new GroupRequest.Commit.Offset("t", TOPIC, 0, 7, -1, "");
        return reason(send(new GroupRequest.Commit(GROUP, id, "", generation, 0, List.of(offset))));
    }

    private Group group() {
        return Objects.requireNonNull(fixture.coordinator.state().group(GROUP));
    }

    private static Group result(CompletableFuture<CoordinatorReply> reply) {
        assertEquals("done", reason(reply));
        return Objects.requireNonNull(reply.join().group());
    }

    private static ClassicJoin join(String id, IdOrigin origin, String instanceId, String... protocols) {
        return new ClassicJoin(
                GROUP,
                origin,
                new MemberProfile(
                        id,
                        instanceId,
                        "client",
                        "host",
                        Subscription.ofTopics(List.of("t")),
                        "",
                        SESSION_MS,
                        0,
                        REBALANCE_MS),
                "consumer",
                Arrays.stream(protocols)
                        .map(name -> new ClassicMember.Protocol(name, bytes(name)))
                        .toList());
    }

    /** Assigns partition 0 to the first of the members, 1 to the second, and so on. */
    private static ClassicSync sync(String id, long generation, String... members) {
        Map<String, ClassicSync.Assignment> assignments = new TreeMap<>();
        for (int i = 0; i < members.length; i++) {
            assignments.put(
                    members[i],
                    new ClassicSync.Assignment(bytes(members[i] + "@" + generation), Map.of("t", List.of(i))));
        }
        return new ClassicSync(GROUP, id, "", generation, "", "", assignments);
    }

    private static Bytes bytes(String text) {
        return Bytes.copyOf(text.getBytes(UTF_8));
    }
}
