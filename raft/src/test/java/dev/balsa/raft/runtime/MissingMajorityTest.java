package dev.balsa.raft.runtime;

import static dev.balsa.raft.runtime.TestCluster.MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.SkippedForMutants;
import dev.balsa.raft.core.TestSettings;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.TestCluster.Broker;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests groups without a majority, and their effect on the other groups of an event loop. The weak groups have replicas
 * on brokers 1 and 2, and the strong ones on 1, 3 and 4. Broker 1 leads all of them at first.
 */
@SkippedForMutants
class MissingMajorityTest {
    private static final List<RaftGroupId> WEAK = groups(1, 1_000);
    private static final List<RaftGroupId> STRONG = groups(1_001, 1_020);

    private final TestCluster cluster =
            new TestCluster(Long.getLong("seed", 1), 4, HostSettings.DEFAULT, TestSettings.of("heartbeat=4"));

    private static List<RaftGroupId> groups(int first, int last) {
        return LongStream.rangeClosed(first, last).mapToObj(RaftGroupId::new).toList();
    }

    @BeforeEach
    void start() {
        cluster.usesSessions = true;
        cluster.isTraced = false;
        cluster.preferredLeader = 1;
        WEAK.forEach(group -> cluster.createGroup(group, brokers(1, 2)));
        STRONG.forEach(group -> cluster.createGroup(group, brokers(1, 3, 4)));
        cluster.brokers.forEach(cluster::boot);
        cluster.run(1_000);
        assertTrue(serve(WEAK, 1) && serve(STRONG, 1));
    }

    @Test
    void groupsWithoutAMajoritySendOnlyProbesAndHoldNoPermit() {
        loseMajority(/* isBrokerDown= */ true);
        broker(1).sent.clear();

        runWithClients(2_000);

        List<RaftMessage> sent = sentBy(1, 2);
        assertEquals(10, sent.size());
        assertTrue(sent.stream().allMatch(RaftMessage.Ping.class::isInstance));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void idleGroupsWithAMajorityElectALeader(boolean isBrokerDown) {
        cluster.kill(broker(3));
        cluster.run(100);
        STRONG.forEach(group -> cluster.propose(broker(1), group, 1, "only broker 1 may lead"));
        cluster.run(100);
        cluster.kill(broker(4));
        // The leaders step down, and their writes are no longer recent.
        cluster.run(11_000);
        loseMajority(isBrokerDown);

        cluster.boot(broker(3));
        runWithClients(3_000);

        assertTrue(serve(STRONG, 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void returningFollowerIsInvited(boolean hasClients) {
        cluster.kill(broker(3));
        loseMajority(/* isBrokerDown= */ false);
        if (hasClients) {
            STRONG.forEach(broker(1).running()::prioritize);
        }

        cluster.boot(broker(3));
        // Before its election timeout, so that no pre-vote prompts the leaders.
        runWithClients(900);

        assertEquals(STRONG.size(), broker(3).running().quiescentReplicas());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leadershipsCanBeTransferred(boolean isBrokerDown) {
        loseMajority(isBrokerDown);

        assertTrue(broker(1).listener(STRONG.getFirst()).group.tryReserveElection());
    }

    @Test
    void groupsElectOnceWhenTheBrokerReturns() {
        loseMajority(/* isBrokerDown= */ true);

        assertElectedOnce(() -> cluster.boot(broker(2)), 3_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void groupsElectOnceWhenANetworkPartitionEnds(boolean isCpuShort) {
        cluster.lost = frame -> frame.from() == 2 || frame.to() == 2;
        runWithClients(8_000);
        cluster.nanosPerMessage = isCpuShort ? MS : 0;

        assertElectedOnce(() -> cluster.lost = _ -> false, isCpuShort ? 45_000 : 2_000);
    }

    @Test
    void probesEndOnceTheGroupsHaveALeaderOrAreStopped() {
        cluster.kill(broker(1));
        cluster.kill(broker(4));
        cluster.run(5_000);
        cluster.boot(broker(4));
        WEAK.forEach(group -> broker(2).running().stop(group, () -> {}));
        cluster.run(15_000);
        broker(2).sent.clear();

        cluster.run(1_000);

        assertTrue(serve(STRONG, 3, 4));
        assertEquals(List.of(), sentBy(2, 1));
    }

    /** If the broker stays up, only its replicas are gone, which no probe reveals. */
    private void loseMajority(boolean isBrokerDown) {
        if (isBrokerDown) {
            cluster.kill(broker(2));
        } else {
            WEAK.forEach(group -> broker(2).running().stop(group, () -> {}));
        }
        // Every group has failed once by then.
        runWithClients(isBrokerDown ? 6_000 : 15_000);
    }

    private void runWithClients(int ms) {
        for (int elapsedMs = 0; elapsedMs < ms; elapsedMs += 100) {
            WEAK.forEach(broker(1).running()::prioritize);
            cluster.run(100);
        }
    }

    private void assertElectedOnce(Runnable repair, int maxMs) {
        long before = elections();
        long startNanos = cluster.nowNanos;
        repair.run();
        cluster.runUntil("the weak groups have leaders", maxMs, () -> serve(WEAK, 1, 2));
        long elections = elections() - before;
        String outcome = elections + " elections in " + (cluster.nowNanos - startNanos) / MS + " ms";
        System.out.println(outcome);
        assertTrue(elections <= 1.05 * WEAK.size(), outcome);
    }

    private long elections() {
        return brokers(1, 2).stream()
                .filter(broker -> broker.host != null)
                .map(broker -> broker.running().elections())
                .mapToLong(counts -> counts.won() + counts.lost())
                .sum();
    }

    private boolean serve(List<RaftGroupId> groups, int... leaders) {
        List<Broker> candidates = brokers(leaders);
        return groups.stream()
                .allMatch(group -> candidates.stream()
                        .anyMatch(broker -> broker.listener(group).group.mayServeReads(cluster.nowNanos)));
    }

    private List<RaftMessage> sentBy(int from, int to) {
        return broker(from).sent.stream()
                .filter(frame -> frame.to() == to)
                .flatMap(frame -> frame.messages().stream())
                .map(GroupMessage::message)
                .toList();
    }

    private Broker broker(int id) {
        return cluster.brokers.get(id - 1);
    }

    private List<Broker> brokers(int... ids) {
        return IntStream.of(ids).mapToObj(this::broker).toList();
    }
}
