package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.failureOf;
import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.AbortOpenTransactionRequest;
import dev.balsa.proto.v1.AbortTransactionRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.DescribeProducersRequest;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.ProducerDescription;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionOffsets;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Transactions on three brokers, so that requests, registrations and markers cross the network. */
class TransactionClusterTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("offsets.topic.num.partitions", "1")
            .option("transaction.state.log.num.partitions", "3")
            .startAll();
    private final TransactionalClient client = new TransactionalClient(cluster, 1);

    @Test
    void recordsAndOffsetsCommitOrAbortTogether() {
        TopicPartition[] partitions = topic("atomic", 3);
        TransactionalProducer transaction = client.init("atomic");
        for (int i = 0; i < 4; i++) {
            TransactionalClient via = new TransactionalClient(cluster, 1 + i % 3);
            via.produce(transaction, "v" + i, partitions);
            via.commitOffset(transaction, "g", partitions[0], i);
            transaction = via.end(transaction, i % 2 == 0);
        }

        for (TopicPartition partition : partitions) {
            assertEquals(List.of("v0", "v2"), client.readCommitted(partition));
        }
        assertEquals(2, client.stableOffset("g", partitions[0]));
        awaitState("atomic", TransactionState.TRANSACTION_STATE_COMPLETE_ABORT);
    }

    /** The partitions have different leaders, so some aborts go to a coordinator on another broker. */
    @Test
    void abortInOnePartitionAbortsTheWholeTransaction() {
        TopicPartition[] partitions = topic("hanging", 3);
        for (TopicPartition partition : partitions) {
            TransactionalProducer transaction = client.init("hanging");
            client.produce(transaction, "aborted", partitions);
            var describe =
                    DescribeProducersRequest.newBuilder().setTarget(partition).build();
            ProducerDescription open = client.retry(() -> client.service().describeProducers(describe))
                    .getProducers(0);
            var abort = AbortOpenTransactionRequest.newBuilder()
                    .setTarget(partition)
                    .setProducerId(open.getProducerId())
                    .setProducerEpoch(open.getProducerEpoch())
                    .build();
            client.retry(() -> client.service().abortOpenTransaction(abort));
            assertEquals("TRANSACTION_ABORTED", failureOf(() -> client.end(transaction, true)));
        }
        assertEquals(List.of(), client.readCommitted(partitions[0]));
    }

    @Test
    void producerSurvivesAnOperatorsAbortButNotASuccessor() {
        TopicPartition[] partitions = topic("fencing", 2);
        TransactionalProducer first = client.init("fencing");
        client.produce(first, "aborted", partitions[0]);
        assertEquals(List.of(partitions[0]), client.describe("fencing").getPartitionsList());
        ListTransactionsRequest open = ListTransactionsRequest.newBuilder()
                .addStates(TransactionState.TRANSACTION_STATE_ONGOING)
                .build();
        for (int id = 1; id <= 3; id++) {
            TransactionalClient via = new TransactionalClient(cluster, id);
            assertEquals(
                    List.of("fencing"),
                    client.retry(() -> via.service().listTransactions(open)).getTransactionsList().stream()
                            .map(TransactionDescription::getTransactionalId)
                            .toList());
        }
        client.retry(() -> client.service()
                .abortTransaction(AbortTransactionRequest.newBuilder()
                        .setTransactionalId("fencing")
                        .build()));
        assertEquals("TRANSACTION_ABORTED", failureOf(() -> client.produce(first, "late", partitions[1])));
        assertEquals("TRANSACTION_ABORTED", failureOf(() -> client.end(first, true)));

        TransactionalProducer zombie = client.end(first, false);
        client.produce(zombie, "zombie", partitions[0]);
        TransactionalProducer successor = client.init("fencing");
        assertEquals("PRODUCER_FENCED", failureOf(() -> client.end(zombie, true)));
        client.produce(successor, "kept", partitions);
        client.end(successor, true);
        assertEquals(List.of("kept"), client.readCommitted(partitions[0]));
        assertEquals(List.of("kept"), client.readCommitted(partitions[1]));
    }

    @Test
    void deletedTopicDoesNotHoldUpItsTransaction() {
        TopicPartition kept = topic("kept", 1)[0];
        TransactionalProducer transaction = client.init("deleting");
        client.produce(transaction, "v", kept, topic("deleted", 1)[0]);
        client.retry(() -> TopicServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("deleted").build()));
        client.end(transaction, true);

        assertEquals(List.of("v"), client.readCommitted(kept));
        awaitState("deleting", TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT);
    }

    @Test
    void concurrentAttemptsOfAWriteCommitOnce() {
        TopicPartition[] partitions = topic("once", 2);
        List<String> expected = new ArrayList<>();
        for (int sequence = 1; sequence <= 5; sequence++) {
            expected.add("v" + sequence);
            WriteTransactionRequest request =
                    process("once", sequence, expected.getLast(), partitions).build();
            List<WriteTransactionResponse> responses = writeThroughAllBrokers(request);
            WriteTransactionResponse repeated = client.write(request);
            assertTrue(repeated.getDuplicate());
            responses.forEach(response -> assertEquals(repeated.getWritesList(), response.getWritesList()));
        }

        assertEquals(
                "SEQUENCE_REUSED",
                failureOf(() ->
                        client.write(process("once", 5, "other", partitions).build())));
        assertEquals(
                "OUT_OF_ORDER_SEQUENCE",
                failureOf(
                        () -> client.write(process("once", 4, "v4", partitions).build())));
        assertEquals(
                "OFFSET_MISMATCH",
                failureOf(() ->
                        client.write(process("zombie", 5, "v5", partitions).build())));
        WriteTransactionRequest partial = process("once", 6, "v6", partitions)
                .addWrites(TransactionalClient.write(partition("once", 2), "v6"))
                .build();
        assertEquals("UNKNOWN_PARTITION", failureOf(() -> client.write(partial)));
        assertEquals(expected, client.readCommitted(partitions[0]));
        assertEquals(expected, client.readCommitted(partitions[1]));
        assertEquals(5, client.stableOffset("once", partitions[0]));
    }

    @Test
    void transactionsOutliveTheirCoordinator() {
        TopicPartition[] partitions = topic("failover", 3);
        WriteTransactionRequest request =
                process("failover", 1, "written", partitions).build();
        WriteTransactionResponse written = client.write(request);
        TransactionalProducer transaction = client.init("failover");
        client.produce(transaction, "committed", partitions);
        client.produce(client.init("abandoned", 3_000), "abandoned", partitions);

        int coordinator = client.describe("failover").getCoordinatorId();
        cluster.kill(coordinator);

        TransactionalClient survivor = new TransactionalClient(cluster, coordinator % 3 + 1);
        survivor.end(transaction, true);
        assertEquals(written.getWritesList(), survivor.write(request).getWritesList());
        for (TopicPartition partition : partitions) {
            assertEquals(List.of("written", "committed"), survivor.readCommitted(partition));
        }
        cluster.start(coordinator);
        cluster.awaitHealthy();
    }

    /** Sends the request to every broker at the same instant, and repeats the attempts that may be retried. */
    private List<WriteTransactionResponse> writeThroughAllBrokers(WriteTransactionRequest request) {
        var attempts = cluster.running().stream()
                .map(via -> TransactionServiceGrpc.newFutureStub(
                                cluster.via(via).channel())
                        .writeTransaction(request))
                .toList();
        cluster.await("all attempts have ended", () -> attempts.stream().allMatch(Future::isDone));
        List<WriteTransactionResponse> responses = new ArrayList<>();
        for (int via : cluster.running()) {
            Future<WriteTransactionResponse> attempt = attempts.get(via - 1);
            if (attempt.state() == Future.State.SUCCESS) {
                responses.add(attempt.resultNow());
            } else {
                assertTrue(Retries.isRetriable(attempt.exceptionNow()), attempt::toString);
                responses.add(new TransactionalClient(cluster, via).write(request));
            }
        }
        return responses;
    }

    private void awaitState(String id, TransactionState state) {
        cluster.eventually(() -> assertEquals(state, client.describe(id).getState()));
    }

    /**
     * The request that processes the input record before offset {@code sequence}, for the group named like the topic.
     */
    private static WriteTransactionRequest.Builder process(
            String id, long sequence, String value, TopicPartition[] partitions) {
        WriteTransactionRequest.Builder request = WriteTransactionRequest.newBuilder()
                .setTransactionalId(id)
                .setSequence(sequence)
                .setOffsets(TransactionOffsets.newBuilder()
                        .setGroup(partitions[0].getTopic())
                        .addOffsets(OffsetCommit.newBuilder()
                                .setTarget(partitions[0])
                                .setOffset(sequence)
                                .setExpectedOffset(sequence == 1 ? -1 : sequence - 1)));
        for (TopicPartition partition : partitions) {
            request.addWrites(TransactionalClient.write(partition, value));
        }
        return request;
    }

    private TopicPartition[] topic(String name, int partitions) {
        cluster.via(1).createTopic(name, partitions, 3);
        return IntStream.range(0, partitions)
                .mapToObj(partition -> partition(name, partition))
                .toArray(TopicPartition[]::new);
    }
}
