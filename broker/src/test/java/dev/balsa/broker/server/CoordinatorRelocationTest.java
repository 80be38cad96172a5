package dev.balsa.broker.server;

import static dev.balsa.broker.server.BrokerCalls.target;
import static dev.balsa.broker.server.TransactionCalls.eventually;
import static dev.balsa.broker.server.TransactionCalls.reason;
import static dev.balsa.broker.server.TransactionCalls.retry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.transaction.TransactionCoordinators;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions outlive a reassignment of their coordinators to a broker that starts from snapshots. */
@Tag("full")
class CoordinatorRelocationTest {
    private static final TopicPartition TARGET = target("t", 0);
    private static final List<String> INTERNAL = List.of(TransactionCoordinators.TOPIC, GroupTopic.NAME);
    private static final int TIMEOUT_MS = 600_000;

    @Test
    void newCoordinatorsLearnTransactionsFromSnapshots(@TempDir Path directory) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 1)
                .option("log.retention.check.interval.ms", "50")
                .option("metadata.log.segment.bytes", "4KiB")
                .option("metadata.max.retention.bytes", "4KiB")
                .option("offsets.topic.replication.factor", "1")
                .option("offsets.topic.num.partitions", "1")
                .option("transaction.state.log.num.partitions", "1")) {
            brokers.start(1);
            BrokerCalls.awaitReady(brokers);
            BrokerCalls.create(brokers, 1, TARGET.getTopic(), 1, 1);
            TransactionCalls client = new TransactionCalls(brokers, 1);
            WriteTransactionRequest write = WriteTransactionRequest.newBuilder()
                    .setTransactionalId("write")
                    .setSequence(1)
                    .addWrites(TransactionCalls.write(TARGET, "written"))
                    .build();
            client.write(write);
            TransactionalProducer zombie = client.init("open", TIMEOUT_MS);
            TransactionalProducer open = client.init("open", TIMEOUT_MS);
            client.produce(open, "open", TARGET);
            client.commitOffset(open, "g", TARGET, 7);
            TransactionalProducer decided = client.init("decided", TIMEOUT_MS);
            client.produce(decided, "decided", TARGET);

            // The partition is down, so only the new coordinator can deliver the marker of this commit.
            brokers.start(2);
            brokers.start(3);
            BrokerCalls.awaitReady(brokers);
            move(brokers, TARGET.getTopic(), 3);
            brokers.stop(3);
            TransactionalProducer next = client.end(decided, true);

            deleteFirstSegments(brokers, client);
            INTERNAL.forEach(topic -> move(brokers, topic, 2));
            assertEquals(2, client.describe("decided").getCoordinatorId());
            assertEquals(
                    TransactionState.TRANSACTION_STATE_PREPARE_COMMIT,
                    client.describe("decided").getState());
            brokers.start(3);

            assertEquals(next, client.end(decided, true));
            assertTrue(client.write(write).getDuplicate());
            assertEquals(ErrorReason.PRODUCER_FENCED, reason(() -> client.end(zombie, true)));
            client.end(open, true);
            assertEquals(List.of("written", "open", "decided"), client.readCommitted(TARGET));
            assertEquals(7, client.stableOffset("g", TARGET));
            assertEquals(List.of(), brokers.fatal());
        }
    }

    private static void deleteFirstSegments(LocalBrokers brokers, TransactionCalls client) {
        eventually(() -> {
            TransactionalProducer filler = client.init("f".repeat(200), TIMEOUT_MS);
            client.commitOffset(filler, "f".repeat(200), TARGET, 0);
            return INTERNAL.stream()
                    .map(topic -> oldDirectory(brokers, topic))
                    .allMatch(files -> Files.exists(files.resolve("manifest"))
                            && Files.notExists(files.resolve("0".repeat(20) + ".log")));
        });
    }

    private static void move(LocalBrokers brokers, String topic, int to) {
        assertTrue(Files.exists(oldDirectory(brokers, topic)));
        retry(() -> PartitionServiceGrpc.newBlockingStub(brokers.channel(1))
                .reassignPartition(ReassignPartitionRequest.newBuilder()
                        .setTarget(target(topic, 0))
                        .addReplicas(to)
                        .build()));
        eventually(() -> !Files.exists(oldDirectory(brokers, topic)));
    }

    private static Path oldDirectory(LocalBrokers brokers, String topic) {
        return brokers.directory(1).resolve("topics").resolve(topic + "-0");
    }
}
