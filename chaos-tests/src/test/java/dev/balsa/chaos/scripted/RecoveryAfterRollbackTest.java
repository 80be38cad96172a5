package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.ChangeReplicationFactorRequest;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A forced recovery keeps a log that is older than other surviving state. Brokers 1 to 3 are the controllers. */
class RecoveryAfterRollbackTest {
    private static final String FIRST_SEGMENT = "topics/t-0/00000000000000000000.log";

    private final ScriptedCluster cluster = new ScriptedCluster(4, 3)
            .option("rollback.check.timeout.ms", "0")
            .option("segment.bytes", "1MiB")
            .option("log.retention.check.interval.ms", "200")
            .option("offsets.topic.num.partitions", "1")
            .option("transaction.state.log.num.partitions", "1");
    private final RecoverySteps steps = new RecoverySteps(cluster);

    @BeforeEach
    void start() {
        cluster.start(1, 2, 3);
        cluster.awaitHealthy();
    }

    @Test
    void transactionalIdWorksAlthoughThePartitionKnowsLostEpochs() {
        var _ = initTransactions(1, "first");
        cluster.start(4);
        steps.awaitReady(4);
        createOn(4);
        cluster.awaitHealthy();
        cluster.kill(1);
        List.of("a", "b", "c").forEach(value -> commitTransaction(4, value));
        cluster.kill(2, 3);
        cluster.start(1);
        cluster.via(1).recover(2, 3);

        commitTransaction(4, "d");

        assertEquals(List.of("a", "b", "c", "d"), readCommitted(4, 0));
    }

    @Test
    void groupResumesWhereThePartitionWasTruncatedAlthoughItIsRefilled() {
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "kept");
        commitEnd(1, "early");
        cluster.awaitHealthy();
        // Broker 1 keeps its replica of the partition, and falls behind. Only broker 4 sees the later commit.
        cluster.start(4);
        steps.awaitReady(4);
        moveGroupsTo(4);
        cluster.awaitHealthy();
        cluster.kill(1);
        cluster.via(2).produce("t", 0, "lost");
        cluster.via(2).produce("t", 0, "lost too");
        commitEnd(2, "late");
        assertEquals(3, cluster.via(2).committed("late", "t", 0));
        cluster.kill(2, 3);
        cluster.start(1);
        cluster.via(1).recover(2, 3);

