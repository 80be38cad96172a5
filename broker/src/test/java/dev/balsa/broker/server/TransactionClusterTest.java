package dev.balsa.broker.server;

import static dev.balsa.broker.server.BrokerCalls.target;
import static dev.balsa.broker.server.TransactionCalls.eventually;
import static dev.balsa.broker.server.TransactionCalls.reason;
import static dev.balsa.broker.server.TransactionCalls.retry;
import static dev.balsa.broker.server.TransactionCalls.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.common.error.ErrorReason;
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
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import io.grpc.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Transactions over gRPC on three brokers, so that requests, registrations and markers cross the network. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TransactionClusterTest {
    private static final int TIMEOUT_MS = 600_000;

    private LocalBrokers brokers;
    private TransactionCalls client;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        brokers = new LocalBrokers(directory, 3, 3)
                .option("offsets.topic.num.partitions", "1")
                .option("transaction.state.log.num.partitions", "3");
        for (int id = 1; id <= 3; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
        client = new TransactionCalls(brokers, 1);
    }

    @AfterAll
    void stop() {
        brokers.close();
    }

    @Test
    void recordsAndOffsetsCommitOrAbortTogether() {
        TopicPartition[] partitions = topic("atomic", 3);
        TransactionalProducer transaction = client.init("atomic", TIMEOUT_MS);
        for (int i = 0; i < 4; i++) {
            TransactionCalls via = new TransactionCalls(brokers, 1 + i % 3);
            via.produce(transaction, "v" + i, partitions);
            via.commitOffset(transaction, "g", partitions[0], i);
            transaction = via.end(transaction, i % 2 == 0);
        }

        for (TopicPartition partition : partitions) {
            assertEquals(List.of("v0", "v2"), client.readCommitted(partition));
        }
        assertEquals(2, client.stableOffset("g", partitions[0]));
        eventually(() -> client.describe("atomic").getState() == TransactionState.TRANSACTION_STATE_COMPLETE_ABORT);
    }

    /** The partitions have different leaders, so some aborts go to a coordinator on another broker. */
    @Test
    void abortInOnePartitionAbortsTheWholeTransaction() {
        TopicPartition[] partitions = topic("hanging", 3);
        for (TopicPartition partition : partitions) {
            TransactionalProducer transaction = client.init("hanging", TIMEOUT_MS);
            client.produce(transaction, "aborted", partitions);
            var describe =
                    DescribeProducersRequest.newBuilder().setTarget(partition).build();
            ProducerDescription open =
                    retry(() -> client.service().describeProducers(describe)).getProducers(0);
            var abort = AbortOpenTransactionRequest.newBuilder()
                    .setTarget(partition)
                    .setProducerId(open.getProducerId())
                    .setProducerEpoch(open.getProducerEpoch())
                    .build();
            retry(() -> client.service().abortOpenTransaction(abort));
            assertEquals(ErrorReason.TRANSACTION_ABORTED, reason(() -> client.end(transaction, true)));
        }
        assertEquals(List.of(), client.readCommitted(partitions[0]));
    }

    @Test
    void producerSurvivesAnOperatorsAbortButNotASuccessor() {
        TopicPartition[] partitions = topic("fencing", 2);
        TransactionalProducer first = client.init("fencing", TIMEOUT_MS);
        client.produce(first, "aborted", partitions[0]);
        assertEquals(List.of(partitions[0]), client.describe("fencing").getPartitionsList());
        ListTransactionsRequest open = ListTransactionsRequest.newBuilder()
                .addStates(TransactionState.TRANSACTION_STATE_ONGOING)
                .build();
        for (int id = 1; id <= 3; id++) {
            TransactionCalls via = new TransactionCalls(brokers, id);
            assertEquals(
                    List.of("fencing"),
                    retry(() -> via.service().listTransactions(open)).getTransactionsList().stream()
                            .map(TransactionDescription::getTransactionalId)
                            .toList());
        }
        retry(() -> client.service()
                .abortTransaction(AbortTransactionRequest.newBuilder()
                        .setTransactionalId("fencing")
                        .build()));
        assertEquals(ErrorReason.TRANSACTION_ABORTED, reason(() -> client.produce(first, "late", partitions[1])));
        assertEquals(ErrorReason.TRANSACTION_ABORTED, reason(() -> client.end(first, true)));

        TransactionalProducer zombie = client.end(first, false);
        client.produce(zombie, "zombie", partitions[0]);
        TransactionalProducer successor = client.init("fencing", TIMEOUT_MS);
        assertEquals(ErrorReason.PRODUCER_FENCED, reason(() -> client.end(zombie, true)));
        client.produce(successor, "kept", partitions);
        client.end(successor, true);
        assertEquals(List.of("kept"), client.readCommitted(partitions[0]));
        assertEquals(List.of("kept"), client.readCommitted(partitions[1]));
    }

    @Test
    void deletedTopicDoesNotHoldUpItsTransaction() {
        TopicPartition kept = topic("kept", 1)[0];
        TransactionalProducer transaction = client.init("deleting", TIMEOUT_MS);
        client.produce(transaction, "v", kept, topic("deleted", 1)[0]);
        retry(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("deleted").build()));
        client.end(transaction, true);

        assertEquals(List.of("v"), client.readCommitted(kept));
        eventually(() -> client.describe("deleting").getState() == TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT);
    }

    @Test
    void concurrentAttemptsOfAWriteCommitOnce() throws Exception {
        TopicPartition[] partitions = topic("once", 2);
        List<String> expected = new ArrayList<>();
        try (ExecutorService attempts = Executors.newFixedThreadPool(3)) {
            for (int sequence = 1; sequence <= 5; sequence++) {
                expected.add("v" + sequence);
                WriteTransactionRequest request = process("once", sequence, expected.getLast(), partitions)
                        .build();
                List<Future<WriteTransactionResponse>> responses = IntStream.rangeClosed(1, 3)
                        .mapToObj(via -> attempts.submit(() -> new TransactionCalls(brokers, via).write(request)))
                        .toList();
                for (Future<WriteTransactionResponse> response : responses) {
                    assertEquals(
                            responses.getFirst().get().getWritesList(),
                            response.get().getWritesList());
                }
                assertTrue(client.write(request).getDuplicate());
            }
        }

        assertEquals(
                ErrorReason.SEQUENCE_REUSED,
                reason(() ->
                        client.write(process("once", 5, "other", partitions).build())));
        assertEquals(
                ErrorReason.OUT_OF_ORDER_SEQUENCE,
                reason(() -> client.write(process("once", 4, "v4", partitions).build())));
        assertEquals(
                ErrorReason.OFFSET_MISMATCH,
                reason(() -> client.write(process("zombie", 5, "v5", partitions).build())));
        WriteTransactionRequest partial = process("once", 6, "v6", partitions)
                .addWrites(write(target("once", 2), "v6"))
                .build();
        assertEquals(ErrorReason.UNKNOWN_PARTITION, reason(() -> client.write(partial)));
        assertEquals(expected, client.readCommitted(partitions[0]));
        assertEquals(expected, client.readCommitted(partitions[1]));
        assertEquals(5, client.stableOffset("once", partitions[0]));
    }

    @Test
    void transactionsOutliveTheirCoordinator() throws Exception {
        TopicPartition[] partitions = topic("failover", 3);
        WriteTransactionRequest request =
                process("failover", 1, "written", partitions).build();
        WriteTransactionResponse written = client.write(request);
        TransactionalProducer transaction = client.init("failover", TIMEOUT_MS);
        client.produce(transaction, "committed", partitions);
        abandon(partitions);

        int coordinator = client.describe("failover").getCoordinatorId();
        brokers.kill(coordinator);
        try {
            TransactionCalls survivor = new TransactionCalls(brokers, coordinator % 3 + 1);
            survivor.end(transaction, true);
            assertEquals(written.getWritesList(), survivor.write(request).getWritesList());
            for (TopicPartition partition : partitions) {
                assertEquals(List.of("written", "committed"), survivor.readCommitted(partition));
            }
        } finally {
            brokers.start(coordinator);
            BrokerCalls.awaitReady(brokers);
        }
    }

    /** Starts again if the transaction times out before its write is appended, as it may on a slow machine. */
    private void abandon(TopicPartition[] partitions) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInSameThread()
                .ignoreExceptionsMatching(error -> Status.fromThrowable(error).getCode() == Status.Code.ABORTED)
                .until(() -> {
                    client.produce(client.init("abandoned", 3_000), "abandoned", partitions);
                    return true;
                });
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
            request.addWrites(write(partition, value));
        }
        return request;
    }

    private TopicPartition[] topic(String name, int partitions) {
        BrokerCalls.create(brokers, 1, name, partitions, 3);
        return IntStream.range(0, partitions)
                .mapToObj(partition -> target(name, partition))
                .toArray(TopicPartition[]::new);
    }
}
