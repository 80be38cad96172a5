package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A replica that has lost its log copies it again, and so passes the configurations in which its former log was a
 * voter. It must count in none of them, whatever happens during the copy.
 */
class LostLogTest {
    private static final String PADDING = " ".repeat(300_000);
    private static final Duration STEP = Duration.ofMillis(2);

    private final ScriptedCluster cluster = new ScriptedCluster(5, 5)
            .option("auto.leader.rebalance.enable", "false")
            .option("metadata.log.segment.bytes", "4KiB")
            .option("metadata.max.retention.bytes", "4KiB")
            .startAll();
    private final List<String> acknowledged = new ArrayList<>();

    @Test
    void replicasThatMoveBackElectNoSecondLeader() {
        createTopicOn(List.of(1, 2, 4), Map.of());
        moveTo(1, 2, 3);
        write(20);
        moveAwayAndBeginToReturn();

        cutOffAndCheck(List.of(1, 2));

        assertComplete(1, 2, 3);
    }

    @Test
    void recoveryContinuesFromRebuiltReplicasThatAreAMajorityOfTheAssignment() {
        cluster.via(1).createTopicOn("t", List.of(4, 5, 1, 2, 3), Map.of());
        cluster.awaitHealthy();
        for (int i = 0; i < 60; i++) {
            cluster.eventually(() -> cluster.via(4).produce("t", 0, PADDING));
        }
        cluster.advance(Duration.ofSeconds(3));
        for (int id : List.of(1, 2, 3)) {
            cluster.limitRate(4, id, 3000);
            cluster.limitRate(5, id, 3000);
            cluster.broker(id).halt("t-0", Integer.MAX_VALUE);
            cluster.await(
                    "the replica is being rebuilt",
                    () -> cluster.broker(id).runsReplica("t-0")
                            && status(id).logId() != Configuration.INITIAL_LOG_ID
                            && status(id).lastIndex() > 0);
        }
        cluster.kill(4, 5);
        cluster.heal();
        cluster.advance(Duration.ofSeconds(15));
        assertTrue(Stream.of(1, 2, 3)
                .allMatch(id -> status(id).configuration().voters().isEmpty()));

        cluster.via(1).recover(4, 5);

        cluster.eventually(() -> cluster.via(1).produce("t", 0, "after"));
    }

    @Test
    void replicasThatReturnWithASnapshotElectNoSecondLeader() {
        createTopicOn(List.of(1, 2, 3), Map.of("segment.bytes", "1MiB"));
        moveTo(1, 2, 4);
        moveTo(1, 2, 3);
        write(30);
        new TieredTopic(cluster, "t").deleteBefore(10);
        acknowledged.subList(0, 10).clear();
        cluster.await("a segment is deleted", () -> status(3).baseIndex() > 10);
        moveAwayAndBeginToReturn();
        assertTrue(status(1).baseIndex() > 0 && status(2).baseIndex() > 0);

        cutOffAndCheck(List.of(1, 2));

        assertComplete(1, 2, 3);
    }

    @Test
    void rebuiltReplicaThatWasTheOnlyVoterDoesNotElectItselfWhenItIsCutOff() {
        beginToRebuildTheFormerOnlyVoter();

        cutOffAndCheck(List.of(1));

        assertComplete(1, 2, 3);
    }

    @Test
    void rebuiltReplicaThatWasTheOnlyVoterDoesNotElectItselfWhenItsLeaderIsKilled() {
        beginToRebuildTheFormerOnlyVoter();
        int leader = leaderAmong(2, 3);

        cluster.kill(leader);
        assertNeverLead(List.of(1), Duration.ofSeconds(5));
        cluster.heal();
        cluster.start(leader);

        assertComplete(1, 2, 3);
    }

    /** A forced recovery leaves a configuration with one voter in the log too. */
    @Test
    void survivorOfARecoveryDoesNotElectItselfWhenItIsRebuilt() {
        createTopicOn(List.of(1, 2, 3), Map.of());
        write(1);
        cluster.awaitHealthy();
        cluster.kill(2, 3);
        cluster.broker(2).wipe();
        cluster.broker(3).wipe();
        cluster.eventually(() -> cluster.via(1).recover(2, 3));
        write(20);
        cluster.start(2, 3);
        cluster.awaitHealthy();
        rebuildUntilItPassesItsFormerVote();

        cutOffAndCheck(List.of(1));

        assertComplete(1, 2, 3);
    }

    @Test
    void recoveryContinuesFromTheLearnerThatHasCopiedMost() {
        createTopicOn(List.of(4), Map.of());
        write(30);
        cluster.limitRate(4, 1, 6_000);
        cluster.limitRate(4, 2, 24_000);
        cluster.via(3).startReassignment("t", 0, List.of(1, 2));
        stepUntil(() -> cluster.broker(2).runsReplica("t-0") && status(2).commitIndex() > 15);
        cluster.kill(4);
        cluster.heal();
        cluster.advance(Duration.ofSeconds(10));
        assertTrue(status(2).configuration().voters().isEmpty() && status(1).lastIndex() < 15);

        cluster.via(3).recover(4);

        cluster.await(
                "both replicas vote", () -> status(1).isVoter() && status(2).isVoter());
        List<String> values = cluster.retry(() -> cluster.via(1).values("t", 0));
        assertEquals(
                acknowledged.subList(0, 14),
                values.stream().limit(14).map(String::strip).toList());
    }