        List.of("a", "b", "c").forEach(value -> cluster.via(1).produce("t", 0, value));
        assertEquals(1, cluster.via(1).committed("late", "t", 0));
        commitEnd(1, "early");
        cluster.kill(4);
        cluster.start(4);
        assertEquals(1, cluster.via(1).committed("late", "t", 0));
        assertEquals(4, cluster.via(1).committed("early", "t", 0));
    }

    @Test
    void partitionContinuesFromAReplicaWhoseProducerStateIsAheadOfItsLog() {
        createOn(1);
        IntStream.range(0, 40).forEach(_ -> cluster.via(1).produce("t", 0, "x".repeat(100_000)));
        var _ = PartitionServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .deleteRecords(DeleteRecordsRequest.newBuilder()
                        .setTarget(partition("t", 0))
                        .setBeforeOffset(15)
                        .build());
        cluster.await("the first segment is deleted", () -> !cluster.broker(1).hasFile(FIRST_SEGMENT));
        var _ = MembershipServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .changeReplicationFactor(ChangeReplicationFactorRequest.newBuilder()
                        .setTopic("t")
                        .setReplicationFactor(3)
                        .setThrottleBytesPerSecond(100 << 10)
                        .build());
        cluster.await("a new replica has some records", () -> isCopying(2) || isCopying(3));
        cluster.kill(1);
        cluster.via(2).recover(1);

        long endOffset = cluster.via(2).endOffset("t", 0);
        assertTrue(endOffset > 0 && endOffset < 40, "The copy must be partial, but it ends at " + endOffset);
        cluster.via(2).produce("t", 0, "new");
        assertEquals(List.of("new"), readCommitted(2, endOffset));
        for (int id = 2; id <= 3; id++) {
            cluster.kill(id);
            cluster.start(id);
        }
        assertEquals(List.of("new"), readCommitted(2, endOffset));
    }

    @Test
    void partitionContinuesAfterACompactedPrefixThatIsAheadOfTheLog() throws IOException {
        cluster.via(1).createTopic("t", 1, 3, Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1"));
        cluster.awaitHealthy();
        cluster.kill(3);
        put(1, "a", "old");
        put(1, "a", "new");
        put(1, "b", "only");
        cluster.eventually(() -> assertEquals(List.of("new", "only"), readCommitted(1, 0)));
        cluster.await("the first segment is deleted", () -> !cluster.broker(1).hasFile(FIRST_SEGMENT));
        cluster.kill(1, 2);
        // This is the state of a follower that has copied the prefix, but not yet reset its log.
        copyCompactedPrefix(cluster.broker(1), cluster.broker(3));
        cluster.start(3);
        cluster.via(3).recover(1, 2);

        put(3, "c", "later");
        List<String> values = readCommitted(3, 0);
        assertTrue(values.contains("new") && values.getLast().equals("later"), values::toString);
        steps.replace(1, 2);
        cluster.awaitHealthy();
        cluster.kill(3);
        assertEquals(values, readCommitted(1, 0));
    }

    private void createOn(int brokerId) {
        cluster.via(1).createTopic("t", 1, 1);
        cluster.via(1).reassign("t", 0, List.of(brokerId));
    }

    private void moveGroupsTo(int brokerId) {
        var _ = PartitionServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .reassignPartition(ReassignPartitionRequest.newBuilder()
                        .setTarget(partition(GroupTopic.NAME, 0))
                        .addReplicas(brokerId)
                        .build());
        cluster.eventually(() -> assertEquals(
                List.of(brokerId),
                cluster.via(1)
                        .topic(GroupTopic.NAME)
                        .getTopic()
                        .getPartitions(0)
                        .getReplicasList()));
    }

    private void commitEnd(int via, String group) {
        cluster.eventually(
                () -> OffsetServiceGrpc.newBlockingStub(cluster.via(via).channel())
                        .resetOffsets(ResetOffsetsRequest.newBuilder()
                                .setGroup(group)
                                .addTopics("t")
                                .setLatest(true)
                                .build()));
    }

    private InitTransactionsResponse initTransactions(int via, String instance) {
        return cluster.retry(
                () -> TransactionServiceGrpc.newBlockingStub(cluster.via(via).channel())
                        .initTransactions(InitTransactionsRequest.newBuilder()
                                .setTransactionalId("id")
                                .setTransactionTimeoutMs(60_000)
                                .setInstanceId(instance)
                                .build()));
    }

    /** Commits one record as a new instance of the producer, which increments its epoch. */
    private void commitTransaction(int via, String value) {
        InitTransactionsResponse producer = initTransactions(via, value);
        produce(
                via,
                ProduceRequest.newBuilder()
                        .setTransactionalId("id")
                        .addWrites(write(Record.newBuilder().setValue(ByteString.copyFromUtf8(value)))
                                .setProducer(ProducerSequence.newBuilder()
                                        .setProducerId(producer.getProducerId())
                                        .setProducerEpoch(producer.getProducerEpoch()))));
        cluster.eventually(() -> TransactionServiceGrpc.newBlockingStub(
                        cluster.via(via).channel())
                .endTransaction(EndTransactionRequest.newBuilder()
                        .setTransaction(TransactionalProducer.newBuilder()
                                .setTransactionalId("id")
                                .setProducerId(producer.getProducerId())
                                .setProducerEpoch(producer.getProducerEpoch()))
                        .setOutcome(TransactionOutcome.TRANSACTION_OUTCOME_COMMIT)
                        .build()));
    }

    private void put(int via, String key, String value) {
        produce(
                via,
                ProduceRequest.newBuilder()
                        .addWrites(write(Record.newBuilder()
                                .setHasKey(true)
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value)))));
    }

    private static PartitionWrite.Builder write(Record.Builder record) {
        return PartitionWrite.newBuilder()
                .setTarget(partition("t", 0))
                .setRecords(RecordList.newBuilder().addRecords(record));
    }

    /** Waits for a leader first, so that no retry writes the record twice. */
    private void produce(int via, ProduceRequest.Builder request) {
        var _ = cluster.via(via).endOffset("t", 0);
        cluster.eventually(() -> {
            PartitionWriteResult result = ProduceServiceGrpc.newBlockingStub(
                            cluster.via(via).channel())
                    .produce(request.setAcks(AckLevel.ACK_LEVEL_QUORUM).build())
                    .getResults(0);
            assertTrue(result.hasAppended(), result::toString);
        });
    }

    /** Waits until the partition has no open transaction, and returns its committed values. */
    private List<String> readCommitted(int via, long fromOffset) {
        List<String> values = new ArrayList<>();
        FetchPartition.Builder position =
                FetchPartition.newBuilder().setTarget(partition("t", 0)).setOffset(fromOffset);
        cluster.eventually(() -> {
            FetchedPartition fetched = FetchServiceGrpc.newBlockingStub(
                            cluster.via(via).channel())
                    .fetch(FetchRequest.newBuilder()
                            .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED)
                            .setConsistency(FetchConsistency.FETCH_CONSISTENCY_LINEARIZABLE)
                            .addPartitions(position)
                            .build())
                    .getPartitions(0);
            assertTrue(fetched.hasData(), fetched::toString);
            fetched.getData()
                    .getRecords()
                    .getRecordsList()
                    .forEach(record -> values.add(record.getValue().toStringUtf8()));
            position.setOffset(fetched.getData().getNextOffset());
            assertEquals(fetched.getData().getHighWatermark(), position.getOffset());
        });
        return values;
    }

    private boolean isCopying(int id) {
        ScriptedBroker broker = cluster.broker(id);
        return broker.segments("t-0").stream().anyMatch(name -> {
            try {
                return broker.disk().content(broker.path("topics/t-0/" + name)).length > 50_000;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static void copyCompactedPrefix(ScriptedBroker from, ScriptedBroker to) throws IOException {
        List<String> files = from.disk().list(from.path("topics/t-0")).stream()
                .filter(name -> name.endsWith("compacted"))
                .map(name -> "topics/t-0/" + name)
                .toList();
        assertFalse(files.isEmpty());
        for (String file : files) {
            RecoverySteps.write(to, file, from.disk().content(from.path(file)));
        }
    }
}
