package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.reassignment.ReplicaRelease;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.simulation.engine.InvariantViolation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A halted replica is reopened, and then rebuilt if the others have a majority without it. */
class HaltedReplicaTest {
    private static final int ALWAYS = Integer.MAX_VALUE;
    private static final Duration ALL_ATTEMPTS = Duration.ofSeconds(40);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .startAll();

    @Test
    void transientHaltReopensTheOnlyReplicaAndStaysInHealth() {
        int only = createTopic(1);
        GroupLog log = log(only);

        cluster.broker(only).halt("t-0", 3);

        awaitWarning(
                only, "t-0 halted 3 times (the state machine failed: java.lang.IllegalStateException: an injected");
        cluster.awaitHealthy();
        awaitWarning(only, "it was reopened");
        assertSame(log, log(only));
        cluster.eventually(() -> cluster.via(only).produce("t", 0, "after"));
        assertEquals(List.of("before", "after"), cluster.via(only).values("t", 0));
    }

    @Test
    void reopenedVoterKeepsItsVoteAndItsUncommittedEntries() {
        int leader = createTopic(3);
        cluster.isolate(leader);
        var _ = cluster.via(leader).tryProduce("t", 0, "uncommitted");
        RaftGroup before = cluster.broker(leader).replica("t-0");
        assertTrue(before.status().lastIndex() > before.status().commitIndex());

        cluster.broker(leader).halt("t-0", 1);

        awaitWarning(leader, "it was reopened");
        RaftGroup after = cluster.broker(leader).replica("t-0");
        assertNotSame(before, after);
        assertEquals(before.status().term(), after.status().term());
        assertEquals(before.status().self(), after.status().votedFor());
        assertEquals(before.status().lastIndex(), after.status().lastIndex());
        assertEquals(before.status().commitIndex(), after.status().commitIndex());
        cluster.heal();
        assertCompleteAt(leader);
    }

    @Test
    void persistentHaltRebuildsTheReplicaOnce() {
        int leader = createTopic(3);
        GroupLog log = log(leader);

        cluster.broker(leader).halt("t-0", ALWAYS);

        awaitWarning(leader, "to be rebuilt");
        assertNotSame(log, log(leader));
        assertCompleteAt(leader);

        GroupLog rebuilt = log(leader);
        cluster.broker(leader).halt("t-0", ALWAYS);
        awaitWarning(leader, "a rebuild did not help");
        cluster.advance(ALL_ATTEMPTS);
        awaitWarning(leader, "t-0 halted 8 times");
        assertSame(rebuilt, log(leader));
        assertTrue(cluster.via(leader).health().getProblemsList().toString().contains("t-0 (the state machine failed"));

        cluster.via(leader)
                .reassign("t", 0, Stream.of(1, 2, 3).filter(id -> id != leader).toList());
        cluster.await("the replica is deleted", () -> !cluster.broker(leader).hasFile("topics/t-0"));
        cluster.awaitHealthy();
    }

    @Test
    void replicaLosesItsVoteBeforeItsLog() {
        int halted = createTopic(3);
        GroupLog log = log(halted);
        RaftGroup other = cluster.broker(halted % 3 + 1).replica("t-0");

        cluster.broker(halted).halt("t-0", ALWAYS);

        while (!((PartitionLog) log).isDropped() && cluster.elapsed().toMinutes() < 2) {
            cluster.advance(Duration.ofMillis(1));
        }
        assertTrue(((PartitionLog) log).isDropped());
        assertFalse(other.status().configuration().isVoter(log.descriptor().self()));
    }

    @Test
    void coordinatorIsRebuiltWithItsOffsets() {
        int halted = createTopic(3);
        cluster.eventually(() -> cluster.via(1).commit("g", "t", 0, 1));
        cluster.awaitHealthy();

        cluster.broker(halted).halt("__groups-0", ALWAYS);

        awaitWarning(halted, "to be rebuilt");
        cluster.awaitHealthy();
        cluster.kill(halted % 3 + 1);
        cluster.eventually(() -> assertEquals(1, cluster.via(halted).committed("g", "t", 0)));
    }

