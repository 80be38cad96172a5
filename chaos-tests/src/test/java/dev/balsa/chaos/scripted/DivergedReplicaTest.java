package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.reassignment.ReplicaRelease;
import dev.balsa.broker.replication.reassignment.ReplicaRelease.Outcome;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.store.OrphanInspection;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.EntryId;
import dev.balsa.simulation.engine.InvariantViolation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker deletes the files of a replica only if the leader is known to have its committed entries. */
class DivergedReplicaTest {
    private static final String LARGE = "x".repeat(600_000);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("auto.leader.rebalance.enable", "false")
            .startAll();

    @BeforeEach
    void createTopic() {
        cluster.via(1).createTopicOn("t", List.of(1, 2, 3), Map.of("segment.bytes", "1MiB"));
        cluster.eventually(() -> cluster.via(1).produce("t", 0, "before"));
        cluster.awaitHealthy();
    }

    @Test
    void divergedReplicasKeepTheirFilesAndStayInHealthUntilTheOperatorRemovesThem() throws IOException {
        splitTheGroup();
        awaitDivergence(1, "topics/t-0 has committed records that the leader lacks");

        // A snapshot could now replace the logs without any comparison.
        advanceLogStart(3);
        cluster.broker(1).cutPower();
        cluster.start(1);
        cluster.advance(Duration.ofMinutes(2));
        for (int id : List.of(1, 2)) {
            assertTrue(divergences(id).contains("topics/t-0"), divergences(id));
            assertFalse(cluster.broker(id).runsReplica("t-0"));
        }

        cluster.via(3).reassign("t", 0, List.of(3));
        awaitDivergence(1, "orphans/t-0 holds a former replica");
        awaitDivergence(2, "orphans/t-0 holds a former replica");
        cluster.via(3).reassign("t", 0, List.of(3, 1, 2));
        cluster.broker(2).cutPower();
        cluster.start(2);
        cluster.await(
                "the replicas are copied",
                () -> status(3).configuration().voters().size() == 3);
        for (int id : List.of(1, 2)) {
            ScriptedBroker broker = cluster.broker(id);
            assertTrue(divergences(id).contains("orphans/t-0"), divergences(id));
            assertTrue(holds(broker, "orphans/t-0", "only on the majority"));
            StoreLayout.deleteDirectory(broker.disk(), broker.path("orphans/t-0"));
        }
        cluster.awaitHealthy();
    }

    @ParameterizedTest
    @ValueSource(strings = {"topics/t-0", "orphans/t-0"})
    void divergedReplicaStaysInHealthAfterItsNodeIsQuarantined(String directory) throws IOException {
        ScriptedBroker broker = cluster.broker(1);
        splitTheGroup();
        awaitDivergence(1, "topics/t-0");
        if (directory.startsWith("orphans")) {
            cluster.via(3).reassign("t", 0, List.of(3));
            awaitDivergence(1, directory);
        }
        cluster.kill(1);
        broker.snapshotDisk();
        cluster.start(1);
        cluster.advance(Duration.ofSeconds(10));
        cluster.kill(1);

        broker.restoreDisk();
        cluster.start(1);
        cluster.advance(Duration.ofSeconds(30));

        awaitDivergence(1, "quarantine/");
        awaitDivergence(1, directory + " holds a former replica");
        String report = divergences(1);
        assertEquals(directory.startsWith("topics"), report.contains(" --partition t-0 --records"), report);
        broker.disk().delete(Path.of(report.substring(report.lastIndexOf(' ') + 1)));
        cluster.eventually(() -> assertEquals("", divergences(1)));
    }

    @Test
    void replicaWhoseLogStartsAfterTheEndOfTheLeadersLogHasDiverged() {
        cluster.isolate(3);
        for (int i = 0; i < 30; i++) {
            cluster.eventually(() -> cluster.via(1).produce("t", 0, "old"));
        }
        advanceLogStart(1);
        cluster.await("retention", () -> status(2).baseIndex() > 30);

        splitTheGroup();

        awaitDivergence(1, "topics/t-0");
        awaitDivergence(2, "topics/t-0");
    }

