package dev.balsa.broker.server;

import static dev.balsa.broker.server.BrokerCalls.target;
import static dev.balsa.broker.server.TransactionCalls.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.MoveOptions;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.OffsetTarget;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TransactionalProducer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A forced recovery keeps a log that is older than other surviving state. Brokers 1 to 3 are the controllers. */
@Tag("full")
class RecoveryAfterRollbackTest extends RecoveryFixture {
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final TopicPartition GROUPS = new TopicPartition("__groups", 0);

    @TempDir
    private Path directory;

    @BeforeEach
    void startCluster() throws Exception {
        LocalBrokers cluster = new LocalBrokers(directory, 4, 3)
                .option("log.retention.check.interval.ms", "200")
                .option("offsets.topic.num.partitions", "1")
                .option("transaction.state.log.num.partitions", "1");
        connect(cluster, 1, 2, 3, 4);
        start(1, 2, 3);
        BrokerCalls.awaitReady(brokers);
    }

    @Test
    void transactionalIdWorksAlthoughThePartitionKnowsLostEpochs() throws Exception {
        new TransactionCalls(brokers, 1).init("id", 60_000);
        brokers.start(4);
        BrokerCalls.awaitReady(brokers);
        createOn(4);
        awaitHealthy();
        brokers.kill(1);
        TransactionCalls client = new TransactionCalls(brokers, 4);
        for (String value : List.of("a", "b", "c")) {
            commit(client, value);
        }
        kill(2, 3);
        brokers.start(1);
        recover(2, 3);

        commit(client, "d");
        assertEquals(List.of("a", "b", "c", "d"), client.readCommitted(target("t", 0)));
    }

    @Test
    void groupResumesWhereThePartitionWasCutAlthoughItIsRefilled() throws Exception {
        admin.createTopic(new NewTopic("t", 1, 3));
        put(1, "key", "kept");
        commitEnd("early");
        awaitHealthy();
        // Broker 1 keeps its replica of the partition, and falls behind. Only broker 4 sees the later commit.
        start(4);
        BrokerCalls.awaitReady(brokers);
        admin.reassignPartition(GROUPS, List.of(4));
        eventually(() -> admin.describeTopic(GROUPS.topic())
                .partitions()
                .getFirst()
                .replicas()
                .equals(List.of(4)));
        awaitHealthy();
        kill(1);
        put(2, "key", "lost");
        put(2, "key", "lost too");
        commitEnd("late");
        assertEquals(Map.of(PARTITION, 3L), admin.groups().committed("late"));
        kill(2, 3);
        start(1);
        recover(2, 3);

        for (String value : List.of("a", "b", "c")) {
            put(1, "key", value);
        }
        assertEquals(Map.of(PARTITION, 1L), admin.groups().committed("late"));
        commitEnd("early");
        brokers.stop(4);
        start(4);
        assertEquals(Map.of(PARTITION, 1L), admin.groups().committed("late"));
        assertEquals(Map.of(PARTITION, 4L), admin.groups().committed("early"));
    }

    @Test
    void partitionContinuesFromAReplicaWhoseProducerStateIsAheadOfItsLog() throws Exception {
        createOn(1);
        for (int i = 0; i < 80; i++) {
            BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "x".repeat(100_000));
        }
        admin.deleteRecords(PARTITION, 15);
        eventually(() -> !Files.exists(partitionDirectory(1).resolve("00000000000000000000.log")));
        admin.membership().changeReplicationFactor("t", 3, MoveOptions.throttled(100 << 10));
        eventually(() -> isCopying(2) || isCopying(3));
        brokers.kill(1);
        recover(1);

        long endOffset = admin.listOffset(PARTITION, new OffsetSpec.Latest());
        assertTrue(endOffset < 80, "the copy was complete");
        TransactionCalls client = new TransactionCalls(brokers, 2);
        BrokerCalls.produceWithRetry(brokers, 2, "t", 0, "new");
        assertEquals(List.of("new"), client.readCommitted(target("t", 0), endOffset));
        for (int id = 2; id <= 3; id++) {
            brokers.kill(id);
            brokers.start(id);
        }
        assertEquals(List.of("new"), client.readCommitted(target("t", 0), endOffset));
    }

    @Test
    void partitionContinuesAfterACompactedPrefixThatIsAheadOfTheLog() throws Exception {
        admin.createTopic(new NewTopic("t", 1, 3, Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1")));
        awaitHealthy();
        brokers.kill(3);
        put(1, "a", "old");
        put(1, "a", "new");
        put(1, "b", "only");
        TransactionCalls viaFirst = new TransactionCalls(brokers, 1);
        eventually(() -> viaFirst.readCommitted(target("t", 0)).equals(List.of("new", "only")));
        eventually(() -> !Files.exists(partitionDirectory(1).resolve("00000000000000000000.log")));
        brokers.stop(1);
        brokers.stop(2);
        // The state of a follower that has copied the prefix, but not yet reset its log.
        Files.createDirectories(partitionDirectory(3));
        for (Path file : files(1, "compacted")) {
            Files.copy(file, partitionDirectory(3).resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
        brokers.start(3);
        recover(1, 2);

        put(3, "c", "later");
        List<String> values = new TransactionCalls(brokers, 3).readCommitted(target("t", 0));
        assertTrue(values.contains("new") && values.getLast().equals("later"), values::toString);
        replace(1, 2);
        awaitHealthy();
        brokers.kill(3);
        assertEquals(values, viaFirst.readCommitted(target("t", 0)));
    }

    private void createOn(int brokerId) {
        admin.createTopic(new NewTopic("t", 1, 1));
        admin.reassignPartition(PARTITION, List.of(brokerId));
        eventually(() ->
                admin.describeTopic("t").partitions().getFirst().replicas().equals(List.of(brokerId)));
    }

    private void commitEnd(String group) {
        admin.groups().resetOffsets(group, List.of("t"), List.of(), new OffsetTarget.Latest(), false);
    }

    private static void commit(TransactionCalls client, String value) {
        TransactionalProducer transaction = client.init("id", 60_000);
        client.produce(transaction, value, target("t", 0));
        client.end(transaction, true);
    }

    private void put(int via, String key, String value) {
        ProduceRequest request = ProduceRequest.newBuilder()
                .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(target("t", 0))
                        .setRecords(RecordList.newBuilder()
                                .addRecords(Record.newBuilder()
                                        .setHasKey(true)
                                        .setKey(ByteString.copyFromUtf8(key))
                                        .setValue(ByteString.copyFromUtf8(value)))))
                .build();
        eventually(() -> ProduceServiceGrpc.newBlockingStub(brokers.channel(via))
                .produce(request)
                .getResults(0)
                .hasAppended());
    }

    private boolean isCopying(int id) throws IOException {
        return Files.exists(partitionDirectory(id))
                && files(id, ".log").stream().anyMatch(file -> file.toFile().length() > 50_000);
    }

    private List<Path> files(int id, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(partitionDirectory(id))) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    private Path partitionDirectory(int id) {
        return brokers.directory(id).resolve("topics/t-0");
    }
}
