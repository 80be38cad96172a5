package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.testing.MemoryObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** A tiered topic of one partition on {@link LocalBrokers}. Each of its records fills a segment. */
record TieredTopic(LocalBrokers brokers, MemoryObjectStore store, String name) {
    static final int RECORD_BYTES = 600_000;

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(40))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .ignoreExceptions()
                .untilAsserted(assertion);
    }

    private int via() {
        return brokers.runningIds().getFirst();
    }

    TieredTopic create(Map<String, String> options) {
        var request = CreateTopicRequest.newBuilder()
                .setName(name)
                .setPartitions(1)
                .setReplicationFactor(brokers.runningIds().size())
                .putConfigs("remote.storage.enable", "true")
                .putConfigs("segment.bytes", "1MiB")
                .putAllConfigs(options)
                .build();
        eventually(
                () -> TopicServiceGrpc.newBlockingStub(brokers.channel(via())).createTopic(request));
        // The second entry sets the segment size.
        eventually(() -> assertTrue(replica(leader()).appliedIndex() >= 2));
        return this;
    }

    void alter(Map<String, String> options) {
        var request = AlterTopicRequest.newBuilder()
                .setName(name)
                .putAllSetConfigs(options)
                .build();
        eventually(
                () -> TopicServiceGrpc.newBlockingStub(brokers.channel(via())).alterTopic(request));
    }

    /** Appends records up to this end offset. A retry cannot exceed it. */
    void fillTo(long endOffset) {
        eventually(() -> {
            for (long next = list(ListOffsetsPartition.newBuilder().setLatest(true)); next < endOffset; next++) {
                assertTrue(BrokerCalls.produce(brokers, via(), name, 0, "x".repeat(RECORD_BYTES))
                        .hasAppended());
            }
        });
    }

    PartitionReplica replica(int id) {
        return brokers.broker(id).replicas().all().stream()
                .filter(replica -> replica.partition().topic().equals(name))
                .findAny()
                .orElseThrow();
    }

    int leader() {
        return brokers.runningIds().stream()
                .filter(id -> replica(id).view().leads())
                .findAny()
                .orElseThrow();
    }

    TieringStatus status() {
        return replica(leader()).tiering();
    }

    void awaitUploaded(int segments) {
        eventually(() -> {
            TieringStatus status = status();
            assertEquals(
                    new TieringStatus(
                            segments, status.remoteBytes(), status.localStartOffset(), 0, 0, Optional.empty()),
                    status);
        });
    }

    List<String> objects(String suffix) {
        String id = replica(via()).topicId().toString();
        return store.contents("clusters/").keySet().stream()
                .filter(key -> key.contains(id) && key.endsWith(suffix))
                .toList();
    }

    List<Path> files(int id) throws IOException {
        try (Stream<Path> files =
                Files.list(brokers.directory(id).resolve("topics").resolve(name + "-0"))) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    /** Waits until the first segment file of every running broker starts here. */
    void awaitLocalStart(long offset) {
        for (int id : brokers.runningIds()) {
            eventually(() -> assertEquals(
                    "%020d.log".formatted(offset),
                    files(id).getFirst().getFileName().toString(),
                    "broker " + id));
        }
    }

    long list(ListOffsetsPartition.Builder query) {
        ListedOffset listed = FetchServiceGrpc.newBlockingStub(brokers.channel(via()))
                .listOffsets(ListOffsetsRequest.newBuilder()
                        .addPartitions(query.setTarget(BrokerCalls.target(name, 0)))
                        .build())
                .getOffsets(0);
        assertTrue(listed.hasOffset(), listed::toString);
        return listed.getOffset();
    }

    long logStart() {
        return list(ListOffsetsPartition.newBuilder().setEarliest(true));
    }

    FetchedPartition fetch(long offset) {
        return FetchServiceGrpc.newBlockingStub(brokers.channel(via()))
                .fetch(FetchRequest.newBuilder()
                        .addPartitions(FetchPartition.newBuilder()
                                .setTarget(BrokerCalls.target(name, 0))
                                .setOffset(offset))
                        .build())
                .getPartitions(0);
    }

    /** Waits until the log starts here, also for a lookup by time, and all its records are readable. */
    void awaitRecords(long startOffset, long endOffset) {
        eventually(() -> {
            assertEquals(startOffset, logStart());
            assertEquals(startOffset, list(ListOffsetsPartition.newBuilder().setTimestampMs(0)));
            for (long offset = startOffset; offset < endOffset; offset++) {
                FetchedPartition fetched = fetch(offset);
                assertTrue(fetched.hasData(), fetched.getError()::toString);
                assertEquals(
                        offset, fetched.getData().getRecords().getRecords(0).getOffset());
            }
        });
    }
}
