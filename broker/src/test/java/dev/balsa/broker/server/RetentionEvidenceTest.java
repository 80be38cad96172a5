package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.proto.fault.v1alpha1.DropMessages;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A wrong clock or outdated topic options on one broker remove no records and do not stop expiry. */
@Tag("full")
class RetentionEvidenceTest {
    private static final Duration YEAR = Duration.ofDays(365);

    @TempDir
    private Path directory;

    private LocalBrokers brokers;

    private void start(int count) throws Exception {
        brokers = new LocalBrokers(directory, count, count)
                .option("log.retention.check.interval.ms", "100")
                .option("fault.injection.enable", "true");
        for (int id = 1; id <= count; id++) {
            brokers.start(id);
        }
        BrokerCalls.awaitReady(brokers);
    }

    @AfterEach
    void stop() {
        brokers.close();
    }

    private static ConditionFactory await() {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(40))
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(BrokerCalls::isUnavailable);
    }

    private TopicServiceGrpc.TopicServiceBlockingStub topics(int via) {
        return TopicServiceGrpc.newBlockingStub(brokers.channel(via)).withDeadlineAfter(15, TimeUnit.SECONDS);
    }

    private void create(String topic, int leader, Map<String, String> configs) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(topic)
                .setPartitions(1)
                .setReplicationFactor(brokers.runningIds().size())
                .putAllConfigs(configs)
                .build();
        await().until(() -> topics(1).createTopic(request).hasTopic());
        lead(topic, leader);
    }

    private void alter(int via, String topic, String option, String value) {
        var _ = topics(via)
                .alterTopic(AlterTopicRequest.newBuilder()
                        .setName(topic)
                        .putSetConfigs(option, value)
                        .build());
    }

    private void lead(String topic, int leader) {
        await().ignoreExceptions().untilAsserted(() -> {
            var _ = PartitionServiceGrpc.newBlockingStub(brokers.channel(leader))
                    .withDeadlineAfter(5, TimeUnit.SECONDS)
                    .transferLeadership(TransferLeadershipRequest.newBuilder()
                            .setTarget(BrokerCalls.target(topic, 0))
                            .setToBroker(leader)
                            .build());
        });
    }

    private long produce(int via, String topic, String value) {
        return BrokerCalls.produceWithRetry(brokers, via, topic, 0, value).getAppendTimeMs();
    }

    private long logStartOffset(int via, String topic) {
        ListOffsetsRequest request = ListOffsetsRequest.newBuilder()
                .addPartitions(
                        ListOffsetsPartition.newBuilder().setEarliest(true).setTarget(BrokerCalls.target(topic, 0)))
                .build();
        return await().until(
                        () -> FetchServiceGrpc.newBlockingStub(brokers.channel(via))
                                .withDeadlineAfter(10, TimeUnit.SECONDS)
                                .listOffsets(request)
                                .getOffsets(0),
                        ListedOffset::hasOffset)
                .getOffset();
    }

    /** Lets a record expire on a broker, which shows that its retention checks run. */
    private void awaitRetention(int leader, String topic) {
        create(topic, leader, Map.of("retention.ms", "1000"));
        produce(leader, topic, "expires");
        await().until(() -> logStartOffset(leader, topic) > 0);
    }

    private static void assertIsPresent(long timeMs) {
        assertEquals(System.currentTimeMillis(), timeMs, 30_000);
    }

    private static boolean has(List<ClusterProblem> problems, String kind, int brokerId) {
        return problems.stream().anyMatch(one -> one.getKind().equals(kind) && one.getBrokerId() == brokerId);
    }

    @Test
    void leaderWithAWrongClockNeitherDeletesNorMisdatesRecords() throws Exception {
        start(3);
        create("kept", 2, Map.of("message.timestamp.type", "LogAppendTime"));
        produce(2, "kept", "before");
        brokers.stop(1);
        brokers.setClockError(1, YEAR);
        brokers.start(1);
        lead("kept", 1);
        assertIsPresent(produce(1, "kept", "ahead"));
        await().until(() -> has(BrokerCalls.cluster(brokers, 2).getProblemsList(), "CLOCK_SKEW", 1));
        awaitRetention(1, "short-while-ahead");

        brokers.setClockError(1, YEAR.negated());
        assertIsPresent(produce(1, "kept", "behind"));
        awaitRetention(1, "short-while-behind");

        brokers.setClockError(1, Duration.ZERO);
        await().until(() -> BrokerCalls.cluster(brokers, 2).getHealthy());
        assertEquals(List.of("before", "ahead", "behind"), BrokerCalls.fetchAll(brokers, 1, "kept", 0));
    }

    @Test
    void singleBrokerRecoversFromAClockThatWasAheadAtBoot() throws Exception {
        start(1);
        create("kept", 1, Map.of("message.timestamp.type", "LogAppendTime"));
        produce(1, "kept", "before");
        brokers.stop(1);
        brokers.setClockError(1, YEAR);
        brokers.start(1);
        produce(1, "kept", "ahead");
        await().until(() -> has(BrokerCalls.cluster(brokers, 1).getWarningsList(), "CLOCK_JUMP", -1));
        awaitRetention(1, "short-while-ahead");

        brokers.stop(1);
        brokers.setClockError(1, Duration.ZERO);
        brokers.start(1);
        assertIsPresent(produce(1, "kept", "after"));
        assertEquals(List.of("before", "ahead", "after"), BrokerCalls.fetchAll(brokers, 1, "kept", 0));

        await().untilAsserted(() -> alter(1, "kept", "retention.ms", "1000"));
        await().until(() -> logStartOffset(1, "kept") == 3);
    }

    @Test
    void leaderThatMissedAChangeOfOptionsRemovesNothing() throws Exception {
        start(3);
        int controller = BrokerCalls.cluster(brokers, 1).getControllerId();
        int leader = controller % 3 + 1;
        create("sized", leader, Map.of("segment.bytes", "1MiB", "retention.bytes", "1MiB"));
        create("keyed", leader, Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1000"));
        var faults = FaultServiceGrpc.newBlockingStub(brokers.channel(leader));
        var _ = faults.injectFault(InjectFaultRequest.newBuilder()
                .setFault(Fault.newBuilder()
                        .setDropMessages(
                                DropMessages.newBuilder().addPeers(controller).setPercent(100)))
                .setLeaseMs(120_000)
                .build());
        alter(controller, "sized", "retention.bytes", "-1");
        alter(controller, "keyed", "cleanup.policy", "delete");

        for (int i = 0; i < 8; i++) {
            produce(leader, "sized", "x".repeat(500_000));
            produceWithKey(leader, "keyed");
        }
        await().until(() -> has(BrokerCalls.cluster(brokers, leader).getWarningsList(), "RETENTION_PAUSED", leader));
        var _ = faults.healFaults(HealFaultsRequest.getDefaultInstance());
        awaitRetention(leader, "short");

        assertEquals(8, BrokerCalls.fetchAll(brokers, leader, "sized", 0).size());
        assertEquals(8, BrokerCalls.fetchAll(brokers, leader, "keyed", 0).size());
    }

    private void produceWithKey(int via, String topic) {
        ByteString text = ByteString.copyFromUtf8("same");
        var result = ProduceServiceGrpc.newBlockingStub(brokers.channel(via))
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .produce(ProduceRequest.newBuilder()
                        .addWrites(PartitionWrite.newBuilder()
                                .setTarget(BrokerCalls.target(topic, 0))
                                .setRecords(RecordList.newBuilder()
                                        .addRecords(
                                                Record.newBuilder().setKey(text).setValue(text))))
                        .build())
                .getResults(0);
        assertTrue(result.hasAppended(), result::toString);
    }
}
