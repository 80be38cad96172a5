package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The calls of Kafka's operator tools, on three brokers that do not balance leaders by themselves. */
@Tag("full")
@Timeout(240)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PartitionAdminTest {
    private static KafkaTestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 3, Map.of("auto.leader.rebalance.enable", "false"));
        admin = cluster.admin(Map.of());
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static Future<Void> create(String topic, Map<Integer, List<Integer>> assignments) {
        return admin.createTopics(List.of(new NewTopic(topic, assignments))).all();
    }

    private static TopicPartition createOn(String topic, Integer... brokers) throws Exception {
        create(topic, Map.of(0, List.of(brokers))).get();
        return new TopicPartition(topic, 0);
    }

    private static Future<Void> grow(String topic, NewPartitions partitions) {
        return admin.createPartitions(Map.of(topic, partitions)).all();
    }

    /** Cancels if there are no brokers. */
    private static Future<Void> reassign(TopicPartition partition, Integer... brokers) {
        return admin.alterPartitionReassignments(Map.of(
                        partition,
                        brokers.length == 0
                                ? Optional.empty()
                                : Optional.of(new NewPartitionReassignment(List.of(brokers)))))
                .all();
    }

    private static Map<TopicPartition, PartitionReassignment> reassignments() throws Exception {
        return admin.listPartitionReassignments().reassignments().get();
    }

    private static Errors elect(ElectionType type, TopicPartition partition) throws Exception {
        return admin.electLeaders(type, Set.of(partition))
                .partitions()
                .get()
                .get(partition)
                .map(Errors::forException)
                .orElse(Errors.NONE);
    }

    private static void assertFails(Errors expected, Future<?> future) {
        assertEquals(expected, Errors.forException(assertThrows(ExecutionException.class, future::get)));
    }

    private static DescribeTopicPartitionsResponseData page(int broker, int limit, Cursor cursor, String... topics)
            throws IOException {
        var request = new DescribeTopicPartitionsRequestData()
                .setResponsePartitionLimit(limit)
                .setCursor(cursor)
                .setTopics(Stream.of(topics)
                        .map(name -> new TopicRequest().setName(name))
                        .toList());
        try (var client = new RawClient(cluster.kafkaPort(broker))) {
            return client.call(request, 0, DescribeTopicPartitionsResponseData.class);
        }
    }

    private static <T> void awaitPartitions(
            int broker,
            String topic,
            Function<DescribeTopicPartitionsResponsePartition, T> property,
            List<T> expected) {
        eventually(() -> assertEquals(
                expected,
                page(broker, 100, null, topic).topics().find(topic).partitions().stream()
                        .map(property)
                        .toList()));
    }

    private static List<Errors> createWithoutRetries(int broker, int timeoutMs, String... topics) throws IOException {
        var request = new CreateTopicsRequestData().setTimeoutMs(timeoutMs);
        for (String name : topics) {
            request.topics()
                    .add(new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 3));
        }
        try (var client = new RawClient(cluster.kafkaPort(broker))) {
            return client.call(request, 7, CreateTopicsResponseData.class).topics().stream()
                    .map(topic -> Errors.forCode(topic.errorCode()))
                    .toList();
        }
    }

    @Test
    void placesReplicasAsAssigned() throws Exception {
        create("placed", Map.of(0, List.of(3, 1), 1, List.of(3, 2))).get();
        assertFails(
                Errors.INVALID_REPLICA_ASSIGNMENT, grow("placed", NewPartitions.increaseTo(3, List.of(List.of(1)))));
        assertFails(
                Errors.INVALID_REPLICA_ASSIGNMENT, grow("placed", NewPartitions.increaseTo(4, List.of(List.of(1, 2)))));
        admin.createPartitions(
                        Map.of("placed", NewPartitions.increaseTo(3)), new CreatePartitionsOptions().validateOnly(true))
                .all()
                .get();
        grow("placed", NewPartitions.increaseTo(3, List.of(List.of(2, 1)))).get();
        awaitPartitions(1, "placed", one -> one.replicaNodes(), List.of(List.of(3, 1), List.of(3, 2), List.of(2, 1)));
    }

    @Test
    void rejectsInvalidAssignmentsAndRepeatedNames() throws Exception {
        for (var invalid : List.of(
                Map.of(0, List.of(1, 1)),
                Map.of(0, List.of(9)),
                Map.of(1, List.of(1)),
                Map.of(0, List.<Integer>of()),
                Map.of(0, List.of(1), 1, List.of(1, 2)))) {
            assertFails(Errors.INVALID_REPLICA_ASSIGNMENT, create("invalid", invalid));
        }
        assertEquals(
                List.of(Errors.INVALID_REQUEST, Errors.NONE),
                createWithoutRetries(1, 60_000, "twice", "once", "twice"));
    }

    @Test
    void describesTopicsInPages() throws Exception {
        create("paged", Map.of(0, List.of(1), 1, List.of(1), 2, List.of(1))).get();
        awaitPartitions(1, "paged", one -> one.leaderId(), List.of(1, 1, 1));
        var first = page(1, 2, null, "unknown", "paged");
        assertEquals(1, first.topics().size());
        assertEquals(2, first.nextCursor().partitionIndex());
        var second = page(1, 2, new Cursor().setTopicName("paged").setPartitionIndex(2), "unknown", "paged");
        assertEquals(2, second.topics().find("paged").partitions().getFirst().partitionIndex());
        assertEquals(
                Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                second.topics().find("unknown").errorCode());
        assertNull(second.nextCursor());
        assertEquals(
                "unknown", page(1, 3, null, "unknown", "paged").nextCursor().topicName());
    }

    @Test
    void movesRecordsAndChangesTheReplicationFactor() throws Exception {
        TopicPartition partition = createOn("moved", 1);
        try (var producer = cluster.producer(Map.of())) {
            producer.send(new ProducerRecord<>("moved", "x".repeat(1_000))).get();
        }
        reassign(partition, 1).get();
        assertFails(Errors.NO_REASSIGNMENT_IN_PROGRESS, reassign(partition));
        assertFails(Errors.INVALID_REPLICA_ASSIGNMENT, reassign(partition, 9));
        assertFails(
                Errors.INVALID_REPLICATION_FACTOR,
                admin.alterPartitionReassignments(
                                Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(2, 3)))),
                                new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false))
                        .all());
        reassign(partition, 2, 3).get();
        eventually(() -> assertEquals(Map.of(), reassignments()));
        assertEquals(1, cluster.read(partition, 1, Map.of()).size());
        grow("moved", NewPartitions.increaseTo(2)).get();
        awaitPartitions(1, "moved", one -> one.isrNodes().size(), List.of(2, 2));

        eventually(() -> assertTrue(
                directoryOf(2).getValue().replicaInfos().get(partition).size() > 1_000));
        assertTrue(directoryOf(2).getValue().totalBytes().orElseThrow() > 0);
        var replica = new TopicPartitionReplica("moved", 0, 2);
        admin.alterReplicaLogDirs(Map.of(replica, directoryOf(2).getKey()))
                .all()
                .get();
        assertFails(
                Errors.LOG_DIR_NOT_FOUND,
                admin.alterReplicaLogDirs(Map.of(replica, "/other")).all());
    }

    private static Map.Entry<String, LogDirDescription> directoryOf(int broker) throws Exception {
        return admin.describeLogDirs(List.of(broker))
                .allDescriptions()
                .get()
                .get(broker)
                .entrySet()
                .iterator()
                .next();
    }

    @Test
    void electsThePreferredLeaderWhereverTheLeaderIs() throws Exception {
        TopicPartition partition = createOn("elected", 1, 2, 3);
        for (int preferred : List.of(2, 3, 1)) {
            reassign(partition, preferred, preferred % 3 + 1, (preferred + 1) % 3 + 1)
                    .get();
            eventually(() -> assertEquals(Errors.ELECTION_NOT_NEEDED, elect(ElectionType.PREFERRED, partition)));
            awaitPartitions(1, "elected", one -> one.leaderId(), List.of(preferred));
        }
        assertEquals(
                Errors.UNKNOWN_TOPIC_OR_PARTITION, elect(ElectionType.PREFERRED, new TopicPartition("elected", 1)));
    }

    private static QuorumInfo quorum() throws Exception {
        return admin.describeMetadataQuorum().quorumInfo().get();
    }

    @Test
    void removesAndAddsAController() throws Exception {
        QuorumInfo before = quorum();
        assertEquals(Set.of(1, 2, 3), before.nodes().keySet());
        int id = before.leaderId() % 3 + 1;
        Uuid directory = before.voters().get(id - 1).replicaDirectoryId();
        var listeners = Set.copyOf(before.nodes().get(id).endpoints());
        assertFails(
                Errors.DUPLICATE_VOTER,
                admin.addRaftVoter(id, directory, listeners).all());
        assertFails(
                Errors.VOTER_NOT_FOUND, admin.removeRaftVoter(id, Uuid.ONE_UUID).all());
        admin.removeRaftVoter(id, directory).all().get();
        eventually(() -> assertEquals(1, quorum().observers().size()));
        assertFails(Errors.INVALID_REQUEST, admin.unregisterBroker(id).all());
        assertFails(Errors.BROKER_ID_NOT_REGISTERED, admin.unregisterBroker(9).all());
        admin.addRaftVoter(id, directory, listeners).all().get();
        eventually(() -> assertEquals(3, quorum().voters().size()));
    }

    @Test
    void doesNotUnregisterABrokerThatHadReportedADivergence(@TempDir Path directory) throws Exception {
        try (var three = new KafkaTestCluster(directory, 3, Map.of());
                Admin operator = three.admin(Map.of())) {
            int id = operator.describeMetadataQuorum().quorumInfo().get().leaderId() % 3 + 1;
            three.stop(id);
            Path quarantine = Files.createDirectories(directory.resolve("broker-" + id + "/quarantine/1"));
            Files.writeString(quarantine.resolve("balsa.properties"), "");
            Files.writeString(quarantine.resolve("reason.txt"), "DIVERGED");
            three.start(id);
            three.awaitReady();
            three.stop(id);
            eventually(() -> {
                var rejection = assertThrows(
                        ExecutionException.class, operator.unregisterBroker(id).all()::get);
                assertTrue(rejection.getMessage().contains("--force"), rejection.getMessage());
            });
        }
    }

    @Test
    void unregistersAStoppedBroker(@TempDir Path directory) throws Exception {
        try (var pair = new KafkaTestCluster(directory, 2, Map.of());
                Admin operator = pair.admin(Map.of())) {
            QuorumInfo before = operator.describeMetadataQuorum().quorumInfo().get();
            int id = 3 - before.leaderId();
            operator.removeRaftVoter(id, before.voters().get(id - 1).replicaDirectoryId())
                    .all()
                    .get();
            eventually(() -> assertEquals(
                    1,
                    operator.describeMetadataQuorum()
                            .quorumInfo()
                            .get()
                            .voters()
                            .size()));
            pair.stop(id);
            eventually(() ->
                    assertDoesNotThrow(() -> operator.unregisterBroker(id).all().get()));
            var all = new DescribeClusterOptions().includeFencedBrokers(true);
            eventually(() ->
                    assertEquals(1, operator.describeCluster(all).nodes().get().size()));
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void continuesAfterTheControllerStops() throws Exception {
        int stopped = quorum().leaderId();
        int survivor = stopped % 3 + 1;
        int other = survivor % 3 + 1;
        TopicPartition degraded = createOn("degraded", stopped, survivor, other);
        TopicPartition lost = createOn("lost", stopped);
        TopicPartition stuck = createOn("stuck", survivor);
        cluster.stop(stopped);
        assertEquals(List.of(Errors.NONE), createWithoutRetries(survivor, 60_000, "during-election"));

        for (int broker : List.of(survivor, other)) {
            awaitPartitions(broker, "degraded", one -> one.isrNodes(), List.of(List.of(survivor, other)));
        }
        assertEquals(Errors.PREFERRED_LEADER_NOT_AVAILABLE, elect(ElectionType.PREFERRED, degraded));
        eventually(() -> assertEquals(Errors.ELECTION_NOT_NEEDED, elect(ElectionType.UNCLEAN, degraded)));
        eventually(() -> assertEquals(Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE, elect(ElectionType.UNCLEAN, lost)));

        reassign(stuck, stopped, other).get();
        PartitionReassignment move = reassignments().get(stuck);
        assertEquals(List.of(stopped, other, survivor), move.replicas());
        assertEquals(List.of(survivor), move.removingReplicas());
        reassign(stuck).get();
        assertEquals(Map.of(), reassignments());
        grow("stuck", NewPartitions.increaseTo(2, List.of(List.of(other)))).get();
        awaitPartitions(other, "stuck", one -> one.replicaNodes(), List.of(List.of(survivor), List.of(other)));

        cluster.stop(other);
        assertEquals(List.of(Errors.NOT_CONTROLLER), createWithoutRetries(survivor, 500, "late"));
        try (var client = new RawClient(cluster.kafkaPort(survivor))) {
            client.send(RawClient.frame(new ListPartitionReassignmentsRequestData().setTimeoutMs(80_000), 0));
            cluster.start(other);
            assertEquals(
                    0,
                    ((ListPartitionReassignmentsResponseData) client.receive(ApiKeys.LIST_PARTITION_REASSIGNMENTS, 0))
                            .errorCode());
        }
    }
}
