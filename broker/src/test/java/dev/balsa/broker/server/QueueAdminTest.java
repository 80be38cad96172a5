package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.CreateQueueRequest;
import dev.balsa.proto.v1.DeleteQueueRequest;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.ListQueuesRequest;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.ReceiveResponse;
import dev.balsa.proto.v1.ResetQueueRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Broker 1 is the only controller, and each broker has the only replica of one partition of each topic. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueueAdminTest {
    private LocalBrokers brokers;
    private BalsaAdmin admin;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        brokers = new LocalBrokers(directory, 2, 1).option("group.share.record.lock.duration.ms", "77000");
        brokers.start(1);
        brokers.start(2);
        BrokerCalls.awaitReady(brokers);
        admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(2)));
    }

    @AfterAll
    void stop() {
        admin.close();
        brokers.close();
    }

    @Test
    void aQueueStartsWhereItWasCreatedAndNewPartitionsAtZero() {
        createTopic("start");
        assertTrue(create("start", QueueStart.QUEUE_START_UNSPECIFIED));
        admin.addPartitions("start", 3);
        eventually(() -> assertNotNull(brokers.broker(2).image().partition("start", 2)));
        produce("start", 3);
        assertFalse(create("start", QueueStart.QUEUE_START_EARLIEST));
        eventually(() -> assertEquals(List.of(1L, 1L, 0L), startOffsets("start")));
        Queue listed =
                via(1)
                        .listQueues(ListQueuesRequest.newBuilder()
                                .setIncludeCounts(true)
                                .build())
                        .getQueuesList()
                        .stream()
                        .filter(queue -> queue.getGroup().equals("start"))
                        .findFirst()
                        .orElseThrow();
        assertEquals(3, listed.getCounts().getBacklog());
    }

    @Test
    void resetsEachPartitionOnItsOwnAndDeletesEverywhere() {
        createTopic("reset");
        admin.configs()
                .alter(
                        ConfigAdmin.Scope.GROUP,
                        "reset",
                        Map.of("share.auto.offset.reset", "by_duration:PT1H"),
                        List.of());
        create("reset", QueueStart.QUEUE_START_UNSPECIFIED);
        var reset = ResetQueueRequest.newBuilder().setGroup("reset").setTopic("reset");
        assertEquals(
                1,
                via(2).resetQueue(reset.clone()
                                .setOffset(99)
                                .setValidateOnly(true)
                                .build())
                        .getPartitions(1)
                        .getNewStartOffset());
        assertEquals(List.of(0L, 0L), startOffsets("reset"));
        via(2).resetQueue(reset.setLatest(true).build());
        assertEquals(List.of(1L, 1L), startOffsets("reset"));
        via(1).resetQueue(reset.setTimestampMs(0).addPartitions(1).build());
        assertEquals(77_000, receive("reset").getLockMs());
        assertEquals(
                List.of("", "GROUP_NOT_EMPTY", "UNKNOWN_PARTITION"),
                via(1)
                        .resetQueue(reset.setEarliest(true)
                                .addPartitions(0)
                                .addPartitions(2)
                                .build())
                        .getPartitionsList()
                        .stream()
                        .map(result -> result.getError().getReason())
                        .toList());

        via(1).deleteQueue(DeleteQueueRequest.newBuilder().setGroup("reset").build());
        assertEquals(
                Status.Code.NOT_FOUND,
                assertThrows(StatusRuntimeException.class, () -> describe("reset"))
                        .getStatus()
                        .getCode());
    }

    @Test
    void aMissingDeadLetterTopicWarnsAndBlocksDeletionUntilTheOptionIsReset() {
        String option = "errors.deadletterqueue.topic.name";
        createTopic("stall");
        createTopic("failed");
        admin.configs().alter(ConfigAdmin.Scope.GROUP, "stall", Map.of(option, "failed"), List.of());
        admin.deleteTopic("failed");
        create("stall", QueueStart.QUEUE_START_EARLIEST);
        via(2).acknowledge(AcknowledgeRequest.newBuilder()
                .setGroup("stall")
                .addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(receive("stall").getDeliveries(0).getReceipt())
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT))
                .build());
        eventually(() -> assertTrue(isStalled(1) && isStalled(2)));
        var deletion = DeleteQueueRequest.newBuilder().setGroup("stall").build();
        var refusal = assertThrows(StatusRuntimeException.class, () -> via(1).deleteQueue(deletion));
        assertTrue(refusal.toString().contains("1 unwritten dead letters"), refusal::toString);
        admin.configs().alter(ConfigAdmin.Scope.GROUP, "stall", Map.of(), List.of(option));
        eventually(() -> assertEquals(1, describe("stall").getCounts().getDropped()));
        assertFalse(isStalled(1));
        via(1).deleteQueue(deletion);
    }

    @Test
    void anExistingQueueNeedsNoControllerAndSurvivesItsRestart() throws Exception {
        createTopic("outage");
        create("outage", QueueStart.QUEUE_START_EARLIEST);
        brokers.kill(1);
        try {
            Queue queue = describe("outage");
            assertEquals(1, queue.getUnavailablePartitions());
            assertEquals(1, queue.getCounts().getBacklog());
            assertEquals(
                    Status.Code.UNAVAILABLE,
                    assertThrows(StatusRuntimeException.class, () -> describe("unknown"))
                            .getStatus()
                            .getCode());
        } finally {
            brokers.start(1);
            BrokerCalls.awaitReady(brokers);
        }
        eventually(() -> assertEquals(2, describe("outage").getCounts().getBacklog()));
        eventually(() -> assertTrue(admin.describeCluster().isHealthy()));
    }

    private boolean isStalled(int broker) {
        return BrokerCalls.cluster(brokers, broker).getWarningsList().stream()
                .anyMatch(warning -> warning.getKind().equals("QUEUE_STALLED"));
    }

    private void createTopic(String name) {
        BrokerCalls.create(brokers, 1, name, 2, 1);
        produce(name, 2);
    }

    private void produce(String topic, int partitions) {
        for (int partition = 0; partition < partitions; partition++) {
            BrokerCalls.produceWithRetry(brokers, 2, topic, partition, "v");
        }
    }

    private boolean create(String name, QueueStart start) {
        return via(2).createQueue(CreateQueueRequest.newBuilder()
                        .setGroup(name)
                        .setTopic(name)
                        .setStart(start)
                        .build())
                .getCreated();
    }

    private ReceiveResponse receive(String name) {
        return via(2).receive(ReceiveRequest.newBuilder()
                .setGroup(name)
                .setTopic(name)
                .setWaitMs(20_000)
                .build());
    }

    private Queue describe(String group) {
        return via(2).describeQueue(
                        DescribeQueueRequest.newBuilder().setGroup(group).build())
                .getQueues(0);
    }

    private List<Long> startOffsets(String group) {
        return describe(group).getPartitionsList().stream()
                .map(partition -> partition.hasError() ? -1 : partition.getStartOffset())
                .toList();
    }

    private QueueServiceGrpc.QueueServiceBlockingStub via(int broker) {
        return QueueServiceGrpc.newBlockingStub(brokers.channel(broker))
                .withWaitForReady()
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }
}
