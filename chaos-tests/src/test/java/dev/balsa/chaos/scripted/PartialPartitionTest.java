package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.chaos.simulated.BlockingKafkaConnection;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SearchServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Links between brokers break, while clients reach every broker. */
class PartialPartitionTest {
    private static final String QUEUE = "group: 'workers' topic: 'jobs' ";

    /** In {@code 1-3} both directions are broken, and in {@code 1>3} one. Broker 4 and 5 are no controllers. */
    @ParameterizedTest
    @CsvSource({
        "3, 1-2",
        "3, 1-3",
        "3, 2>3",
        "5, 1-4 1-5 2-4 2-5", // Two halves with a bridge.
        "5, 1-2 1-3 1-4 2-3 2-4 3-4", // A star around a broker that has no vote.
        "5, 1-3 1>4 1-5 4>2 2-5 3-5" // A chain.
    })
    void everyBrokerServesEveryRequestAtTheFirstAttempt(int size, String links) {
        ScriptedCluster cluster = withQueue(size, 3);
        cut(cluster, links);
        cluster.advance(Duration.ofSeconds(20));

        for (int broker : cluster.running()) {
            var calls = new TextCalls(cluster, broker);
            succeeds(calls, TopicServiceGrpc.getCreateTopicMethod(), "partitions: 1 name: 'new-" + broker + "'");
            succeeds(calls, ProduceServiceGrpc.getInitProducerMethod(), "");
            for (int partition = 0; partition < size; partition++) {
                usePartition(calls, partition);
            }
            succeeds(calls, GroupServiceGrpc.getListGroupsMethod(), "");
            succeeds(calls, SearchServiceGrpc.getSearchRecordsMethod(), "topic: 'jobs'");
            useKafka(cluster, broker);
            succeeds(calls, TransactionServiceGrpc.getListTransactionsMethod(), "");
            succeeds(calls, QueueServiceGrpc.getDescribeQueueMethod(), QUEUE);
        }
        for (int broker : cluster.running()) {
            GetMetadataResponse metadata = cluster.via(broker).metadata();
            assertEquals(2 * size + 2, metadata.getTopicsCount());
            metadata.getBrokersList().forEach(listed -> assertTrue(listed.getAlive()));
            assertEquals(Set.of("PEER_UNREACHABLE"), problems(cluster, broker));
        }
        cluster.eventually(() -> assertEquals(2L * size * size, cluster.via(1).endOffset("dead", 0)));

        cluster.heal();
        cluster.awaitHealthy();
    }

    @ParameterizedTest
    @CsvSource({"3, 1-2, 3", "3, 2>3, 1", "4, 1-2 1-3 2-3, 4"})
    void onlyTheBrokerThatCarriesTheDetoursIsUnsafeToStop(int size, String links, int bridge) {
        ScriptedCluster cluster = withQueue(size, 3);
        cut(cluster, links);
        cluster.advance(Duration.ofSeconds(20));

        for (int broker : cluster.running()) {
            var check = TextCalls.of(cluster).call(MembershipServiceGrpc.getCheckStopMethod(), "broker_ids: " + broker);
            assertEquals(broker == bridge, check.toString().contains(MetadataGroup.TOPIC), check::toString);
        }
        cluster.heal();
        cluster.awaitHealthy();
    }

    private static void useKafka(ScriptedCluster cluster, int broker) {
        BlockingKafkaConnection connection = cluster.kafka(broker);
        var metadata = (MetadataResponseData) connection.call(allTopics()).orElseThrow();
        assertEquals(cluster.running().size(), metadata.brokers().size());
        metadata.topics()
                .find("jobs")
                .partitions()
                .forEach(partition -> assertEquals(3, partition.isrNodes().size()));
        var found =
                (FindCoordinatorResponseData) connection.call(findCoordinator()).orElseThrow();
        assertEquals(0, found.coordinators().getFirst().errorCode());
        var create = new CreateTopicsRequestData();
        create.topics()
                .add(new CreateTopicsRequestData.CreatableTopic()
                        .setName("relayed-" + broker)
                        .setNumPartitions(1)
                        .setReplicationFactor((short) 3));
        var created = (CreateTopicsResponseData) connection.call(create).orElseThrow();
        assertEquals(0, created.topics().find("relayed-" + broker).errorCode());
    }

    private static ApiMessage allTopics() {
        return new MetadataRequestData().setTopics(null);
    }

