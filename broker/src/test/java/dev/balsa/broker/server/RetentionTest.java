package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A lagging replica installs a snapshot into RocksDB. The simulated cluster covers the rest of retention. */
@Tag("full")
class RetentionTest {
    private static final String TOPIC = "short";

    private static final int RECORD_BYTES = 100_000;

    @TempDir
    private Path directory;

    private long producerId;

    private LocalBrokers brokers(int count) throws Exception {
        LocalBrokers brokers =
                new LocalBrokers(directory, count, count).option("log.retention.check.interval.ms", "100");
        for (int id = 1; id <= count; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        return brokers;
    }

    private static void create(LocalBrokers brokers, int factor, Map<String, String> configs) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(TOPIC)
                .setPartitions(1)
                .setReplicationFactor(factor)
                .putAllConfigs(configs)
                .build();
        Awaitility.await()
                .atMost(Duration.ofSeconds(15))
                .ignoreExceptionsMatching(BrokerCalls::isUnavailable)
                .until(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                        .withDeadlineAfter(15, TimeUnit.SECONDS)
                        .createTopic(request)
                        .hasTopic());
    }

    /** Produces one record idempotently, retrying until it is acknowledged. */
    private Appended produce(LocalBrokers brokers, int via, int sequence) {
        if (producerId == 0) {
            producerId = BrokerCalls.producerId(brokers, via);
        }
        RecordBatchBuilder batch = new RecordBatchBuilder(RECORD_BYTES + 100);
        batch.append(1_000 + sequence, null, ByteBuffer.allocate(RECORD_BYTES).putInt(0, sequence), List.of());
        ProduceRequest request = ProduceRequest.newBuilder()
                .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(BrokerCalls.target(TOPIC, 0))
                        .setEncodedBatch(UnsafeByteOperations.unsafeWrap(
                                batch.build(new ProducerStamp(producerId, (short) 0, sequence, false)))))
                .build();
        Appended[] appended = new Appended[1];
        Awaitility.await()
                .atMost(Duration.ofSeconds(15))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptions()
                .until(() -> {
                    PartitionWriteResult result = ProduceServiceGrpc.newBlockingStub(brokers.channel(via))
                            .withDeadlineAfter(10, TimeUnit.SECONDS)
                            .produce(request)
                            .getResults(0);
                    appended[0] = result.getAppended();
                    return result.hasAppended();
                });
        return appended[0];
    }

    private static ReplicaStatus replica(LocalBrokers brokers, int id) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(id))
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .listReplicas(ListReplicasRequest.newBuilder().setTopic(TOPIC).build())
                .getReplicas(0);
    }

    private static int leader(LocalBrokers brokers, int via) {
        return BrokerCalls.metadata(brokers, via)
                .getTopics(0)
                .getPartitions(0)
                .getLeader()
                .getLeaderId();
    }

    /** Segments by name. */
    private static Map<String, Path> segments(LocalBrokers brokers, int id) throws IOException {
        Map<String, Path> segments = new TreeMap<>();
        try (Stream<Path> files =
                Files.list(brokers.directory(id).resolve("topics").resolve(TOPIC + "-0"))) {
            files.filter(file -> file.toString().endsWith(".log"))
                    .forEach(file -> segments.put(file.getFileName().toString(), file));
        }
        return segments;
    }

    @Test
    void laggingReplicaInstallsSnapshotWithProducerState() throws Exception {
        try (LocalBrokers brokers = brokers(3)) {
            create(brokers, 3, Map.of("segment.bytes", "1MiB", "retention.bytes", "2MiB"));
            assertEquals(0, produce(brokers, 1, 0).getBaseOffset());
            int leader = leader(brokers, 1);
            int lagging = leader % 3 + 1;
            int other = lagging % 3 + 1;
            // Entry 3 sets the topic's segment size. Records before it share a larger segment.
            Awaitility.await()
                    .atMost(Duration.ofSeconds(15))
                    .until(() -> replica(brokers, leader).getCommitIndex() >= 3);
            brokers.kill(lagging);
            int last = 60;
            for (int sequence = 1; sequence <= last; sequence++) {
                assertEquals(sequence, produce(brokers, leader, sequence).getBaseOffset());
            }
            Awaitility.await()
                    .atMost(Duration.ofSeconds(40))
                    .until(() -> !segments(brokers, leader).containsKey("0".repeat(20) + ".log"));

            // Without space to store the snapshot, the replica waits for some.
            ScriptedDisk disk = new ScriptedDisk();
            disk.reportFree(1 << 20);
            brokers.start(lagging, disk);
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() ->
                            disk.stateSpaceChecks() >= 5 || !brokers.fatal().isEmpty());
            disk.reportFree(Long.MAX_VALUE);
            long end = replica(brokers, leader).getLastIndex();
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .ignoreExceptions()
                    .until(() -> replica(brokers, lagging).getStoredIndex() >= end);
            assertFalse(
                    segments(brokers, lagging).containsKey("0".repeat(20) + ".log"), "the log was reset by a snapshot");
            Awaitility.await().atMost(Duration.ofSeconds(15)).ignoreExceptions().until(() -> {
                PartitionServiceGrpc.newBlockingStub(brokers.channel(other))
                        .withDeadlineAfter(5, TimeUnit.SECONDS)
                        .transferLeadership(TransferLeadershipRequest.newBuilder()
                                .setTarget(BrokerCalls.target(TOPIC, 0))
                                .setToBroker(lagging)
                                .build());
                return leader(brokers, other) == lagging;
            });
            for (int sequence = last - 4; sequence <= last; sequence++) {
                Appended again = produce(brokers, lagging, sequence);
                assertTrue(again.getDuplicate(), "the restarted replica deduplicates batch " + sequence);
                assertEquals(sequence, again.getBaseOffset());
            }
            assertEquals(last + 1, produce(brokers, lagging, last + 1).getBaseOffset());
            assertEquals(List.of(), brokers.fatal());
        }
    }
}
