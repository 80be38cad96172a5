package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.AclOperationType;
import dev.balsa.proto.v1.AclPermissionType;
import dev.balsa.proto.v1.AclResourceType;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.BrokerLimit;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CreateAclsRequest;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteAclsRequest;
import dev.balsa.proto.v1.DeleteGroupRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.LeaveGroupRequest;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionReplication;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Exhausts the limits of a real broker, and checks the warning, the error, established clients and the remedy. */
@Tag("full")
class LimitsTest {
    private static final TopicPartition PARTITION = BrokerCalls.target("t", 0);

    @TempDir
    private Path directory;

    private final ScriptedDisk disk = new ScriptedDisk();
    private LocalBrokers brokers;
    private TransactionCalls calls;

    @BeforeEach
    void configure() throws IOException {
        // Without a cache, every idle producer, id and group is read from RocksDB.
        brokers = new LocalBrokers(directory, 3, 1)
                .option("state.cache.bytes", "1")
                .option("offsets.topic.num.partitions", "1")
                .option("transaction.state.log.num.partitions", "1")
                .option("log.retention.check.interval.ms", "100");
        calls = new TransactionCalls(brokers, 1);
    }

    private void start() throws Exception {
        brokers.start(1, disk);
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, "t", 1, 1);
    }

    private void restart() throws Exception {
        brokers.stop(1);
        brokers.start(1, disk);
        BrokerCalls.awaitReady(brokers);
    }

    @AfterEach
    void stop() {
        brokers.close();
        assertEquals(List.of(), brokers.fatal());
    }

    private BrokerLimit limit(Limit limit) {
        return BrokerCalls.cluster(brokers, 1).getBrokers(0).getLimitsList().stream()
                .filter(each -> each.getName().equals(limit.id()))
                .findAny()
                .orElseThrow();
    }

    private boolean reports(String kind, Limit limit) {
        GetClusterResponse cluster = BrokerCalls.cluster(brokers, 1);
        return Stream.concat(cluster.getProblemsList().stream(), cluster.getWarningsList().stream())
                .anyMatch(problem ->
                        problem.getKind().equals(kind) && problem.getMessage().contains(limit.remedy()));
    }

    /** Adds users until the limit is reached, and returns their number. */
    private int exhaust(Limit limit, ErrorReason reason, IntConsumer addUser) {
        int users = 0;
        while (limit(limit).getLevel().equals("OK")) {
            addUser.accept(users++);
        }
        assertTrue(reports("LIMIT_NEAR", limit));
        while (limit(limit).getLevel().equals("WARNING")) {
            addUser.accept(users++);
        }
        assertTrue(reports("LIMIT_REACHED", limit));
        assertEquals(0, limit(limit).getRejections());
        assertEquals(reason, TransactionCalls.reason(() -> addUser.accept(-1)));
        assertEquals(1, limit(limit).getRejections());
        return users;
    }

    private void commit(String group, long offset) {
        TransactionCalls.retry(() -> OffsetServiceGrpc.newBlockingStub(brokers.channel(1))
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroup(group)
                        .addOffsets(
                                OffsetCommit.newBuilder().setTarget(PARTITION).setOffset(offset))
                        .build()));
    }

    @Test
    void transactionalIds() throws Exception {
        brokers.option("state.max.bytes", "8KiB");
        start();
        TransactionalProducer fenced = calls.init("established", 0);
        int ids = exhaust(Limit.TRANSACTIONAL_IDS, ErrorReason.LIMIT_EXCEEDED, id -> calls.init("id-" + id, 0));
        restart();
        assertEquals(
                ids + 1,
                TransactionCalls.retry(
                                () -> calls.service().listTransactions(ListTransactionsRequest.getDefaultInstance()))
                        .getTransactionsCount());
        TransactionalProducer established = calls.init("established", 0);
        assertEquals(ErrorReason.PRODUCER_FENCED, TransactionCalls.reason(() -> calls.end(fenced, true)));
        calls.produce(established, "value", PARTITION);
        calls.end(established, true);

        brokers.option("transactional.id.expiration.ms", "1000").option("producer.id.expiration.ms", "1000");
        restart();
        TransactionCalls.eventually(() -> limit(Limit.TRANSACTIONAL_IDS).getUsed()
                        + limit(Limit.PRODUCERS).getUsed()
                == 0);
        calls.init("new", 0);
    }

    @Test
    void storedGroups() throws Exception {
        brokers.option("state.max.bytes", "24KiB");
        start();
        int groups = exhaust(
                Limit.STORED_GROUPS,
                ErrorReason.GROUP_FULL,
                id -> commit("g".repeat(Math.floorMod(id, 3) + 1) + id, 7));
        restart();
        assertEquals(7, calls.stableOffset("g0", PARTITION));
        commit("g0", 8);
        var service = GroupServiceGrpc.newBlockingStub(brokers.channel(1));
        List<String> listed = new ArrayList<>();
        String token = "";
        do {
            ListGroupsResponse page = service.listGroups(ListGroupsRequest.newBuilder()
                    .setPageSize(2)
                    .setPageToken(token)
                    .build());
            page.getGroupsList().forEach(group -> listed.add(group.getGroup()));
            token = page.getNextPageToken();
        } while (!token.isEmpty());
        assertEquals(groups, listed.size());
        assertEquals(listed.stream().sorted().toList(), listed);

        var _ = service.deleteGroup(
                DeleteGroupRequest.newBuilder().setGroup("gg1").build());
        commit("new", 1);
        assertEquals(-1, calls.stableOffset("gg1", PARTITION));
    }

    @Test
    void producers() throws Exception {
        brokers.option("state.max.bytes", "8KiB");
        start();
        long established = newProducer();
        produce("", established, 0, 0);
        exhaust(Limit.PRODUCERS, ErrorReason.LIMIT_EXCEEDED, _ -> produce("", newProducer(), 0, 0));

        restart();
        assertTrue(TransactionCalls.retry(() -> produce("", established, 0, 0)).getDuplicate());
        assertFalse(produce("", established, 0, 1).getDuplicate());

        brokers.option("state.max.bytes", "16KiB");
        restart();
        TransactionCalls.retry(() -> produce("", newProducer(), 0, 0));
    }

    private long newProducer() {
        return TransactionCalls.retry(() -> ProduceServiceGrpc.newBlockingStub(brokers.channel(1))
                        .initProducer(InitProducerRequest.getDefaultInstance()))
                .getProducerId();
    }

    /** Writes a record. Retries transient errors, except for those of a limit. */
    private Appended produce(String transactionalId, long producerId, int epoch, int sequence) {
        ProduceRequest request = ProduceRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .addWrites(TransactionCalls.write(PARTITION, "value")
                        .setProducer(ProducerSequence.newBuilder()
                                .setProducerId(producerId)
                                .setProducerEpoch(epoch)
                                .setBaseSequence(sequence)))
                .build();
        PartitionWriteResult result = TransactionCalls.retry(() -> {
            PartitionWriteResult attempt = ProduceServiceGrpc.newBlockingStub(brokers.channel(1))
                    .produce(request)
                    .getResults(0);
            if (!attempt.getError().getMessage().contains("balsa cluster limits")) {
                TransactionCalls.check(attempt.getError());
            }
            return attempt;
        });
        TransactionCalls.check(result.getError());
        return result.getAppended();
    }

    private TransactionalProducer begin(TransactionalProducer producer) {
        produce(producer.getTransactionalId(), producer.getProducerId(), producer.getProducerEpoch(), 0);
        return producer;
    }

    @Test
    void transactionMemory() throws Exception {
        brokers.option("state.cache.bytes", "1MiB").limitHeap(HeapUse.TRANSACTIONS, 16 << 10);
        start();
        TransactionalProducer established = begin(calls.init("established", 0));
        List<TransactionalProducer> open = new ArrayList<>();
        exhaust(Limit.TRANSACTION_MEMORY, ErrorReason.THROTTLED, id -> open.add(begin(calls.init("id-" + id, 0))));

        calls.end(established, true);
        open.forEach(transaction -> calls.end(transaction, false));
        TransactionCalls.eventually(() -> limit(Limit.TRANSACTION_MEMORY).getUsed() == 0);
        calls.end(begin(calls.init("new", 0)), true);
        assertEquals(List.of("value", "value"), calls.readCommitted(PARTITION));
    }

    @Test
    void abortedTransactions() throws Exception {
        brokers.option("state.cache.bytes", "1MiB").limitHeap(HeapUse.ABORTED_TRANSACTIONS, 8 << 10);
        start();
        var aborting = new AtomicReference<>(calls.init("aborting", 0));
        exhaust(Limit.ABORTED_TRANSACTIONS, ErrorReason.THROTTLED, _ -> {
            aborting.set(calls.end(begin(aborting.get()), false));
            assertEquals(List.of(), calls.readCommitted(PARTITION));
        });

        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "outside a transaction");
        expireRecords();
        TransactionCalls.eventually(
                () -> limit(Limit.ABORTED_TRANSACTIONS).getLevel().equals("OK"));
        calls.end(begin(calls.init("aborting", 0)), true);
    }

    @Test
    void groupMemory() throws Exception {
        brokers.limitHeap(HeapUse.GROUPS, 32 << 10);
        start();
        commit("established", 1);
        var service = GroupServiceGrpc.newBlockingStub(brokers.channel(1));
        IntConsumer join = id -> TransactionCalls.retry(() -> service.groupHeartbeat(GroupHeartbeatRequest.newBuilder()
                .setGroup("g" + id)
                .setMemberId("member")
                .setSubscription(GroupSubscription.newBuilder().addTopics("t"))
                .build()));
        // The use is measured periodically, so the limit shows only with the first rejection.
        int groups = 0;
        while (limit(Limit.GROUP_MEMORY).getLevel().equals("OK")) {
            join.accept(groups++);
        }
        assertTrue(reports("LIMIT_NEAR", Limit.GROUP_MEMORY));
        assertEquals(
                ErrorReason.GROUP_FULL,
                TransactionCalls.reason(() -> IntStream.range(1_000, 1_010).forEach(join)));
        assertTrue(reports("LIMIT_REACHED", Limit.GROUP_MEMORY));
        assertEquals(1, limit(Limit.GROUP_MEMORY).getRejections());

        commit("established", 2);
        for (int id = 0; id < groups; id++) {
            var _ = service.leaveGroup(LeaveGroupRequest.newBuilder()
                    .setGroup("g" + id)
                    .setMemberId("member")
                    .build());
        }
        TransactionCalls.eventually(() -> limit(Limit.GROUP_MEMORY).getLevel().equals("OK"));
        join.accept(-1);
    }

    @Test
    void replicas() throws Exception {
        brokers.limitHeap(HeapUse.REPLICAS, 64 << 10);
        start();
        exhaustWithATopic(Limit.REPLICAS, 0);
    }

    @Test
    void partitions() throws Exception {
        brokers.limitHeap(HeapUse.METADATA, 64 << 10);
        start();
        // The topics themselves take a part of the same memory.
        exhaustWithATopic(Limit.PARTITIONS, 8);
    }

    private void exhaustWithATopic(Limit limit, int unused) {
        var topics = TopicServiceGrpc.newBlockingStub(brokers.channel(1));
        int room = (int) limit(limit).getMax() - 1 - unused;
        BrokerCalls.create(brokers, 1, "wide", room, 1);
        TransactionCalls.eventually(() -> reports("LIMIT_NEAR", limit));
        assertEquals(ErrorReason.INVALID_PARTITIONS, TransactionCalls.reason(() -> {
            var _ = topics.createTopic(CreateTopicRequest.newBuilder()
                    .setName("more")
                    .setPartitions(unused + 1)
                    .build());
        }));
        assertEquals(1, limit(limit).getRejections());

        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "established");
        var _ = topics.deleteTopic(
                DeleteTopicRequest.newBuilder().setName("wide").build());
        TransactionCalls.eventually(() -> !reports("LIMIT_NEAR", limit));
        BrokerCalls.create(brokers, 1, "more", 1, 1);
    }

    @Test
    void deletedPartitionsDoNotFillTheLeadershipTable() throws Exception {
        start();
        Broker broker = brokers.broker(1);
        RaftGroupId group = broker.image().partitions().keySet().iterator().next();
        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "value");
        var _ = TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("t").build());
        TransactionCalls.eventually(() -> limit(Limit.REPLICAS).getUsed() == 0);
        // The announcement of a peer that has not seen the deletion yet.
        broker.leaderships().observe(group, 9, 2);

        BrokerCalls.create(brokers, 1, "next", 1, 1);
        assertNull(broker.leaderships().leadership(group));
        assertNotNull(broker.leaderships().leadership(RaftGroupId.METADATA));
    }

    @Test
    void acls() throws Exception {
        start();
        var security = SecurityServiceGrpc.newBlockingStub(brokers.channel(1));
        IntConsumer addThousand = user -> {
            CreateAclsRequest.Builder request = CreateAclsRequest.newBuilder();
            IntStream.range(0, 1_000)
                    .forEach(topic -> request.addAclsBuilder()
                            .setPrincipal("User:" + user)
                            .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                            .setResourceName("t" + topic)
                            .setOperation(AclOperationType.ACL_OPERATION_TYPE_READ)
                            .setPermission(AclPermissionType.ACL_PERMISSION_TYPE_ALLOW));
            TransactionCalls.retry(() -> security.createAcls(request.build()));
        };
        IntStream.range(0, 40).forEach(addThousand);
        TransactionCalls.eventually(() -> reports("LIMIT_NEAR", Limit.ACLS));
        IntStream.range(40, 50).forEach(addThousand);
        assertEquals(ErrorReason.INVALID_REQUEST, TransactionCalls.reason(() -> addThousand.accept(50)));
        assertEquals(1, limit(Limit.ACLS).getRejections());

        addThousand.accept(1);
        var _ = security.deleteAcls(DeleteAclsRequest.newBuilder()
                .addFilters(AclEntry.newBuilder().setPrincipal("User:0"))
                .build());
        addThousand.accept(50);
    }

    private void expireRecords() {
        var _ = TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName("t")
                        .putSetConfigs("retention.ms", "1")
                        .build());
        TransactionCalls.eventually(
                () -> replication("t").getLogStartOffset() == replication("t").getHighWatermark());
    }

    @Test
    void fullDiskCanBeFreedEvenAfterARestart() throws Exception {
        start();
        BrokerCalls.create(brokers, 1, "other", 1, 1);
        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "old");
        TransactionalProducer open = calls.init("id", 0);
        calls.produce(open, "aborted", PARTITION);
        disk.reportFree(20 << 20);
        restart();
        TransactionCalls.eventually(() -> reports("DISK_FULL", Limit.DISK));
        assertTrue(
                BrokerCalls.cluster(brokers, 1).getProblemsList().stream()
                        .anyMatch(problem -> problem.getMessage().contains("three times the largest batch")),
                "the free space that health asks for includes the headroom for large batches");
        TransactionCalls.eventually(() -> BrokerCalls.produce(brokers, 1, "t", 0, "x")
                .getError()
                .getReason()
                .equals("DISK_FULL"));
        commit("first-group", 1);
        calls.end(open, false);
        assertEquals(List.of("old"), calls.readCommitted(PARTITION));

        expireRecords();
        disk.full(true);
        var _ = TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("t").build());
        TransactionCalls.eventually(
                () -> !Files.exists(brokers.directories(1).getFirst().resolve("topics/t-0")));

        disk.full(false);
        disk.reportFree(Long.MAX_VALUE);
        BrokerCalls.produceWithRetry(brokers, 1, "other", 0, "resumed");
    }

    private PartitionReplication replication(String topic) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(1))
                .describeReplication(
                        DescribeReplicationRequest.newBuilder().setTopic(topic).build())
                .getPartitions(0);
    }

    @Test
    void retentionBytesHoldsBelowTheSegmentSize() throws Exception {
        start();
        var _ = TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("small")
                        .setPartitions(1)
                        .putConfigs("retention.bytes", "1MiB")
                        .build());
        for (int i = 0; i < 12; i++) {
            BrokerCalls.produceWithRetry(brokers, 1, "small", 0, "x".repeat(500_000));
        }
        TransactionCalls.eventually(() -> replication("small").getLogStartOffset() >= 6);
    }

    @Test
    void connections() throws Exception {
        brokers.option("max.connections", "20");
        start();
        List<Socket> leaked = new ArrayList<>();
        try {
            while (leaked.size() < 25 + ConnectionBudget.ENTRANCE) {
                leaked.add(new Socket(InetAddress.getLoopbackAddress(), brokers.clientPort(1)));
            }
            TransactionCalls.eventually(() -> limit(Limit.CONNECTIONS).getRejections()
                            + limit(Limit.CONNECTIONS).getEvictions()
                    == 6);
            assertEquals("127.0.0.1 (not logged in)", limit(Limit.CONNECTIONS).getHolder());
            assertTrue(reports("LIMIT_NEAR", Limit.CONNECTIONS));
            BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "established");
        } finally {
            for (Socket socket : leaked) {
                socket.close();
            }
        }
        TransactionCalls.eventually(() -> limit(Limit.CONNECTIONS).getUsed() == 1);
    }

    @Test
    void connectionsLeaveFileDescriptorsToStorage() throws Exception {
        BrokerSettings settings = BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                .overrides(Map.of("log.dir", "data"))
                .read());
        assertEquals(4_000, settings.maxConnections(65_536, 3));
        assertEquals(1_184, settings.maxConnections(4_096, 3));
    }
}
