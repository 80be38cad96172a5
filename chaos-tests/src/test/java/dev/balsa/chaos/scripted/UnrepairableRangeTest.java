package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.log.PartitionLog;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

/** Broker 3 has to replay a corrupt segment that the other replicas have deleted. */
class UnrepairableRangeTest {
    private static final String FIRST_SEGMENT = "00000000000000000000.log";
    private static final Duration MANY_SURVEYS = Duration.ofSeconds(40);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .option("metadata.log.segment.bytes", "4KiB")
            .option("log.retention.check.interval.ms", "100")
            .startAll();
    private final ScriptedBroker broker = cluster.broker(3);
    private final TieredTopic topic = new TieredTopic(cluster, "t").create(Map.of("remote.storage.enable", "false"));

    @Test
    void onlyThatReplicaIsRebuilt() throws IOException {
        cluster.via(1).createTopic("other", 1, 3);
        stopWithDeletedRecordsCorrupt();
        cluster.start(3);
        PartitionLog other = log("other-0");

        awaitRebuild("t-0");
        assertSame(other, log("other-0"));
        topic.moveLeaderTo(3);
        topic.awaitRecords(2, 3);
    }

    @Test
    void replicaKeepsVotingWhileItsGroupCannotSpareIt() throws IOException {
        stopWithDeletedRecordsCorrupt();
        cluster.kill(2);
        cluster.start(3);
        PartitionLog log = log("t-0");
        cluster.advance(MANY_SURVEYS);

        assertTrue(problems().contains("DISK_CORRUPT"), this::problems);
        assertFalse(warnings().contains("REPLICA_HALTED"), this::warnings);
        cluster.via(1).produce("t", 0, "only on brokers 1 and 3");
        assertSame(log, log("t-0"));

        cluster.start(2);
        awaitRebuild("t-0");
        topic.moveLeaderTo(3);
        topic.awaitRecords(2, 4);
    }

    @Test
    void entriesThatAPeerHasAreRepairedWithoutARebuild() throws IOException {
        topic.fillTo(3);
        stopAndCorrupt("t-0");
        cluster.start(3);
        cluster.advance(MANY_SURVEYS);

        assertEquals(1, broker.repairedRanges());
        assertFalse(warnings().contains("REPLICA_HALTED"), this::warnings);
    }

    @Test
    void coordinatorIsRebuiltWithItsOffsets() throws IOException {
        cluster.eventually(() -> cluster.via(1).commit("early", "t", 0, 7));
        cluster.awaitHealthy();
        fill("__groups-0", i -> cluster.via(1).commit("g", "t", 0, i));
        stopAndCorrupt("__groups-0");
        deleteFirstSegmentOnPeers("__groups-0");
        cluster.start(3);

        awaitRebuild("__groups-0");
        cluster.kill(1);
        cluster.eventually(() -> assertEquals(7, cluster.via(3).committed("early", "t", 0)));
    }

    @Test
    void metadataLogIsKeptUntilItsBrokerGetsASnapshotFile() throws IOException {
        topic.fillTo(1);
        fill("__metadata-0", i -> cluster.via(1).alterTopic("t", "retention.ms", Integer.toString(100_000_000 + i)));
        stopAndCorrupt("__metadata-0");
        deleteFirstSegmentOnPeers("__metadata-0");
        broker.launch();
        cluster.advance(MANY_SURVEYS);

        assertTrue(problems().contains("if it is the metadata log"), this::problems);
        assertTrue(broker.segments("__metadata-0").contains(FIRST_SEGMENT));

        cluster.kill(3);
        broker.deleteState();
        broker.copyFrom(cluster.broker(1), "snapshots/0.snapshot");
        cluster.start(3);
        cluster.awaitHealthy();
        topic.moveLeaderTo(3);
        topic.awaitRecords(0, 1);
    }

    private void stopWithDeletedRecordsCorrupt() throws IOException {
        topic.fillTo(3);
        stopAndCorrupt("t-0");
        topic.deleteBefore(2);
        topic.awaitLocalStart(2);
    }

    private void fill(String partition, IntConsumer append) {
        for (int i = 0; broker.segments(partition).size() < 4; i++) {
            assertTrue(i < 2_000, partition + " never rolls");
            append.accept(i);
        }
    }

    private void stopAndCorrupt(String partition) throws IOException {
        cluster.awaitHealthy();
        // The journal would restore the segment until a start has replayed it.
        cluster.stop(3);
        cluster.start(3);
        cluster.awaitHealthy();
        cluster.stop(3);
        broker.deleteState();
        broker.disk().loseEnd(broker.path("topics/" + partition + "/" + FIRST_SEGMENT), 200);
        broker.expectHalts();
    }

    private void deleteFirstSegmentOnPeers(String partition) {
        cluster.kill(1, 2);
        List.of(1, 2, 3).forEach(id -> cluster.broker(id).option("metadata.max.retention.bytes", "8KiB"));
        cluster.start(1, 2);
        for (int id : List.of(1, 2)) {
            cluster.await(
                    "broker " + id + " deletes its first segment",
                    () -> ((PartitionLog) cluster.broker(id).replica(partition).log())
                                    .snapshotMetadata()
                                    .id()
                                    .index()
                            > 0);
        }
    }

    private void awaitRebuild(String partition) {
        cluster.eventually(() -> assertTrue(
                warnings().contains(partition + " halted once (its entries")
                        && warnings().contains("to be rebuilt"),
                () -> warnings() + problems()));
        cluster.awaitHealthy();
    }

    private PartitionLog log(String partition) {
        return (PartitionLog) broker.replica(partition).log();
    }

    private String problems() {
        return cluster.via(1).health().getProblemsList().toString();
    }

    private String warnings() {
        return cluster.via(1).health().getWarningsList().toString();
    }
}
