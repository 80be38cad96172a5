package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.CommittedWrite;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.WritePart;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Partitioning by key on three brokers, so that parts and transactions are forwarded. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KeyedWritesTest {
    /** Of three partitions, they belong to 1, 0, 2 and 0. */
    private static final String[] KEYS = {"a", "abc", "a-little-bit-long-string", "21"};

    private static final List<List<Integer>> INDEXES = List.of(List.of(1, 3), List.of(0), List.of(2));

    private LocalBrokers brokers;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        brokers = new LocalBrokers(directory, 3, 3)
                .option("auto.create.topics.enable", "true")
                .option("num.partitions", "3")
                .option("transaction.state.log.num.partitions", "1");
        for (int id = 1; id <= 3; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
    }

    @AfterAll
    void stop() {
        brokers.close();
    }

    @Test
    void produceCreatesTheTopicAndReportsEveryOffset() {
        PartitionWriteResult result = produce(1, keyed("plain", KEYS));
        assertFalse(result.getTarget().hasPartition());
        assertEquals(
                INDEXES,
                result.getPartsList().stream()
                        .map(WritePart::getRecordIndexesList)
                        .toList());
        for (WritePart part : result.getPartsList()) {
            List<String> values = new TransactionCalls(brokers, 2)
                    .readCommitted(
                            BrokerCalls.target("plain", part.getPartition()),
                            part.getAppended().getBaseOffset());
            assertEquals(keys(part.getRecordIndexesList()), values.subList(0, part.getRecordIndexesCount()));
        }
    }

    @Test
    void explicitPartitionZeroSurvivesForwarding() {
        TopicPartition zero = BrokerCalls.target("explicit", 0);
        for (int via = 1; via <= 3; via++) {
            produce(via, keyed("explicit", "a").setTarget(zero));
        }
        assertEquals(List.of(), new TransactionCalls(brokers, 1).readCommitted(BrokerCalls.target("explicit", 1)));
    }

    @Test
    void transactionRetryReturnsTheOriginalPartitionsAfterTheTopicHasGrown() {
        WriteTransactionRequest request = WriteTransactionRequest.newBuilder()
                .setTransactionalId("keys")
                .setSequence(1)
                .addWrites(keyed("atomic", KEYS))
                .build();
        TransactionCalls client = new TransactionCalls(brokers, 1);
        List<CommittedWrite> writes = client.write(request).getWritesList();
        assertEquals(
                INDEXES,
                writes.stream().map(CommittedWrite::getRecordIndexesList).toList());

        try (BalsaAdmin admin = admin()) {
            admin.addPartitions("atomic", 5);
        }
        for (int via = 1; via <= 3; via++) {
            WriteTransactionResponse retry = new TransactionCalls(brokers, via).write(request);
            assertTrue(retry.getDuplicate());
            assertEquals(writes, retry.getWritesList());
        }
        for (CommittedWrite write : writes) {
            assertEquals(keys(write.getRecordIndexesList()), client.readCommitted(write.getTarget()));
        }
    }

    @Test
    void committedTransactionIsReportedEvenIfItsWritesNowShareAPartition() {
        // The key moves from partition 2 of 3 to partition 0 of 4.
        WriteTransactionRequest request = WriteTransactionRequest.newBuilder()
                .setTransactionalId("shared")
                .setSequence(1)
                .addWrites(keyed("shared", KEYS[2]))
                .addWrites(TransactionCalls.write(BrokerCalls.target("shared", 0), "explicit"))
                .build();
        TransactionCalls client = new TransactionCalls(brokers, 1);
        List<CommittedWrite> writes = client.write(request).getWritesList();
        try (BalsaAdmin admin = admin()) {
            admin.addPartitions("shared", 4);
        }
        for (int via = 1; via <= 3; via++) {
            assertEquals(
                    writes, new TransactionCalls(brokers, via).write(request).getWritesList());
        }

        // The partition would take the second batch for a retry of the first.
        WriteTransactionRequest twice = request.toBuilder()
                .setSequence(2)
                .setWrites(1, request.getWrites(0))
                .build();
        assertEquals(ErrorReason.INVALID_REQUEST, TransactionCalls.reason(() -> client.write(twice)));
    }

    @Test
    void writesThatCannotBeSplitReportTheirOwnError() {
        WriteTransactionRequest request = WriteTransactionRequest.newBuilder()
                .setTransactionalId("unsplit")
                .setSequence(1)
                .addWrites(keyed("no topic", KEYS[0]))
                .addWrites(keyed("no topic", KEYS[1]))
                .build();
        TransactionCalls client = new TransactionCalls(brokers, 1);
        assertEquals(ErrorReason.INVALID_NAME, TransactionCalls.reason(() -> client.write(request)));
    }

    private BalsaAdmin admin() {
        return new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1)));
    }

    private static List<String> keys(List<Integer> indexes) {
        return indexes.stream().map(index -> KEYS[index]).toList();
    }

    private PartitionWriteResult produce(int via, PartitionWrite.Builder write) {
        return TransactionCalls.retry(() -> {
            PartitionWriteResult result = ProduceServiceGrpc.newBlockingStub(brokers.channel(via))
                    .produce(ProduceRequest.newBuilder().addWrites(write).build())
                    .getResults(0);
            TransactionCalls.check(result.getError());
            return result;
        });
    }

    private static PartitionWrite.Builder keyed(String topic, String... keys) {
        PartitionWrite.Builder write = PartitionWrite.newBuilder()
                .setTarget(TopicPartition.newBuilder().setTopic(topic));
        for (String key : keys) {
            ByteString bytes = ByteString.copyFromUtf8(key);
            write.getRecordsBuilder().addRecordsBuilder().setKey(bytes).setValue(bytes);
        }
        return write;
    }
}