    @Test
    void replicaWithTheOnlyOtherCopyKeepsItUntilAMajorityHasIt() {
        int leader = createTopic(3);
        int halted = leader % 3 + 1;
        int down = halted % 3 + 1;
        cluster.kill(down);
        cluster.via(leader).produce("t", 0, "on two replicas");
        GroupLog log = log(halted);

        cluster.broker(halted).halt("t-0", ALWAYS);

        cluster.advance(ALL_ATTEMPTS);
        awaitWarning(halted, "it is not rebuilt");
        assertSame(log, log(halted));
        cluster.start(down);
        awaitWarning(halted, "to be rebuilt");
        assertCompleteAt(halted);
        assertEquals(List.of("before", "on two replicas"), cluster.via(halted).values("t", 0));
    }

    @Test
    void replicasOnFullDisksAreNoMajority() {
        int halted = createTopic(3);
        int full = halted % 3 + 1;
        GroupLog log = log(halted);
        cluster.broker(full).fillDisk();

        cluster.broker(halted).halt("t-0", ALWAYS);

        awaitWarning(halted, "are no majority of the 3 voters");
        assertSame(log, log(halted));
        cluster.broker(full).freeDisk();
        awaitWarning(halted, "to be rebuilt");
        assertCompleteAt(halted);
    }

    @Test
    void oneOfTwoReplicasIsNeverDiscarded() {
        assertNothingIsDiscarded(List.of(createTopic(2)));
    }

    @Test
    void onlyReplicaIsNeverDiscarded() {
        assertNothingIsDiscarded(List.of(createTopic(1)));
    }

    @Test
    void replicaThatMayNotBeRebuiltIsReopenedUntilTheCauseHasPassed() {
        int halted = createTopic(2);

        cluster.broker(halted).halt("t-0", 4);

        awaitWarning(halted, "it is not rebuilt");
        cluster.advance(Duration.ofMinutes(2));
        awaitWarning(halted, "halted 4 times");
        assertCompleteAt(halted);
    }

    @Test
    void replicasThatAllHaltAreNeverDiscarded() {
        createTopic(3);
        assertNothingIsDiscarded(List.of(1, 2, 3));
    }

    private void assertNothingIsDiscarded(List<Integer> halted) {
        List<GroupLog> logs = halted.stream().map(this::log).toList();

        halted.forEach(id -> cluster.broker(id).halt("t-0", ALWAYS));

        cluster.advance(ALL_ATTEMPTS);
        halted.forEach(id -> awaitWarning(id, "it is not rebuilt"));
        assertEquals(logs, halted.stream().map(this::log).toList());
        for (int id : halted) {
            cluster.stop(id);
            cluster.start(id);
        }
        assertCompleteAt(halted.getFirst());
    }

    @Test
    void crashAtAnyStepOfARebuildEndsWithACompleteVoter() {
        int halted = createTopic(3);
        boolean hasLostItsLog = false;
        for (int operation = 1; operation <= 25; operation += 2) {
            cluster.broker(halted).crashInRebuild("t-0", operation);
            cluster.start(halted);
            assertCompleteAt(halted);
            hasLostItsLog |= warnings(halted).contains("its log is not in the data directory");
            cluster.stop(halted);
            cluster.start(halted);
            cluster.awaitHealthy();
        }
        assertTrue(hasLostItsLog, "No crash fell between the deletion of the old log and the creation of the new one");
    }

