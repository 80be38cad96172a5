package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.testing.Batches;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Brokers lose their state database after retention has truncated the metadata, group and partition logs. */
@Tag("full")
class StateRebuildTest {
    private static final String TOPIC = "orders";

    private enum Loss {
        DELETED,
        CORRUPT,
        OLDER
    }

    @TempDir
    private Path directory;

    private long producerId;

    private long updates;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void allBrokersRebuildTheirState(int count) throws Exception {
        try (LocalBrokers brokers = truncatedCluster(count)) {
            for (Loss loss : Loss.values()) {
                update(brokers);
                List<Integer> ids = brokers.runningIds();
                ids.forEach(brokers::stop);
                for (int id : ids) {
                    lose(brokers, id, loss);
                }
                start(brokers, count);
                assertIntact(brokers);
            }
        }
    }

    @Test
    void aRebuiltReplicaCountsTowardsTheQuorum() throws Exception {
        try (LocalBrokers brokers = truncatedCluster(3)) {
            brokers.stop(1);
            lose(brokers, 1, Loss.DELETED);
            brokers.start(1);
            brokers.stop(3);
            BrokerCalls.awaitReady(brokers);
            update(brokers);
            assertIntact(brokers);
        }
    }

    @Test
    void withoutSnapshotFilesTheBrokerStopsAndNewerFilesOfAPeerReviveIt() throws Exception {
        try (LocalBrokers brokers = truncatedCluster(3)) {
            long lastIndex = replicas(brokers, 3).getFirst().getLastIndex();
            brokers.stop(3);
            truncateLogs(brokers, lastIndex);
            lose(brokers, 3, Loss.DELETED);
            discard(brokers.directory(3).resolve("snapshots"));
            // Without a leader, no InstallSnapshot can arrive first.
            brokers.stop(2);
            brokers.start(3);
            eventually().until(() -> brokers.fatal().toString().contains("copy that file from another replica"));
            brokers.stop(3);

            copy(brokers.directory(2).resolve("snapshots"), brokers.directory(3).resolve("snapshots"));
            brokers.start(3);
            BrokerCalls.awaitReady(brokers);
            update(brokers);
            assertData(brokers);
            assertEquals(1, brokers.fatal().size());
        }
    }

    @Test
    void missingSnapshotFilesAreRewrittenFromTheDatabase() throws Exception {
        try (LocalBrokers brokers = truncatedCluster(1)) {
            brokers.stop(1);
            Path snapshots = brokers.directory(1).resolve("snapshots");
            List<Path> before = list(snapshots);
            discard(snapshots);
            start(brokers, 1);
            eventually().until(() -> before.stream().allMatch(Files::exists));

            brokers.stop(1);
            lose(brokers, 1, Loss.DELETED);
            start(brokers, 1);
            assertIntact(brokers);
        }
    }

    /** The topic, the offset of group "idle" and the producer's batch are all in deleted log entries afterwards. */
    private LocalBrokers truncatedCluster(int count) throws Exception {
        LocalBrokers brokers = new LocalBrokers(directory, count, count)
                .option("log.retention.check.interval.ms", "50")
                .option("offsets.topic.num.partitions", "1")
                .option("metadata.log.segment.bytes", "4KiB")
                .option("metadata.max.retention.bytes", "4KiB");
        try {
            start(brokers, count);
            BrokerCalls.create(brokers, 1, TOPIC, 1, count);
            update(brokers);
            for (int id : brokers.runningIds()) {
                brokers.stop(id);
                copy(brokers.directory(id).resolve("state"), directory.resolve("older-" + id));
            }
            start(brokers, count);
            commit(brokers, "idle", 1);
            produceIdempotently(brokers);
            String firstSegment = "topics/orders-0/" + "0".repeat(20) + ".log";
            eventually()
                    .until(() -> brokers.runningIds().stream()
                            .allMatch(id -> Files.exists(brokers.directory(id).resolve(firstSegment))));
            alter(brokers, "retention.ms", 1);
            eventually()
                    .until(() -> brokers.runningIds().stream()
                            .noneMatch(id -> Files.exists(brokers.directory(id).resolve(firstSegment))));
            truncateLogs(brokers, 20);
            BrokerCalls.create(brokers, 1, "retained", 1, count);
            BrokerCalls.produceWithRetry(brokers, 1, "retained", 0, "value");
            return brokers;
        } catch (Exception e) {
            brokers.close();
            throw e;
        }
    }

