package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Transactions outlive a reassignment of their coordinators to a broker that starts from snapshots. */
class CoordinatorRelocationTest {
    private static final TopicPartition TARGET = partition("t", 0);
    private static final List<String> INTERNAL = List.of(TransactionCoordinators.TOPIC, GroupTopic.NAME);

    private final ScriptedCluster cluster = new ScriptedCluster(3, 1)
            .option("log.retention.check.interval.ms", "50")
            .option("metadata.log.segment.bytes", "4KiB")
            .option("metadata.max.retention.bytes", "4KiB")
            .option("offsets.topic.replication.factor", "1")
            .option("offsets.topic.num.partitions", "1")
            .option("transaction.state.log.num.partitions", "1");
    private final TransactionalClient client = new TransactionalClient(cluster, 1);

    @Test
    void newCoordinatorsLearnTransactionsFromSnapshots() {
        cluster.start(1);
        cluster.awaitHealthy();
        cluster.via(1).createTopic("t", 1, 1);
        WriteTransactionRequest write = WriteTransactionRequest.newBuilder()
                .setTransactionalId("write")
                .setSequence(1)
                .addWrites(TransactionalClient.write(TARGET, "written"))
                .build();
        client.write(write);
        TransactionalProducer zombie = client.init("open");
        TransactionalProducer open = client.init("open");
        client.produce(open, "open", TARGET);
        client.commitOffset(open, "g", TARGET, 7);
        TransactionalProducer decided = client.init("decided");
        client.produce(decided, "decided", TARGET);

        // The partition is down, so only the new coordinator can deliver the marker of this commit.
        cluster.start(2, 3);
        cluster.awaitHealthy();
        move("t", 3);
        cluster.kill(3);
        TransactionalProducer next = client.end(decided, true);

        deleteFirstSegments();
        INTERNAL.forEach(topic -> move(topic, 2));
        assertEquals(2, client.describe("decided").getCoordinatorId());
        assertEquals(
                TransactionState.TRANSACTION_STATE_PREPARE_COMMIT,
                client.describe("decided").getState());
        cluster.start(3);

        assertEquals(next, client.end(decided, true));
        assertTrue(client.write(write).getDuplicate());
        assertEquals("PRODUCER_FENCED", failureOf(() -> client.end(zombie, true)));
        client.end(open, true);
        assertEquals(List.of("written", "open", "decided"), client.readCommitted(TARGET));
        assertEquals(7, client.stableOffset("g", TARGET));
    }

    private void deleteFirstSegments() {
        String filler = "f".repeat(200);
        cluster.await("the first segments of the coordinators are deleted", () -> {
            client.commitOffset(client.init(filler), filler, TARGET, 0);
            return INTERNAL.stream()
                    .map(topic -> cluster.broker(1).segments(topic + "-0"))
                    .allMatch(names -> !names.isEmpty() && !names.contains(RetentionTest.FIRST_SEGMENT));
        });
    }

    private void move(String topic, int to) {
        String directory = "topics/" + topic + "-0";
        assertTrue(cluster.broker(1).hasFile(directory));
        var request = ReassignPartitionRequest.newBuilder()
                .setTarget(partition(topic, 0))
                .addReplicas(to)
                .build();
        client.retry(() ->
                PartitionServiceGrpc.newBlockingStub(cluster.via(1).channel()).reassignPartition(request));
        cluster.await("the old replica is deleted", () -> !cluster.broker(1).hasFile(directory));
    }
}