    @Test
    void killedReplicaRemembersWhatItHadCommitted() {
        seizeLeadership("only on the majority");
        cluster.kill(1, 2);
        cluster.isolate(1);
        cluster.broker(1).launch();
        cluster.broker(2).launch();
        cluster.advance(Duration.ofSeconds(10));

        cluster.heal();

        awaitDivergence(1, "topics/t-0");
        awaitDivergence(2, "topics/t-0");
    }

    @Test
    void fullDiskDelaysTheMoveToOrphans() throws IOException {
        ScriptedBroker broker = cluster.broker(1);
        seizeLeadership("only on the majority" + "y".repeat(60_000));
        cluster.heal();
        awaitDivergence(1, "topics/t-0");
        awaitDivergence(2, "topics/t-0");
        cluster.kill(1);
        cluster.start(1);
        broker.fillDisk();
        cluster.advance(Duration.ofSeconds(10));
        broker.disk().leaveFree(30_000);
        cluster.advance(Duration.ofSeconds(5));
        broker.disk().leaveFree(30_000);

        cluster.eventually(() -> cluster.via(3).reassign("t", 0, List.of(3)));
        cluster.advance(Duration.ofSeconds(30));
        broker.freeDisk();

        awaitDivergence(1, "orphans/t-0");
        assertTrue(holds(broker, "orphans/t-0", "only on the majority"));
    }

    @Test
    void brokerWhoseMetadataLogHasDivergedDoesNotStartAgain() {
        cluster.isolate(3);
        cluster.via(1).alterTopic("t", "retention.ms", "100000000");
        cluster.advance(Duration.ofSeconds(5));
        cluster.kill(2);
        cluster.broker(1).expectHalts();
        cluster.broker(3).seizeLeadership("__metadata-0");

        cluster.broker(1).exitsAfter(cluster::heal);

        String reason = cluster.broker(1).exitsAfter(cluster.broker(1)::launch);
        assertTrue(reason.contains("has committed entries that the active controller lacks"), reason);
    }

    @Test
    void replicaThatTheLeaderCannotCompareIsRebuiltButKeepsItsFiles() throws IOException {
        cluster.advance(Duration.ofSeconds(10));
        cluster.stop(3);
        cluster.eventually(() ->
                cluster.via(1).transferLeadership("t", 0, status(1).role() == Role.LEADER ? 2 : 1));
        advanceLogStart(1);
        cluster.await("both have deleted the term", () -> status(2).baseIndex() > 4);
        cluster.isolate(3);
        cluster.broker(3).launch();
        cluster.await("the replica runs", () -> cluster.broker(3).runsReplica("t-0"));

        cluster.broker(3).halt("t-0", Integer.MAX_VALUE);
        cluster.advance(Duration.ofSeconds(20));
        cluster.heal();

        cluster.awaitHealthy();
        assertTrue(holds(cluster.broker(3), "orphans/t-0", "before"));
        assertTrue(cluster.via(3).health().getWarningsList().toString().contains("moved to orphans/"));
        cluster.stop(3);
        cluster.start(3);
        cluster.awaitHealthy();
        assertTrue(cluster.via(3).health().getWarningsList().toString().contains("orphans/t-0 holds a halted replica"));
    }

    @Test
    void replacedLeaderTakesNoEntryOfItsOwnForADivergence() {
        cluster.eventually(() -> cluster.via(1).transferLeadership("t", 0, 1));
        cluster.awaitHealthy();
        cluster.cut(2, 1);
        cluster.cut(3, 1);
        var _ = cluster.flood("t", 1, 100, 10);
        while (status(1).lastIndex() == status(1).commitIndex()
                && cluster.elapsed().toMinutes() < 2) {
            cluster.advance(Duration.ofMillis(5));
        }

        assertInstanceOf(
                Outcome.Rejected.class, release(status(1).lastIndex(), status(1).term()));
    }