    /** The replay of the metadata then asks for the replica of a new partition again. */
    @Test
    void crashInARebuildAndALostStateDatabaseGiveAnEmptyLogNoVote() {
        boolean hasLostItsLog = false;
        for (int operation = 1; operation <= 25 && !hasLostItsLog; operation++) {
            String topic = "t" + operation;
            cluster.via(1).createTopic(topic, 1, 3);
            cluster.eventually(() -> cluster.via(1).produce(topic, 0, "before"));
            cluster.awaitHealthy();
            ScriptedBroker broker = cluster.broker(3);
            broker.crashInRebuild(topic + "-0", operation);
            broker.deleteState();

            broker.launch();
            while (!broker.runsReplica(topic + "-0") && cluster.elapsed().toMinutes() < 60) {
                cluster.advance(Duration.ofMillis(1));
            }

            RaftStatus status = broker.replica(topic + "-0").status();
            assertFalse(status.lastIndex() == 0 && status.isVoter(), "after operation " + operation);
            hasLostItsLog = broker.hasFile("balsa.rebuilding."
                            + broker.replica(topic + "-0").id().value())
                    && !status.isVoter();
            cluster.awaitHealthy();
        }
        assertTrue(hasLostItsLog, "No crash fell between the deletion of the old log and the creation of the new one");
    }

    @Test
    void haltAfterAFailedFsyncStopsTheBroker() {
        cluster.via(1).createTopic("t", 1, 3, Map.of("segment.bytes", "1MiB", "retention.bytes", "1"));
        cluster.awaitHealthy();
        ScriptedBroker behind = cluster.broker(3);
        String snapshot = "snapshots/" + log(3).descriptor().group().value() + ".tmp";
        cluster.kill(3);
        for (int i = 0; i < 5; i++) {
            cluster.eventually(() -> cluster.via(1).produce("t", 0, "x".repeat(600_000)));
        }
        for (int id : List.of(1, 2)) {
            cluster.await(
                    "retention",
                    () -> cluster.broker(id).replica("t-0").status().baseIndex() > 3);
        }
        behind.expectHalts();
        behind.disk()
                .fail(
                        "Input/output error",
                        1,
                        attempt -> attempt.operation() == DiskOperation.FORCE
                                && attempt.path().endsWith(snapshot));

        String reason = behind.exitsAfter(behind::launch);

        assertTrue(reason.contains("an fsync in /data/snapshots has failed"), reason);
    }

    @Test
    void replicaWithACommittedEntryThatTheLeaderLacksIsNotReleased() {
        int leader = createTopic(3);
        RaftStatus follower = cluster.broker(leader % 3 + 1).replica("t-0").status();
        EntryId conflicting = new EntryId(follower.commitIndex(), follower.lastTerm() + 1);

        var outcome = ReplicaRelease.release(cluster.broker(leader).replica("t-0"), follower.self(), conflicting);

        cluster.await("the leader responds", outcome::isDone);
        assertTrue(outcome.resultNow().toString().contains("which the leader lacks"), outcome.resultNow()::toString);
    }

    @Test
    void haltThatNoFaultExplainsFailsTheSimulation() {
        int leader = createTopic(3);

        cluster.broker(leader).replica("t-0").execute(() -> {
            throw new IllegalStateException("a bug");
        });

        var violation = assertThrows(InvariantViolation.class, () -> cluster.advance(ALL_ATTEMPTS));
        assertTrue(violation.getMessage().contains("a bug"), violation::getMessage);
    }

    /** Returns the leader. */
    private int createTopic(int replicas) {
        cluster.via(1).createTopic("t", 1, replicas);
        cluster.eventually(() -> cluster.via(1).produce("t", 0, "before"));
        cluster.awaitHealthy();
        return cluster.via(1).leader("t", 0);
    }

    private GroupLog log(int broker) {
        return cluster.broker(broker).replica("t-0").log();
    }

    private String warnings(int broker) {
        return cluster.via(broker).health().getWarningsList().stream()
                .filter(warning -> warning.getKind().equals("REPLICA_HALTED") && warning.getBrokerId() == broker)
                .map(warning -> warning.getMessage())
                .collect(Collectors.joining("\n"));
    }

    private void awaitWarning(int broker, String text) {
        cluster.eventually(() -> {
            String warnings = warnings(broker);
            assertTrue(warnings.contains(text), warnings);
        });
    }

    private void assertCompleteAt(int broker) {
        cluster.awaitHealthy();
        cluster.eventually(() -> {
            cluster.via(broker).transferLeadership("t", 0, broker);
            assertEquals(broker, cluster.via(broker).leader("t", 0));
            assertEquals("before", cluster.via(broker).values("t", 0).getFirst());
        });
    }
}
