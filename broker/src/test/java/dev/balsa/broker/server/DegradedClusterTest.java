package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics and consumer groups in a cluster that lacks some of its brokers. */
@Tag("full")
class DegradedClusterTest {
    @TempDir
    Path directory;

    @Test
    void topicAndFirstGroupAreCreatedWithOneOfThreeBrokersDown() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 3)) {
            for (int id = 1; id <= 3; id++) {
                brokers.start(id);
            }
            BrokerCalls.awaitReady(brokers);
            eventually(() -> BrokerCalls.metadata(brokers, 1).getBrokersList().stream()
                    .anyMatch(broker -> broker.getId() == 3 && broker.getAlive()));
            brokers.kill(3);
            eventually(() -> !BrokerCalls.metadata(brokers, 1).getBrokers(2).getAlive());

            BrokerCalls.create(brokers, 1, "t", 1, 3);
            BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "degraded");
            commitOffset(brokers);

            brokers.start(3);
            eventually(() -> BrokerCalls.cluster(brokers, 1).getHealthy());
            brokers.kill(1);
            assertOffsetSurvives(brokers);
            BrokerCalls.produceWithRetry(brokers, 3, "t", 0, "last");
            assertEquals("degraded", BrokerCalls.fetchAll(brokers, 3, "t", 0).getFirst());
        }
    }

    @Test
    void groupTopicGrowsWithTheCluster() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 3, 1)) {
            brokers.start(1);
            BrokerCalls.create(brokers, 1, "t", 1, 0);
            commitOffset(brokers);

            brokers.start(2);
            brokers.start(3);
            BrokerCalls.awaitReady(brokers);
            GetTopicRequest groups =
                    GetTopicRequest.newBuilder().setName(GroupTopic.NAME).build();
            eventually(() -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                            .getTopic(groups)
                            .getReplicationFactor()
                    == 3);
            eventually(() -> BrokerCalls.cluster(brokers, 1).getHealthy());
            brokers.kill(1);
            assertOffsetSurvives(brokers);
        }
    }

    private static void commitOffset(LocalBrokers brokers) {
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup("g")
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(BrokerCalls.target("t", 0))
                        .setOffset(7))
                .build();
        eventually(
                () -> !offsets(brokers, 1).commitOffsets(request).getOffsets(0).hasError());
    }

    private static void assertOffsetSurvives(LocalBrokers brokers) {
        FetchOffsetsRequest request =
                FetchOffsetsRequest.newBuilder().setGroup("g").build();
        eventually(() -> offsets(brokers, 3).fetchOffsets(request).getOffsets(0).getOffset() == 7);
    }

    private static OffsetServiceGrpc.OffsetServiceBlockingStub offsets(LocalBrokers brokers, int via) {
        return OffsetServiceGrpc.newBlockingStub(brokers.channel(via)).withDeadlineAfter(10, TimeUnit.SECONDS);
    }

    private static void eventually(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(40))
                .ignoreException(StatusRuntimeException.class)
                .until(condition);
    }
}