    @Test
    void lostLearnerThatOnlyTheSnapshotNamesNeverVotesAfterARecovery() {
        createTopicOn(List.of(3, 4), Map.of("segment.bytes", "1MiB"));
        write(30);
        slowDownCopiesTo(5);
        cluster.via(3).startReassignment("t", 0, List.of(3, 4, 5));
        stepUntil(() -> cluster.broker(5).runsReplica("t-0")
                && !status(3).configuration().learners().isEmpty());
        var lost = status(5).self();
        cluster.kill(5);
        long learnerIndex = status(3).lastIndex();
        for (int i = 0; i < 6; i++) {
            cluster.eventually(() -> cluster.via(3).produce("t", 0, "x".repeat(600_000)));
        }
        new TieredTopic(cluster, "t").deleteBefore(35);
        cluster.await(
                "the entry that added the learner is deleted", () -> status(3).baseIndex() > learnerIndex);
        assertFalse(status(3).configuration().learners().isEmpty());
        cluster.kill(4);

        cluster.via(3).recover(4, 5);
        cluster.kill(3);
        cluster.start(3);

        cluster.eventually(() -> cluster.via(3).produce("t", 0, "after"));
        assertEquals(
                List.of(status(3).self()), List.copyOf(status(3).configuration().voters()));

        cluster.heal();
        cluster.start(4, 5);
        cluster.awaitHealthy();
        var members = status(3).configuration();
        assertTrue(members.learners().isEmpty() && !members.voters().contains(lost), members::toString);
        assertEquals(3, members.voters().size());
    }

    /** Forbidding only the campaign would leave this hole. */
    @Test
    void returningReplicaGivesNoVoteToOneThatMissedItsRemoval() {
        createTopicOn(List.of(1, 2, 4), Map.of());
        moveTo(1, 2, 3);
        write(20);
        cluster.awaitHealthy();
        cluster.kill(2);
        cluster.eventually(() -> cluster.via(3).reassign("t", 0, List.of(4, 5, 3)));
        cluster.await("broker 1 deletes its replica", () -> !cluster.broker(1).hasFile("topics/t-0"));
        write(1);
        slowDownCopiesTo(1);
        cluster.eventually(() -> cluster.via(3).startReassignment("t", 0, List.of(4, 1, 3)));
        stepUntil(() -> passesFormerVote(1));

        // Broker 2 has the longer log, in which it and broker 1 are a majority.
        Stream.of(1, 2).forEach(id -> Stream.of(3, 4, 5).forEach(other -> sever(id, other)));
        cluster.broker(2).launch();
        assertNeverLead(List.of(1, 2), Duration.ofSeconds(15));
        assertTrue(status(2).isVoter() && status(2).lastIndex() > status(1).lastIndex());
        cluster.heal();

        assertComplete(4, 1, 3);
    }

    /** Its broker cannot tell that it never had a log, so the leader has to add it again. */
    @Test
    void voterThatCreatesItsFirstLogAfterAMoveIsReplaced() {
        createTopicWithout(3);
        cluster.eventually(() -> cluster.via(1).reassign("t", 0, List.of(1, 2, 3, 4)));
        write(1);
        deleteMetadataHistory();

        cluster.heal();
        cluster.start(3);

        assertComplete(1, 2, 3, 4);
        assertNotEquals(Configuration.INITIAL_LOG_ID, status(3).logId());
    }

    @Test
    void initialVoterThatCreatesItsFirstLogDuringAMoveKeepsItsVote() {
        createTopicWithout(3);
        cluster.kill(2);
        cluster.eventually(() -> cluster.via(1).startReassignment("t", 0, List.of(1, 3, 4)));
        deleteMetadataHistory();

        cluster.heal();
        cluster.start(3);

        write(1);
        assertEquals(Configuration.INITIAL_LOG_ID, status(3).logId());
        cluster.start(2);
        assertComplete(1, 3, 4);
    }

    private void createTopicOn(List<Integer> brokers, Map<String, String> options) {
        cluster.via(1).createTopicOn("t", brokers, options);
        cluster.awaitHealthy();
    }

    /** Creates the topic on brokers 1 to 3, of which one dies before it learns of that. */
    private void createTopicWithout(int broker) {
        cluster.cutMetadata(broker);
        cluster.eventually(() -> cluster.via(1).createTopicOn("t", List.of(1, 2, 3), Map.of()));
        assertFalse(cluster.broker(broker).runsReplica("t-0"));
        cluster.kill(broker);
    }

