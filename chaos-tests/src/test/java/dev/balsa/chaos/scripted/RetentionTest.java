package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Topic retention: segment deletion, out-of-range reads, and catch-up of a replica that was down. */
class RetentionTest {
    static final String FIRST_SEGMENT = "0".repeat(20) + ".log";

    private static final int RECORD_BYTES = 100_000;

    private ScriptedCluster cluster;
    private long producerId;

    private void start(int size, int replicationFactor, Map<String, String> options) {
        cluster = new ScriptedCluster(size, size)
                .option("log.retention.check.interval.ms", "100")
                .option("segment.bytes", "1MiB")
                .startAll();
        cluster.via(1).createTopic("t", 1, replicationFactor, options);
        producerId = cluster.via(1).newProducerId();
    }

    @Test
    void laggingReplicaInstallsSnapshotWithProducerState() throws IOException {
        start(3, 3, Map.of("retention.bytes", "2MiB"));
        assertEquals(0, produce(1, 0).getBaseOffset());
        int leader = cluster.via(1).leader("t", 0);
        int lagging = leader % 3 + 1;
        cluster.await(
                "entry 3 has set the topic's segment size",
                () -> replica(leader).getCommitIndex() >= 3);
        cluster.kill(lagging);
        int last = 45;
        for (int sequence = 1; sequence <= last; sequence++) {
            assertEquals(sequence, produce(leader, sequence).getBaseOffset());
        }
        cluster.await("the first segment is deleted", () -> hasDeletedFirstSegment(leader));
        assertTrue(segments(leader).stream().allMatch(name -> name.matches("\\d{20}\\.log")));

        cluster.start(lagging);
        long end = replica(leader).getLastIndex();
        cluster.await("the replica has caught up", () -> replica(lagging).getStoredIndex() >= end);
        assertTrue(hasDeletedFirstSegment(lagging), "the log was reset by a snapshot");
        cluster.via(leader).transferLeadership("t", 0, lagging);

        for (int sequence = last - 4; sequence <= last; sequence++) {
            Appended again = produce(lagging, sequence);
            assertTrue(again.getDuplicate(), "the restarted replica deduplicates batch " + sequence);
            assertEquals(sequence, again.getBaseOffset());
        }
        cluster.assertReached(RareBranch.PRODUCER_SNAPSHOT_INSTALLED);
        cluster.assertReached(RareBranch.DUPLICATE_OF_EARLIER_TERM);
        assertEquals(last + 1, produce(lagging, last + 1).getBaseOffset());
        assertEquals(replica(leader).getLogStartOffset(), replica(lagging).getLogStartOffset());
        assertSameClosedSegments(cluster.broker(lagging), cluster.broker(leader));
    }

    @Test
    void expiryDeletesSegmentsAndAdvancesLogStart() {
        start(1, 1, Map.of());
        assertEquals(-1, offsetAt(0));
        for (int sequence = 0; sequence < 25; sequence++) {
            produce(1, sequence);
        }
        cluster.await("there are several segments", () -> segments(1).size() > 1);

        setRetentionMs("1");
        cluster.eventually(() -> assertEquals(25, cluster.via(1).startOffset("t", 0)));
        PartitionError below = cluster.via(1).fetch("t", 0, 24).getError();
        assertEquals("OFFSET_OUT_OF_RANGE", below.getReason());
        assertEquals("25", below.getMetadataMap().get("log_start_offset"));
        assertEquals(-1, offsetAt(0));
        assertEquals(25, cluster.via(1).endOffset("t", 0));
        cluster.await("only the active segment is left", () -> segments(1).size() == 1);

        setRetentionMs("-1");
        assertEquals(25, produce(1, 25).getBaseOffset());
        assertEquals(25, offsetAt(1_020));
        cluster.kill(1);
        cluster.startAll();
        assertTrue(produce(1, 25).getDuplicate());
        assertEquals(25, cluster.via(1).startOffset("t", 0));
        assertEquals(Map.of("retention.ms", "-1"), cluster.via(1).topic("t").getConfigsMap());
    }

    @Test
    void recordsAreDeletedThroughAnyBroker() {
        start(3, 2, Map.of());
        for (int sequence = 0; sequence < 5; sequence++) {
            produce(1, sequence);
        }
        for (int via = 1; via <= 3; via++) {
            assertEquals(via, deleteRecords(via, via));
            assertEquals(via, cluster.via(via % 3 + 1).startOffset("t", 0));
        }
        assertEquals(5, deleteRecords(1, -1));
        int leader = cluster.via(1).leader("t", 0);
        assertEquals(
                "OFFSET_OUT_OF_RANGE",
                cluster.via(leader).fetch("t", 0, 4).getError().getReason());
        assertEquals(5, produce(1, 5).getBaseOffset());
    }

    /** Produces one record idempotently, and retries until it is acknowledged. */
    private Appended produce(int via, int sequence) {
        RecordBatchBuilder batch = new RecordBatchBuilder(RECORD_BYTES + 100);
        batch.append(1_000 + sequence, null, ByteBuffer.allocate(RECORD_BYTES).putInt(0, sequence), List.of());
        ProduceRequest request = ProduceRequest.newBuilder()
                .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(partition("t", 0))
                        .setEncodedBatch(ByteString.copyFrom(
                                batch.build(new ProducerStamp(producerId, (short) 0, sequence, false)))))
                .build();
        return cluster.retry(() -> {
            PartitionWriteResult result = ProduceServiceGrpc.newBlockingStub(
                            cluster.via(via).channel())
                    .produce(request)
                    .getResults(0);
            assertTrue(result.hasAppended(), result::toString);
            return result.getAppended();
        });
    }

    private long offsetAt(long timestampMs) {
        return cluster.via(1)
                .listOffset("t", 0, ListOffsetsPartition.newBuilder().setTimestampMs(timestampMs));
    }

    private void setRetentionMs(String value) {
        var request = AlterTopicRequest.newBuilder()
                .setName("t")
                .putSetConfigs("retention.ms", value)
                .build();
        var response =
                TopicServiceGrpc.newBlockingStub(cluster.via(1).channel()).alterTopic(request);
        assertEquals(value, response.getConfigsMap().get("retention.ms"));
    }

    private long deleteRecords(int via, long beforeOffset) {
        return PartitionServiceGrpc.newBlockingStub(cluster.via(via).channel())
                .deleteRecords(DeleteRecordsRequest.newBuilder()
                        .setTarget(partition("t", 0))
                        .setBeforeOffset(beforeOffset)
                        .build())
                .getLogStartOffset();
    }

    private ReplicaStatus replica(int broker) {
        return cluster.retry(() -> {
            List<ReplicaStatus> replicas = cluster.via(broker).replicas("t");
            assertEquals(1, replicas.size());
            return replicas.getFirst();
        });
    }

    private List<String> segments(int broker) {
        return cluster.broker(broker).segments("t-0");
    }

    private boolean hasDeletedFirstSegment(int broker) {
        return !segments(broker).isEmpty() && !segments(broker).contains(FIRST_SEGMENT);
    }

    private void assertSameClosedSegments(ScriptedBroker one, ScriptedBroker other) throws IOException {
        List<String> both = segments(one.id()).stream()
                .filter(segments(other.id())::contains)
                .sorted()
                .toList();
        assertTrue(both.size() > 1, segments(one.id()) + " and " + segments(other.id()));
        for (String name : both.subList(0, both.size() - 1)) {
            String file = "topics/t-0/" + name;
            assertArrayEquals(one.disk().content(one.path(file)), other.disk().content(other.path(file)), name);
        }
    }
}
