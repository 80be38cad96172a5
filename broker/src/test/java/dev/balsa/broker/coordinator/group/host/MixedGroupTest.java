package dev.balsa.broker.coordinator.group.host;

import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.GROUP;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.TOPIC;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.config.MigrationPolicy;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin.IdOrigin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.testing.TestState;
import dev.balsa.testing.Copy;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

// Most requests matter only for their effect on the group.
@SuppressWarnings("FutureReturnValueIgnored")
class MixedGroupTest {
    private static final int REBALANCE_MS = 20_000;
    private static final List<Integer> ALL = List.of(0, 1, 2, 3);
    private static final List<Integer> LOW = List.of(0, 1);
    private static final List<Integer> HIGH = List.of(2, 3);
    private static final List<Integer> NONE = List.of();

    private CoordinatorFixture fixture = leading(MigrationPolicy.BIDIRECTIONAL);

    @AfterEach
    void theStateSurvivesARestart() {
        fixture.tick(2_000);
        GroupsState before = fixture.coordinator.state();
        fixture.start();
        assertEquals(TestState.content(before), TestState.content(fixture.coordinator.state()));
        assertEquals(List.of(), fixture.fatal);
    }

    @Test
    void aCooperativeMemberHandsOverInTwoJoinsAcrossAFailover() {
        upgrade();
        assertEquals("REBALANCE_IN_PROGRESS", heartbeat("a", 1));
        assertEquals("done", commit("a", 1));
        assertEquals(LOW, sync("a", generation(join("a", ALL))));
        assertEquals(NONE, assigned("n"));

        long generation = generation(join("a", LOW));
        fixture.raft.follow(2, 2);
        fixture.raft.lead(3);
        fixture.raft.commitAll();
        assertEquals(LOW, sync("a", generation));
        assertEquals(HIGH, assigned("n"));
        assertEquals("done", heartbeat("a", generation));
        assertEquals("ILLEGAL_GENERATION", commit("a", 1));
    }

    @Test
    void aLateJoinReleasesNothing() {
        upgrade();
        long generation = generation(join("a", ALL));
        send(join("a", NONE));
        assertEquals("ILLEGAL_GENERATION", reason(send(syncOf("a", generation, Map.of()))));
        assertEquals(NONE, assigned("n"));
    }

    @Test
    void anUpgradeCompletesTheWaitingJoins() {
        stable();
        var waiting = send(join("b", NONE));
        fixture.joinAndCommit("n");
        assertEquals(NONE, sync("b", classic(waiting, "b").generation()));
        assertEquals("REBALANCE_IN_PROGRESS", reason(send(syncOf("a", 1, Map.of()))));
    }

    @Test
    void anUpgradeWaitsForARevocationThatTheLeaderBegan() {
        stable();
        send(syncOf("a", generation(join("a", ALL)), Map.of("a", LOW)));
        fixture.joinAndCommit("n");
        assertEquals(NONE, assigned("n"));
        sync("a", generation(join("a", LOW)));
        assertEquals(HIGH, assigned("n"));
    }

    @Test
    void afterADowngradeMembersCommitAndKeepWhatTheyClaim() {
        upgrade();
        send(join("b", NONE));
        leave("n");
        assertEquals("REBALANCE_IN_PROGRESS", heartbeat("a", 1));
        assertEquals("done", commit("a", 1));
        var waiting = send(join("b", NONE));
        assertEquals("open", reason(waiting));

        long generation = generation(join("a", ALL));
        send(syncOf("a", generation, Map.of("a", LOW, "b", HIGH)));
        assertEquals(NONE, sync("b", generation), "the assignor has overlooked the claim");
        send(join("a", LOW));
        send(syncOf("a", generation(join("b", NONE)), Map.of("a", LOW, "b", HIGH)));
        assertEquals(HIGH, assigned("b"));
    }

    @Test
    void aStaticMemberReturnsWithTheOtherProtocol() {
        send(syncOf("a", generation(join("a", "box", "consumer", NONE)), Map.of("a", ALL)));
        send(new GroupRequest.Heartbeat(
                GROUP, "n", 0, "box", Subscription.ofTopics(List.of("t")), null, 0, 0, 0, 0, "", "", "", true));
        assertEquals(ALL, assigned("n"));
        assertEquals("FENCED_INSTANCE_ID", heartbeat("a", 1));

        generation(join("b", "box", "consumer", NONE));
        assertEquals("b", group().requireClassic().leaderId());
        assertEquals(Set.of("b"), group().members().keySet());
    }

    @Test
    void eachJoinAndSyncHasTheRebalanceTimeout() {
        upgrade();
        heartbeatFor(REBALANCE_MS - 2_000, 1);
        long generation = generation(join("a", ALL));
        heartbeatFor(REBALANCE_MS - 2_000, generation);
        assertNotNull(group().member("a"));
        heartbeatFor(4_000, generation);
        assertNull(group().member("a"));
        assertEquals(ALL, assigned("n"));
    }

    @Test
    void aMemberIdServesOnlyItsOwnProtocol() {
        upgrade();
        assertEquals("INVALID_REQUEST", reason(send(CoordinatorFixture.heartbeat("a", 0, null))));
        assertEquals("UNKNOWN_MEMBER", reason(send(CoordinatorFixture.heartbeat("a", 1, null))));
        assertEquals("UNKNOWN_MEMBER", reason(send(join("n", NONE))));
        assertEquals("INCONSISTENT_GROUP_PROTOCOL", reason(send(join("w", "", "connect", NONE))));
    }