    private void truncateLogs(LocalBrokers brokers, long pastIndex) {
        eventually().until(() -> {
            update(brokers);
            return brokers.runningIds().stream()
                            .flatMap(id -> replicas(brokers, id).stream())
                            .filter(replica -> replica.getTarget().getTopic().startsWith("__"))
                            .filter(replica -> replica.getFirstIndex() > pastIndex)
                            .count()
                    == 2L * brokers.runningIds().size();
        });
    }

    private void assertIntact(LocalBrokers brokers) {
        assertData(brokers);
        assertEquals(List.of(), brokers.fatal());
    }

    private void assertData(LocalBrokers brokers) {
        assertEquals(1, committed(brokers, "idle"));
        assertEquals(updates, committed(brokers, "busy"));
        assertTrue(produceIdempotently(brokers).getDuplicate(), "the retry is deduplicated");
        eventually()
                .untilAsserted(() -> assertEquals(List.of("value"), BrokerCalls.fetchAll(brokers, 1, "retained", 0)));
        eventually()
                .untilAsserted(() -> assertEquals(
                        Map.of("retention.ms", "1", "retention.bytes", Long.toString(10_000_000 + updates)),
                        TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                                .getTopic(GetTopicRequest.newBuilder()
                                        .setName(TOPIC)
                                        .build())
                                .getConfigsMap()));
    }

    /** Appends one entry each to the metadata log and the group log. */
    private void update(LocalBrokers brokers) {
        updates++;
        alter(brokers, "retention.bytes", 10_000_000 + updates);
        commit(brokers, "busy", updates);
    }

    private static void alter(LocalBrokers brokers, String key, long value) {
        var request = AlterTopicRequest.newBuilder()
                .setName(TOPIC)
                .putSetConfigs(key, Long.toString(value))
                .build();
        eventually()
                .until(
                        () -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                                .alterTopic(request),
                        Objects::nonNull);
    }

    private static void commit(LocalBrokers brokers, String group, long offset) {
        var request = CommitOffsetsRequest.newBuilder().setGroup(group);
        request.addOffsetsBuilder().setTarget(BrokerCalls.target(TOPIC, 0)).setOffset(offset);
        eventually()
                .until(() -> !OffsetServiceGrpc.newBlockingStub(brokers.channel(1))
                        .commitOffsets(request.build())
                        .getOffsets(0)
                        .hasError());
    }

    private static long committed(LocalBrokers brokers, String group) {
        var request = FetchOffsetsRequest.newBuilder()
                .setGroup(group)
                .addPartitions(BrokerCalls.target(TOPIC, 0))
                .build();
        return eventually()
                .until(
                        () -> OffsetServiceGrpc.newBlockingStub(brokers.channel(1))
                                .fetchOffsets(request),
                        Objects::nonNull)
                .getOffsets(0)
                .getOffset();
    }

    private Appended produceIdempotently(LocalBrokers brokers) {
        if (producerId == 0) {
            producerId = BrokerCalls.producerId(brokers, 1);
        }
        var request = ProduceRequest.newBuilder();
        request.addWritesBuilder()
                .setTarget(BrokerCalls.target(TOPIC, 0))
                .setEncodedBatch(
                        ByteString.copyFrom(Batches.bytes(new ProducerStamp(producerId, (short) 0, 0, false), "once")));
        return eventually()
                .until(
                        () -> ProduceServiceGrpc.newBlockingStub(brokers.channel(1))
                                .produce(request.build())
                                .getResults(0),
                        PartitionWriteResult::hasAppended)
                .getAppended();
    }

    private static List<ReplicaStatus> replicas(LocalBrokers brokers, int id) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(id))
                .listReplicas(ListReplicasRequest.getDefaultInstance())
                .getReplicasList();
    }

    private static void start(LocalBrokers brokers, int count) throws Exception {
        for (int id = 1; id <= count; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
    }

    private static ConditionFactory eventually() {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class);
    }

    private void lose(LocalBrokers brokers, int id, Loss loss) throws IOException {
        Path state = brokers.directory(id).resolve("state");
        switch (loss) {
            case DELETED -> discard(state);
            case OLDER -> {
                discard(state);
                copy(directory.resolve("older-" + id), state);
            }
            case CORRUPT -> {
                for (Path file : list(state)) {
                    if (file.toString().endsWith(".sst")) {
                        byte[] bytes = Files.readAllBytes(file);
                        bytes[10] ^= 1;
                        Files.write(file, bytes);
                    }
                }
            }
        }
    }

    private void discard(Path path) throws IOException {
        Files.move(path, Files.createTempDirectory(directory, "lost").resolve("files"));
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        for (Path file : list(from)) {
            Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private static List<Path> list(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.sorted().toList();
        }
    }
}
