package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** A topic of one partition that is tiered unless its options say otherwise. Each large record fills a segment. */
record TieredTopic(ScriptedCluster cluster, String name) {
    static final int RECORD_BYTES = 600_000;

    /** Creates the topic with a replica on every running broker. */
    TieredTopic create(Map<String, String> options) {
        Map<String, String> all = new TreeMap<>(Map.of("remote.storage.enable", "true", "segment.bytes", "1MiB"));
        all.putAll(options);
        cluster.via(via()).createTopic(name, 1, cluster.running().size(), all);
        // The second entry sets the segment size.
        cluster.await("the segment size is set", () -> replica(leader()).appliedIndex() >= 2);
        return this;
    }

    void alter(Map<String, String> options) {
        StringBuilder request = new StringBuilder("name: '" + name + "'");
        new TreeMap<>(options)
                .forEach((key, value) -> request.append(" set_configs {key: '%s' value: '%s'}".formatted(key, value)));
        var _ = TextCalls.of(cluster).call(TopicServiceGrpc.getAlterTopicMethod(), request.toString());
    }

    /** Appends large records up to this end offset. A retry cannot exceed it. */
    void fillTo(long endOffset) {
        cluster.eventually(() -> {
            for (long next = cluster.via(via()).endOffset(name, 0); next < endOffset; next++) {
                PartitionWriteResult result = cluster.via(via()).tryProduce(name, 0, "x".repeat(RECORD_BYTES));
                assertTrue(result.hasAppended(), result::toString);
            }
        });
    }

    void deleteBefore(long offset) {
        var _ = TextCalls.of(cluster)
                .call(
                        PartitionServiceGrpc.getDeleteRecordsMethod(),
                        "target {topic: '%s'} before_offset: %d".formatted(name, offset));
    }

    PartitionReplica replica(int id) {
        PartitionReplica replica = Objects.requireNonNull(
                        cluster.broker(id).node().broker())
                .replicas()
                .find(new PartitionId(name, 0));
        assertNotNull(replica, "Broker " + id + " has no replica");
        return Objects.requireNonNull(replica);
    }

    /** Waits until a running broker leads. */
    int leader() {
        return cluster.retry(() -> {
            int leader = cluster.via(via()).leader(name, 0);
            assertTrue(replica(leader).view().leads());
            return leader;
        });
    }

    void moveLeaderTo(int id) {
        cluster.via(via()).transferLeadership(name, 0, id);
    }

    TieringStatus status() {
        return replica(leader()).tiering();
    }

    void awaitError(String part) {
        cluster.eventually(() -> assertTrue(status().error().orElse("").contains(part), status()::toString));
    }

    void awaitUploaded(int segments) {
        cluster.eventually(() -> {
            TieringStatus status = status();
            assertEquals(
                    new TieringStatus(
                            segments, status.remoteBytes(), status.localStartOffset(), 0, 0, Optional.empty()),
                    status);
        });
    }

    List<String> objects(String suffix) {
        String id = replica(via()).topicId().toString();
        return cluster.store().keys(ObjectKeys.CLUSTERS).stream()
                .filter(key -> key.contains(id) && key.endsWith(suffix))
                .toList();
    }

    /** Returns the segment files on this broker's disk. */
    List<Path> files(int id) {
        ScriptedBroker broker = cluster.broker(id);
        return broker.segments(name + "-0").stream()
                .sorted()
                .map(file -> broker.path("topics/" + name + "-0/" + file))
                .toList();
    }

    /** Waits until the first segment file of every running broker starts here. */
    void awaitLocalStart(long offset) {
        for (int id : cluster.running()) {
            cluster.eventually(() -> {
                List<Path> files = files(id);
                assertTrue(
                        !files.isEmpty() && files.getFirst().endsWith("%020d.log".formatted(offset)),
                        id + ": " + files);
            });
        }
    }

    long logStart() {
        return cluster.via(via()).startOffset(name, 0);
    }

    /** Waits until the log starts here, also for a lookup by time, and all its records are readable. */
    void awaitRecords(long startOffset, long endOffset) {
        cluster.eventually(() -> {
            assertEquals(startOffset, logStart());
            assertEquals(
                    startOffset,
                    cluster.via(via())
                            .listOffset(
                                    name, 0, ListOffsetsPartition.newBuilder().setTimestampMs(0)));
            for (long offset = startOffset; offset < endOffset; offset++) {
                FetchedPartition fetched = cluster.via(via()).fetch(name, 0, offset);
                assertTrue(fetched.hasData(), fetched.getError()::toString);
                assertEquals(
                        offset, fetched.getData().getRecords().getRecords(0).getOffset());
            }
        });
    }

    /** Restarts a broker without its state database, which it can rebuild from its snapshot files. */
    void restartWithoutState(int id) {
        cluster.kill(id);
        cluster.broker(id).deleteState();
        cluster.start(id);
    }

    void restartWithoutStateAndSnapshots(int id) throws IOException {
        cluster.kill(id);
        ScriptedBroker broker = cluster.broker(id);
        broker.deleteState();
        broker.disk().rename(broker.path("snapshots"), Path.of("/removed-snapshots"));
        cluster.start(id);
    }

    private int via() {
        return cluster.running().getFirst();
    }
}