    @ParameterizedTest
    @CsvSource({
        "connect, default, 000000000000ffffffff, false",
        "consumer, stream, 0000000000000000000107, false",
        "consumer, range, 00007fffffff, false",
        "consumer, cooperative-sticky, 0000000000000000000107, true"
    })
    void aGroupIsUpgradedOnlyIfTheCoordinatorCanAssignForIt(
            String type, String assignor, String assignment, boolean upgrades) {
        var protocol = new ClassicMember.Protocol(assignor, ConsumerEncoding.metadata(List.of("t"), Map.of()));
        send(new ClassicJoin(GROUP, IdOrigin.GENERATED, join("a", NONE).profile(), type, List.of(protocol)));
        var share = new ClassicSync.Assignment(Bytes.copyOf(HexFormat.of().parseHex(assignment)), Map.of());
        send(new ClassicSync(GROUP, "a", "", 1, "", "", Map.of("a", share)));
        assertEquals(
                upgrades ? "done" : "INCONSISTENT_GROUP_PROTOCOL",
                reason(send(CoordinatorFixture.heartbeat("n", 0, null))));
        assertEquals(upgrades ? "REBALANCE_IN_PROGRESS" : "done", heartbeat("a", 1));
    }

    @ParameterizedTest
    @CsvSource({"BIDIRECTIONAL, true, true", "UPGRADE, true, false", "DOWNGRADE, false, true", "DISABLED, false, false"
    })
    void thePolicyLimitsTheDirections(MigrationPolicy policy, boolean upgrades, boolean downgrades) {
        fixture = leading(policy);
        stable();
        send(CoordinatorFixture.heartbeat("n", 0, null));
        assertEquals(upgrades, group().classic() == null);

        fixture = leading(policy);
        fixture.joinAndCommit("n");
        assertEquals(
                policy == MigrationPolicy.DISABLED ? "INCONSISTENT_GROUP_PROTOCOL" : "done",
                reason(send(join("a", NONE))));
        leave("n");
        assertEquals(downgrades, group().classic() != null);
    }

    private static CoordinatorFixture leading(MigrationPolicy policy) {
        var fixture = new CoordinatorFixture(Copy.of(GroupSettings.DEFAULT)
                .with(GroupSettings::migrationPolicy, policy)
                .build());
        fixture.raft.lead(1);
        fixture.raft.commitAll();
        return fixture;
    }

    /** Gives all partitions to the classic member "a", in generation 1. */
    private void stable() {
        send(syncOf("a", generation(join("a", NONE)), Map.of("a", ALL)));
    }

    private void upgrade() {
        stable();
        fixture.joinAndCommit("n");
    }

    private CompletableFuture<CoordinatorReply> send(GroupRequest request) {
        CompletableFuture<CoordinatorReply> reply = fixture.submit(request, 0);
        fixture.raft.commitAll();
        return reply;
    }

    private void leave(String id) {
        send(new GroupRequest.Leave(GROUP, id, 0, false, ""));
    }

    private void heartbeatFor(long durationMs, long generation) {
        for (long ms = 0; ms < durationMs; ms += 1_000) {
            heartbeat("a", generation);
            fixture.tick(1_000);
            fixture.raft.commitAll();
        }
    }

    private String heartbeat(String id, long generation) {
        return reason(send(new GroupRequest.ClassicHeartbeat(GROUP, id, "", generation)));
    }

    private String commit(String id, long generation) {
        var offset = new GroupRequest.Commit.Offset("t", TOPIC, 3, 7, -1, "");
        return reason(send(new GroupRequest.Commit(GROUP, id, "", generation, 0, List.of(offset))));
    }

    private long generation(ClassicJoin join) {
        return classic(send(join), join.memberId()).generation();
    }

    private List<Integer> sync(String id, long generation) {
        return ConsumerEncoding.readAssignment(
                        classic(send(syncOf(id, generation, Map.of())), id).assignment())
                .orElseThrow()
                .partitions()
                .getOrDefault("t", NONE);
    }

    private List<Integer> assigned(String id) {
        return Objects.requireNonNull(group().member(id)).assigned().keySet().stream()
                .map(PartitionKey::partition)
                .toList();
    }

    private Group group() {
        return Objects.requireNonNull(fixture.coordinator.state().group(GROUP));
    }

    private static ClassicMember classic(CompletableFuture<CoordinatorReply> reply, String id) {
        assertEquals("done", reason(reply));
        Group group = Objects.requireNonNull(reply.join().group());
        return Objects.requireNonNull(group.member(id)).requireClassic();
    }

    private static ClassicJoin join(String id, List<Integer> owned) {
        return join(id, "", "consumer", owned);
    }

    private static ClassicJoin join(String id, String instanceId, String type, List<Integer> owned) {
        Bytes metadata = ConsumerEncoding.metadata(List.of("t"), Map.of("t", owned));
        return new ClassicJoin(
                GROUP,
                IdOrigin.GENERATED,
                new MemberProfile(
                        id, instanceId, "", "", Subscription.ofTopics(List.of("t")), "", 10_000, 0, REBALANCE_MS),
                type,
                List.of(new ClassicMember.Protocol(ClassicGroup.COOPERATIVE_ASSIGNOR, metadata)));
    }

    private static ClassicSync syncOf(String id, long generation, Map<String, List<Integer>> shares) {
        Map<String, ClassicSync.Assignment> assignments = new TreeMap<>();
        shares.forEach((member, numbers) -> assignments.put(
                member,
                new ClassicSync.Assignment(
                        ConsumerEncoding.assignment(0, Map.of("t", numbers)), Map.of("t", numbers))));
        return new ClassicSync(GROUP, id, "", generation, "consumer", ClassicGroup.COOPERATIVE_ASSIGNOR, assignments);
    }
}