    private static ApiMessage findCoordinator() {
        return new FindCoordinatorRequestData().setCoordinatorKeys(List.of("first"));
    }

    @Test
    void isolatedBrokerNamesAllBrokersAndThenSendsKafkaClientsAway() {
        ScriptedCluster cluster = withQueue(3, 3);
        cluster.kill(1);
        cluster.advance(Duration.ofSeconds(20));
        cluster.isolate(3);
        cluster.start(1);
        cluster.advance(Duration.ofSeconds(10));

        var metadata = (MetadataResponseData) cluster.kafka(3).call(allTopics()).orElseThrow();
        assertEquals(3, metadata.brokers().size());
        for (ApiMessage request : List.of(allTopics(), findCoordinator())) {
            for (int broker : cluster.running()) {
                BlockingKafkaConnection connection = cluster.kafka(broker);
                for (int lookup = 0; lookup < 3; lookup++) {
                    assertTrue(connection.call(request).isPresent());
                }
                cluster.advance(Duration.ofSeconds(1));
                var _ = connection.call(request);
                assertEquals(broker != 3, connection.call(request).isPresent());
            }
        }
    }

    private static void usePartition(TextCalls calls, int partition) {
        String target = "target {topic: 'jobs' partition: " + partition + "}";
        String write = "writes {" + target + " records {records {value: 'v'}}}";
        String id = "'id-" + calls.via() + "-" + partition + "'";
        int leader = calls.cluster()
                .via(calls.via())
                .metadata("jobs", partition)
                .getLeader()
                .getLeaderId();
        succeeds(
                new TextCalls(calls.cluster(), leader),
                FetchServiceGrpc.getFetchMethod(),
                "no_forward: true partitions {" + target + "}");
        succeeds(calls, ProduceServiceGrpc.getProduceMethod(), write);
        succeeds(calls, FetchServiceGrpc.getFetchMethod(), "partitions {" + target + "}");
        succeeds(calls, FetchServiceGrpc.getListOffsetsMethod(), "partitions {" + target + " latest: true}");
        succeeds(calls, GroupServiceGrpc.getFindCoordinatorMethod(), "group: " + id);
        succeeds(
                calls,
                TransactionServiceGrpc.getWriteTransactionMethod(),
                "transactional_id: %s sequence: 1 %s offsets {group: %s offsets {%s}}"
                        .formatted(id, write, id, target));
        succeeds(
                calls,
                GroupServiceGrpc.getGroupHeartbeatMethod(),
                "group: " + id + " member_id: 'm' subscription {topics: 'jobs'}");
        for (int i = 0; i < 2; i++) {
            String receipt = calls.send(
                            QueueServiceGrpc.getReceiveMethod(), QUEUE + "wait_ms: 2000 max_records: 9 max_bytes: 1")
                    .getDeliveries(0)
                    .getReceipt();
            succeeds(
                    calls,
                    QueueServiceGrpc.getAcknowledgeMethod(),
                    "group: 'workers' acknowledgements {type: ACKNOWLEDGE_TYPE_REJECT receipt: '" + receipt + "'}");
        }
    }

    @Test
    void waitingWorkerGetsItsRecordSoonAfterTheLinkBreaks() {
        ScriptedCluster cluster = withQueue(3, 3);
        cluster.via(1).transferLeadership("jobs", 0, 3);
        var waiting = new TextCalls(cluster, 1).start(QueueServiceGrpc.getReceiveMethod(), QUEUE + "wait_ms: 20000");
        cluster.advance(Duration.ofSeconds(1));
        cut(cluster, "1-3");
        cluster.via(3).produce("jobs", 0, "job");
        cluster.advance(Duration.ofSeconds(6));

        assertEquals(1, waiting.resultNow().getDeliveriesCount());
    }

    @Test
    void brokerRestartsBehindABrokenLinkAndOutlivesTheBrokersOnItsDetours() {
        ScriptedCluster cluster = ScriptedCluster.started(5);
        cluster.via(1).createTopic("single", 1, 1);
        cluster.via(1).reassign("single", 0, List.of(1));
        cut(cluster, "1-5 2-5");
        cluster.kill(5);
        cluster.start(5);
        for (int victim : List.of(3, 4, 3)) {
            cluster.broker(victim).cutPower();
            cluster.via(5).produce("single", 0, "v");
            cluster.start(victim);
            cluster.eventually(() -> assertEquals(Set.of("PEER_UNREACHABLE"), problems(cluster, 5)));
        }
    }

