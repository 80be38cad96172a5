package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.peer.protocol.GrpcErrors;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Open and aborted transactions outlive deleted segments, a reassignment, and the loss of the state database. */
@Tag("full")
class TransactionRelocationTest {
    private static final TopicPartition TARGET = BrokerCalls.target("moved", 0);
    private static final int TIMEOUT_MS = 600_000;
    private static final int FILLERS = 12;

    @Test
    void newReplicaLearnsTransactionsFromASnapshot(@TempDir Path directory) throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 2, 1)) {
            brokers.option("log.retention.check.interval.ms", "100")
                    .option("transaction.state.log.num.partitions", "1");
            brokers.start(1);
            brokers.start(2);
            BrokerCalls.awaitReady(brokers);
            TransactionCalls client = new TransactionCalls(brokers, 1);
            TransactionCalls.retry(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName(TARGET.getTopic())
                            .setPartitions(1)
                            .setReplicationFactor(1)
                            .putConfigs("segment.bytes", "1MiB")
                            .build()));
            TransactionalProducer deleted = client.init("deleted", TIMEOUT_MS);
            TransactionalProducer aborted = client.init("aborted", TIMEOUT_MS);
            TransactionalProducer open = client.init("open", TIMEOUT_MS);
            client.produce(deleted, "deleted", TARGET);
            for (int i = 0; i < FILLERS; i++) {
                BrokerCalls.produceWithRetry(brokers, 1, TARGET.getTopic(), 0, "x".repeat(400_000));
            }
            client.produce(aborted, "aborted", TARGET);
            client.end(aborted, false);
            client.produce(open, "open", TARGET);
            long startOffset = 1 + FILLERS;
            assertEquals(0, fetch(brokers, 0).getLastStableOffset());

            TransactionCalls.eventually(
                    () -> Files.exists(partitionDirectory(brokers, 1)) || Files.exists(partitionDirectory(brokers, 2)));
            int from = Files.exists(partitionDirectory(brokers, 1)) ? 1 : 2;
            int to = 3 - from;
            var partitions = PartitionServiceGrpc.newBlockingStub(brokers.channel(1));
            TransactionCalls.retry(() -> partitions.deleteRecords(DeleteRecordsRequest.newBuilder()
                    .setTarget(TARGET)
                    .setBeforeOffset(startOffset)
                    .build()));
            Path firstSegment = partitionDirectory(brokers, from).resolve("0".repeat(20) + ".log");
            TransactionCalls.eventually(() -> !Files.exists(firstSegment));
            TransactionCalls.retry(() -> partitions.reassignPartition(ReassignPartitionRequest.newBuilder()
                    .setTarget(TARGET)
                    .addReplicas(to)
                    .build()));
            TransactionCalls.eventually(() -> !Files.exists(partitionDirectory(brokers, from)));
            assertEquals(startOffset, fetch(brokers, startOffset).getLastStableOffset());

            brokers.stop(to);
            Files.move(brokers.directory(to).resolve("state"), directory.resolve("lost"));
            brokers.start(to);
            BrokerCalls.awaitReady(brokers);
            assertEquals(startOffset, fetch(brokers, startOffset).getLastStableOffset());

            client.end(deleted, true);
            TransactionCalls.eventually(() -> fetch(brokers, startOffset).getLastStableOffset() == startOffset + 1);
            client.end(open, true);
            TransactionCalls.eventually(() -> fetch(brokers, startOffset).getNextOffset() == startOffset + 2);
            assertEquals(
                    List.of("open"),
                    fetch(brokers, startOffset).getRecords().getRecordsList().stream()
                            .map(each -> each.getValue().toStringUtf8())
                            .toList());
            assertEquals(List.of(), brokers.fatal());
        }
    }

    private static Path partitionDirectory(LocalBrokers brokers, int id) {
        return brokers.directory(id).resolve("topics").resolve(TARGET.getTopic() + "-0");
    }

    private static FetchedData fetch(LocalBrokers brokers, long offset) {
        FetchRequest request = FetchRequest.newBuilder()
                .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED)
                .addPartitions(FetchPartition.newBuilder().setTarget(TARGET).setOffset(offset))
                .build();
        return TransactionCalls.retry(() -> {
            FetchedPartition fetched = FetchServiceGrpc.newBlockingStub(brokers.channel(1))
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .fetch(request)
                    .getPartitions(0);
            if (fetched.hasError()) {
                throw GrpcErrors.toException(GrpcErrors.toFailure(fetched.getError()));
            }
            return fetched.getData();
        });
    }
}
