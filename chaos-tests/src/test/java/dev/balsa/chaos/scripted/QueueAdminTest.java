package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.ConfigServiceGrpc;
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
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Broker 1 is the only controller, and each broker has the only replica of one partition of each topic. */
class QueueAdminTest {
    private final ScriptedCluster cluster = new ScriptedCluster(2, 1)
            .option("group.share.record.lock.duration.ms", "77000")
            .startAll();
    private final TextCalls admin = new TextCalls(cluster, 2);

    @Test
    void aQueueStartsWhereItWasCreatedAndNewPartitionsAtZero() {
        createTopic("start");
        assertTrue(create("start", QueueStart.QUEUE_START_UNSPECIFIED));
        admin.send(TopicServiceGrpc.getAddPartitionsMethod(), "name: 'start' partitions: 3");
        assertNotNull(cluster.broker(2).image().partition("start", 2));
        produce("start", 3);
        assertFalse(create("start", QueueStart.QUEUE_START_EARLIEST));
        assertEquals(List.of(1L, 1L, 0L), startOffsets("start"));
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
        admin.setOption("GROUP", "reset", "share.auto.offset.reset", "by_duration:PT1H");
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
        admin.setOption("GROUP", "stall", option, "failed");
        admin.send(TopicServiceGrpc.getDeleteTopicMethod(), "name: 'failed'");
        create("stall", QueueStart.QUEUE_START_EARLIEST);
        via(2).acknowledge(AcknowledgeRequest.newBuilder()
                .setGroup("stall")
                .addAcknowledgements(Acknowledgement.newBuilder()
                        .setReceipt(receive("stall").getDeliveries(0).getReceipt())
                        .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT))
                .build());
        cluster.eventually(() -> assertTrue(isStalled(1) && isStalled(2)));
        var deletion = DeleteQueueRequest.newBuilder().setGroup("stall").build();
        var rejection = assertThrows(StatusRuntimeException.class, () -> via(1).deleteQueue(deletion));
        assertTrue(rejection.toString().contains("1 unwritten dead letters"), rejection::toString);
        admin.send(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_GROUP name: 'stall' changes {name: '" + option
                        + "' operation: OPERATION_DELETE}");
        cluster.eventually(() -> assertEquals(1, describe("stall").getCounts().getDropped()));
        assertFalse(isStalled(1));
        via(1).deleteQueue(deletion);
    }

    @Test
    void anExistingQueueNeedsNoControllerAndSurvivesItsRestart() {
        createTopic("outage");
        create("outage", QueueStart.QUEUE_START_EARLIEST);

        cluster.kill(1);
        Queue queue = describe("outage");
        assertEquals(1, queue.getUnavailablePartitions());
        assertEquals(1, queue.getCounts().getBacklog());
        assertEquals(
                Status.Code.UNAVAILABLE,
                assertThrows(StatusRuntimeException.class, () -> describe("unknown"))
                        .getStatus()
                        .getCode());

        cluster.start(1);
        cluster.awaitHealthy();
        assertEquals(2, describe("outage").getCounts().getBacklog());
    }

    private boolean isStalled(int broker) {
        return cluster.via(broker).health().getWarningsList().stream()
                .anyMatch(warning -> warning.getKind().equals("QUEUE_STALLED"));
    }

    private void createTopic(String name) {
        cluster.via(1).createTopic(name, 2, 1);
        produce(name, 2);
    }

    private void produce(String topic, int partitions) {
        for (int partition = 0; partition < partitions; partition++) {
            cluster.via(2).produce(topic, partition, "v");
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
        return QueueServiceGrpc.newBlockingStub(cluster.via(broker).channel());
    }
}
