package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Open and aborted transactions outlive deleted segments, a reassignment, and the loss of the state database. */
class TransactionRelocationTest {
    private static final TopicPartition TARGET = partition("moved", 0);
    private static final int FILLERS = 6;
    private static final long START_OFFSET = 1 + FILLERS;

    private final ScriptedCluster cluster = new ScriptedCluster(2, 1)
            .option("log.retention.check.interval.ms", "100")
            .option("transaction.state.log.num.partitions", "1")
            .startAll();
    private final TransactionalClient client = new TransactionalClient(cluster, 1);

    @Test
    void newReplicaLearnsTransactionsFromASnapshot() {
        cluster.via(1).createTopic("moved", 1, 1, Map.of("segment.bytes", "1MiB"));
        TransactionalProducer deleted = client.init("deleted");
        TransactionalProducer aborted = client.init("aborted");
        TransactionalProducer open = client.init("open");
        client.produce(deleted, "deleted", TARGET);
        for (int i = 0; i < FILLERS; i++) {
            cluster.via(1).produce("moved", 0, "x".repeat(400_000));
        }
        client.produce(aborted, "aborted", TARGET);
        client.end(aborted, false);
        client.produce(open, "open", TARGET);
        assertEquals(0, client.fetch(TARGET, 0).getLastStableOffset());

        int from = cluster.via(1).leader("moved", 0);
        int to = 3 - from;
        deleteFirstSegment(from);
        cluster.via(1).reassign("moved", 0, List.of(to));
        cluster.await("the old replica is deleted", () -> !cluster.broker(from).hasFile("topics/moved-0"));
        assertEquals(START_OFFSET, lastStableOffset());

        cluster.kill(to);
        cluster.broker(to).deleteState();
        cluster.start(to);
        assertEquals(START_OFFSET, lastStableOffset());

        client.end(deleted, true);
        cluster.eventually(() -> assertEquals(START_OFFSET + 1, lastStableOffset()));
        client.end(open, true);
        assertEquals(List.of("open"), client.readCommitted(TARGET, START_OFFSET));
        assertEquals(START_OFFSET + 2, lastStableOffset());
    }

    private void deleteFirstSegment(int broker) {
        Supplier<Boolean> exists =
                () -> cluster.broker(broker).segments("moved-0").contains(RetentionTest.FIRST_SEGMENT);
        cluster.await("the first segment is written", exists::get);
        var _ = PartitionServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .deleteRecords(DeleteRecordsRequest.newBuilder()
                        .setTarget(TARGET)
                        .setBeforeOffset(START_OFFSET)
                        .build());
        cluster.await("the first segment is deleted", () -> !exists.get());
    }

    private long lastStableOffset() {
        return client.fetch(TARGET, START_OFFSET).getLastStableOffset();
    }
}
