package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.Backup;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A delayed commit or reset from outside a group does not overwrite a later one of the same client. */
class LateCommitTest {
    private static final long CLIENT = 7;
    private static final long OTHER_CLIENT = 8;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .withObjectStore()
            .startAll();

    @BeforeEach
    void createTopicAndGroup() {
        cluster.via(1).createTopic("t", 2, 3);
        IntStream.range(0, 5).forEach(i -> cluster.via(1).produce("t", 0, "record " + i));
        cluster.via(1).commit("g", "t", 0, 0);
    }

    @Test
    void commitThatAnotherBrokerForwardsLateIsIgnored() {
        int coordinator = coordinator();
        int forwarder = coordinator % 3 + 1;
        cluster.delay(forwarder, coordinator, Duration.ofMillis(300));
        Future<?> late = new TextCalls(cluster, forwarder)
                .start(OffsetServiceGrpc.getCommitOffsetsMethod(), request(CLIENT, 1, 0, 10));

        var _ = new TextCalls(cluster, coordinator)
                .send(OffsetServiceGrpc.getCommitOffsetsMethod(), request(CLIENT, 2, 0, 20));

        assertFalse(late.isDone(), "the first commit must arrive second");
        cluster.await("the first commit has arrived", late::isDone);
        assertEquals(Future.State.SUCCESS, late.state());
        assertEquals(20, cluster.via(coordinator).committed("g", "t", 0));
    }

    @Test
    void orderIsPerClientAndPartition() {
        commit(cluster, request(CLIENT, 5, 0, 20));

        commit(cluster, request(CLIENT, 4, 1, 7));
        commit(cluster, request(OTHER_CLIENT, 1, 0, 10));

        assertEquals(7, cluster.via(1).committed("g", "t", 1));
        assertEquals(10, cluster.via(1).committed("g", "t", 0));
    }

    @Test
    void orderSurvivesAFailoverAndARestart() {
        commit(cluster, request(CLIENT, 2, 0, 20));
        int coordinator = coordinator();

        cluster.kill(coordinator);
        assertIgnoresFirstCommit(cluster);

        // After a graceful stop, the state comes from a checkpoint and not from the log.
        cluster.start(coordinator);
        cluster.awaitHealthy();
        cluster.stop(1, 2, 3);
        cluster.start(1, 2, 3);
        assertIgnoresFirstCommit(cluster);
    }

    @Test
    void orderSurvivesARestore() {
        commit(cluster, request(CLIENT, 2, 0, 4));
        Backup backup = new BackupCalls(cluster).backUp();
        ScriptedCluster restored = cluster.otherCluster(1).startAll();
        var restores = new BackupCalls(restored);
        restores.complete(restores.restore(backup, ""));

        commit(restored, request(CLIENT, 1, 0, 1));

        assertEquals(4, restored.via(1).committed("g", "t", 0));
    }

    @Test
    void lateResetIsIgnoredAndARepeatedShiftAppliesOnce() {
        assertEquals(1, reset(2, "offset: 1"));
        assertEquals(1, reset(1, "latest: true"));
        assertEquals(3, reset(3, "shift_by: 2"));
        assertEquals(3, reset(3, "shift_by: 2"));
        assertEquals(3, cluster.via(1).committed("g", "t", 0));
    }

    private static void assertIgnoresFirstCommit(ScriptedCluster target) {
        commit(target, request(CLIENT, 1, 0, 10));
        assertEquals(20, target.via(target.running().getFirst()).committed("g", "t", 0));
    }

    private int coordinator() {
        return TextCalls.of(cluster)
                .call(GroupServiceGrpc.getFindCoordinatorMethod(), "group: 'g'")
                .getCoordinator()
                .getLeaderId();
    }

    private static String request(long committerId, long sequence, int partition, long offset) {
        return "group: 'g' committer_id: %d commit_sequence: %d offsets {target {topic: 't' partition: %d} offset: %d}"
                .formatted(committerId, sequence, partition, offset);
    }

    private static void commit(ScriptedCluster target, String request) {
        var _ = TextCalls.of(target).untilAccepted(OffsetServiceGrpc.getCommitOffsetsMethod(), request);
    }

    /** Returns the offset that the response reports. */
    private long reset(long sequence, String target) {
        String request = "group: 'g' committer_id: %d commit_sequence: %d %s".formatted(CLIENT, sequence, target);
        return TextCalls.of(cluster)
                .untilAccepted(OffsetServiceGrpc.getResetOffsetsMethod(), request)
                .getOffsets(0)
                .getNewOffset();
    }
}