    @Test
    void callToAnIsolatedLeaderEndsLongBeforeItsDeadline() {
        ScriptedCluster cluster = withQueue(3, 3);
        cluster.via(1).transferLeadership("jobs", 0, 3);
        cluster.isolate(3);
        var waiting = new TextCalls(cluster, 1)
                .start(FetchServiceGrpc.getFetchMethod(), "max_wait_ms: 20000 partitions {target {topic: 'jobs'}}");
        cluster.advance(Duration.ofSeconds(7));

        assertTrue(waiting.isDone());
        assertEquals(-1, cluster.via(3).metadata("jobs", 0).getLeader().getLeaderId());
    }

    @Test
    void noBrokerNamesALeaderThatHasLostItsMajority() {
        ScriptedCluster cluster = withQueue(5, 3);
        cluster.via(1).reassign("jobs", 0, List.of(3, 4, 5));
        cluster.via(1).transferLeadership("jobs", 0, 3);
        cluster.kill(4, 5);
        cluster.advance(Duration.ofSeconds(5));

        for (int broker : cluster.running()) {
            assertEquals(-1, cluster.via(broker).metadata("jobs", 0).getLeader().getLeaderId());
        }
    }

    @Test
    void isolatedBrokerDoesNotKeepAWorkerWaiting() {
        ScriptedCluster cluster = withQueue(3, 3);
        var receive = new TextCalls(cluster, 1).start(QueueServiceGrpc.getReceiveMethod(), QUEUE + "wait_ms: 20000");
        cluster.advance(Duration.ofSeconds(1));
        cluster.isolate(1);
        cluster.advance(Duration.ofMillis(3_500));

        assertTrue(GrpcErrors.ofForwarded(receive.exceptionNow(), 1).reason().isRetriable());
        cluster.heal();
    }

    @Test
    void queueWithAnUnreachablePartitionDoesNotLookEmpty() {
        ScriptedCluster cluster = withQueue(3, 1);
        int reachable = cluster.via(1).leader("jobs", 0);
        var calls = new TextCalls(cluster, reachable);
        cluster.isolate(cluster.via(1).leader("jobs", 1));

        assertEquals(Set.of("NO_LEADER"), calls.errors(QueueServiceGrpc.getReceiveMethod(), QUEUE + "wait_ms: 15000"));
        cluster.via(reachable).produce("jobs", 0, "job");
        assertEquals(
                1,
                calls.send(QueueServiceGrpc.getReceiveMethod(), QUEUE + "wait_ms: 1000")
                        .getDeliveriesCount());

        cluster.heal();
        cluster.eventually(() -> succeeds(calls, QueueServiceGrpc.getReceiveMethod(), QUEUE));
    }

    private static ScriptedCluster withQueue(int size, int replicas) {
        ScriptedCluster cluster =
                new ScriptedCluster(size, 3).withKafkaListeners().startAll();
        TextCalls calls = TextCalls.of(cluster);
        cluster.via(1).createTopic("jobs", size, replicas);
        cluster.via(1).createTopic("dead", 1, replicas);
        calls.setOption("GROUP", "workers", "errors.deadletterqueue.topic.name", "dead");
        var _ = calls.call(QueueServiceGrpc.getCreateQueueMethod(), QUEUE);
        var _ = calls.call(GroupServiceGrpc.getFindCoordinatorMethod(), "group: 'first'");
        var _ = calls.call(TransactionServiceGrpc.getInitTransactionsMethod(), "transactional_id: 'first'");
        cluster.awaitHealthy();
        return cluster;
    }

    private static void cut(ScriptedCluster cluster, String links) {
        for (String link : links.split(" ", -1)) {
            int from = link.charAt(0) - '0';
            int to = link.charAt(2) - '0';
            cluster.cut(from, to);
            if (link.charAt(1) == '-') {
                cluster.cut(to, from);
            }
        }
    }

    private static Set<String> problems(ScriptedCluster cluster, int broker) {
        return cluster.via(broker).health().getProblemsList().stream()
                .map(ClusterProblem::getKind)
                .collect(Collectors.toSet());
    }

    private static void succeeds(TextCalls calls, MethodDescriptor<?, ?> method, String request) {
        assertEquals(Set.of(), calls.errors(method, request), method.getBareMethodName() + " at " + calls.via());
    }
}