    private void moveAwayAndBeginToReturn() {
        moveTo(4, 5, 3);
        write(5);
        slowDownCopiesTo(1);
        slowDownCopiesTo(2);
        cluster.eventually(() -> cluster.via(3).startReassignment("t", 0, List.of(1, 2, 3)));
        stepUntil(() -> passesFormerVote(1) && passesFormerVote(2));
    }

    private void beginToRebuildTheFormerOnlyVoter() {
        createTopicOn(List.of(2), Map.of());
        moveTo(1);
        write(20);
        moveTo(1, 2, 3);
        write(5);
        rebuildUntilItPassesItsFormerVote();
    }

    private void rebuildUntilItPassesItsFormerVote() {
        long formerLog = status(1).logId();
        cluster.broker(1).halt("t-0", Integer.MAX_VALUE);
        slowDownCopiesTo(1);
        stepUntil(
                () -> passesFormerVote(1) && status(1).configuration().voters().size() == 1);
        assertEquals(formerLog, status(1).configuration().logIdOf(status(1).self()));
    }

    /** Whether the replica is in the middle of a copy, at a configuration that names its broker as a voter. */
    private boolean passesFormerVote(int broker) {
        return cluster.broker(broker).runsReplica("t-0")
                && status(broker).configuration().isVoter(status(broker).self())
                && status(broker).lastIndex() + 10 < status(3).lastIndex();
    }

    private void slowDownCopiesTo(int broker) {
        Stream.of(2, 3, 4, 5).filter(from -> from != broker).forEach(from -> cluster.limitRate(from, broker, 24_000));
    }

    private void cutOffAndCheck(List<Integer> copying) {
        for (int broker : copying) {
            cluster.running().stream().filter(other -> !copying.contains(other)).forEach(other -> sever(broker, other));
        }
        assertNeverLead(copying, Duration.ofSeconds(6));
        assertTrue(copying.stream().allMatch(this::passesFormerVote), "The fault came after the copy");
        cluster.heal();
    }

    private void assertNeverLead(List<Integer> brokers, Duration duration) {
        Duration end = cluster.elapsed().plus(duration);
        stepUntil(() -> {
            for (int broker : brokers) {
                if (cluster.broker(broker).runsReplica("t-0")) {
                    assertNotEquals(Role.LEADER, status(broker).role(), "broker " + broker);
                }
            }
            return cluster.elapsed().compareTo(end) >= 0;
        });
    }

    private void assertComplete(Integer... brokers) {
        write(1);
        awaitReplicasOn(List.of(brokers));
        for (int broker : brokers) {
            cluster.eventually(() -> {
                cluster.via(broker).transferLeadership("t", 0, broker);
                assertEquals(Role.LEADER, status(broker).role());
            });
            List<String> values = cluster.retry(() -> cluster.via(broker).values("t", 0));
            assertEquals(
                    acknowledged, values.stream().map(String::strip).distinct().toList());
        }
    }

    private void moveTo(Integer... brokers) {
        cluster.eventually(() -> cluster.via(3).reassign("t", 0, List.of(brokers)));
        awaitReplicasOn(List.of(brokers));
    }

    private void awaitReplicasOn(List<Integer> brokers) {
        cluster.await(
                "the replicas are on " + brokers,
                () -> cluster.running().stream()
                        .allMatch(id -> cluster.broker(id).hasFile("topics/t-0") == brokers.contains(id)));
        cluster.awaitHealthy();
    }

    /** A broker that returns then gets a snapshot of the metadata, which does not show how the partition began. */
    private void deleteMetadataHistory() {
        long lastIndex = cluster.broker(1).image().version();
        for (int change = 1; !hasDeletedMetadata(lastIndex); change++) {
            assertTrue(change < 2_000, "The metadata log is never truncated");
            cluster.via(1).alterTopic("t", "retention.ms", Integer.toString(100_000_000 + change));
            cluster.advance(Duration.ofMillis(50));
        }
    }

    private boolean hasDeletedMetadata(long index) {
        return cluster.running().stream()
                .allMatch(id ->
                        cluster.broker(id).replica("__metadata-0").status().baseIndex() > index);
    }

    private void write(int records) {
        for (int i = 0; i < records; i++) {
            String value = "at " + cluster.elapsed();
            cluster.eventually(() -> cluster.via(4).produce("t", 0, value + PADDING));
            acknowledged.add(value);
        }
    }

    private int leaderAmong(int one, int other) {
        return status(one).role() == Role.LEADER ? one : other;
    }

    private void sever(int one, int other) {
        cluster.cut(one, other);
        cluster.cut(other, one);
    }

    private void stepUntil(BooleanSupplier condition) {
        Duration deadline = cluster.elapsed().plusMinutes(2);
        while (!condition.getAsBoolean()) {
            assertTrue(cluster.elapsed().compareTo(deadline) < 0, "The scenario did not reach its next step");
            cluster.advance(STEP);
        }
    }

    private RaftStatus status(int broker) {
        return cluster.broker(broker).replica("t-0").status();
    }
}