    @Test
    void recoveryNamesTheRemedyForADivergedSurvivor() throws IOException {
        splitTheGroup();
        awaitDivergence(1, "topics/t-0");
        cluster.kill(2, 3);

        var failure =
                assertThrows(InvariantViolation.class, () -> cluster.via(1).recover(2, 3));
        assertTrue(failure.getMessage().contains("stop the brokers that have the leader"), failure::getMessage);
        assertTrue(failure.getMessage().contains("`topics/TOPIC-PARTITION/diverged`"), failure::getMessage);
        // The metadata log does not wait for that partition.
        cluster.via(1).createTopicOn("other", List.of(1), Map.of());

        cluster.stop(1);
        cluster.broker(1).disk().delete(cluster.broker(1).path("topics/t-0/diverged"));
        cluster.broker(1).launch();
        cluster.via(1).recover(2, 3);
        assertEquals(
                List.of("before", "only on the majority"),
                cluster.retry(() -> cluster.via(1).values("t", 0)));
    }

    @Test
    void releaseComparesTheLastCommittedEntry() {
        RaftStatus first = status(1);
        cluster.eventually(() -> cluster.via(1).transferLeadership("t", 0, 2));
        cluster.eventually(() -> cluster.via(1).transferLeadership("t", 0, 1));
        advanceLogStart(1);
        RaftStatus leader = status(1);

        assertInstanceOf(Outcome.Diverged.class, release(leader.commitIndex(), first.term()));
        assertInstanceOf(Outcome.Diverged.class, release(leader.commitIndex() + 1, leader.term()));
        assertInstanceOf(Outcome.Diverged.class, release(1, leader.term() + 1));
        assertInstanceOf(Outcome.Rejected.class, release(leader.commitIndex() + 1, leader.term() + 1));
        assertEquals(new Outcome.Released(false), release(first.commitIndex(), first.term()));
        cluster.awaitHealthy();
        assertEquals(new Outcome.Released(true), release(leader.baseIndex() - 1, leader.term()));
    }

    /** Broker 3 takes over with a log that lacks a committed record. */
    private void splitTheGroup() {
        seizeLeadership("only on the majority");
        cluster.heal();
    }

    private void seizeLeadership(String missedValue) {
        cluster.isolate(3);
        cluster.eventually(() -> cluster.via(1).produce("t", 0, missedValue));
        cluster.advance(Duration.ofSeconds(5));
        cluster.broker(1).expectHalts();
        cluster.broker(2).expectHalts();
        cluster.broker(3).seizeLeadership("t-0");
        cluster.await("broker 3 leads", () -> status(3).committedInTerm());
    }

    private void advanceLogStart(int broker) {
        long before = status(broker).lastIndex();
        cluster.eventually(() -> cluster.via(broker).alterTopic("t", "retention.bytes", "1"));
        for (int i = 0; i < 8; i++) {
            cluster.eventually(() -> cluster.via(broker).produce("t", 0, LARGE));
        }
        cluster.await("retention", () -> status(broker).baseIndex() > before + 3);
    }

    private Outcome release(long index, int term) {
        var outcome = ReplicaRelease.release(
                cluster.broker(1).replica("t-0"), status(3).self(), new EntryId(index, term));
        cluster.await("the leader responds", outcome::isDone);
        return outcome.resultNow();
    }

    private static boolean holds(ScriptedBroker broker, String directory, String value) throws IOException {
        List<String> batches = new ArrayList<>();
        OrphanInspection.open(broker.disk(), broker.path(directory))
                .orElseThrow()
                .batches(batch -> batches.add(
                        StandardCharsets.ISO_8859_1.decode(batch.payload()).toString()));
        return batches.stream().anyMatch(batch -> batch.contains(value));
    }

    private void awaitDivergence(int broker, String text) {
        cluster.eventually(() -> assertTrue(divergences(broker).contains(text), divergences(broker)));
    }

    private String divergences(int broker) {
        return cluster.via(3).health().getProblemsList().stream()
                .filter(problem -> problem.getKind().equals("DIVERGED") && problem.getBrokerId() == broker)
                .map(problem -> problem.getMessage())
                .collect(Collectors.joining("\n"));
    }

    private RaftStatus status(int broker) {
        return cluster.broker(broker).replica("t-0").status();
    }
}
