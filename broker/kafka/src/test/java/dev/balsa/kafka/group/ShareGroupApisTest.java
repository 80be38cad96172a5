package dev.balsa.kafka.group;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.QueueAdmin;
import dev.balsa.kafka.KafkaTestCluster;
import dev.balsa.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
@Timeout(180)
class ShareGroupApisTest {
    private static final String TOPIC = "jobs";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);

    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 3, Map.of("group.min.session.timeout.ms", "100"));
        cluster.createTopic(TOPIC, 2);
        admin = cluster.admin(Map.of());
        balsa = new BalsaAdmin(Map.of("bootstrap.servers", cluster.grpcBootstrap()));
        try (var producer = cluster.producer(Map.of())) {
            for (int count = 0; count < 3; count++) {
                producer.send(new ProducerRecord<>(TOPIC, 0, "key", "value")).get();
            }
        }
        // The group topic does not exist yet.
        balsa.queues().create("native", TOPIC, QueueAdmin.Start.EARLIEST);
        assertEquals(List.of("native"), listed(ListGroupsOptions.forShareGroups()));
        admin.alterConsumerGroupOffsets("consumers", Map.of(FIRST, new OffsetAndMetadata(0)))
                .all()
                .get();
    }

    @AfterAll
    static void stop() {
        balsa.close();
        admin.close();
        cluster.close();
    }

    @Test
    void kafkasToolsManageAGroupThatOnlyUsesGrpc() throws Exception {
        eventually(() -> assertTrue(listed(ListGroupsOptions.forShareGroups()).contains("native")));
        assertFalse(listed(ListGroupsOptions.forConsumerGroups()).contains("native"));
        assertEquals(GroupState.EMPTY, describe("native").groupState());
        assertEquals(Optional.of(3L), offsets("native").get(FIRST).lag());
        admin.alterShareGroupOffsets("native", Map.of(FIRST, 2L)).all().get();
        assertEquals(2, offsets("native").get(FIRST).startOffset());
        assertFails(
                UnknownTopicOrPartitionException.class,
                admin.deleteShareGroupOffsets("native", Set.of("")).all());

        var commit = Map.of(FIRST, new OffsetAndMetadata(0));
        assertFails(
                GroupIdNotFoundException.class,
                admin.alterConsumerGroupOffsets("native", commit).all());
        admin.deleteShareGroups(List.of("native")).all().get();
        assertFails(
                GroupIdNotFoundException.class,
                admin.describeShareGroups(List.of("native")).all());
        admin.alterConsumerGroupOffsets("native", commit).all().get();
    }

    @Test
    void membersCreateTheQueueAndProtectItUntilTheyExpire() throws Exception {
        for (String member : List.of("a", "b", "c")) {
            eventually(() -> assertEquals(
                    1,
                    join("active", member, Errors.NONE)
                            .assignment()
                            .topicPartitions()
                            .size()));
        }
        assertEquals(3, describe("active").members().size());
        assertEquals(3, offsets("active").get(FIRST).startOffset());
        assertFails(
                GroupNotEmptyException.class,
                admin.deleteShareGroups(List.of("active")).all());
        assertFails(
                GroupNotEmptyException.class,
                admin.alterShareGroupOffsets("active", Map.of(FIRST, 0L)).all());
        assertFalse(balsa.groups().list().toString().contains("active"));
        assertRejectedByEachBroker("has Kafka consumers", one -> one.queues().delete("active", ""));
        assertRejectedByEachBroker("is a share group", one -> one.groups().describe("active", false));

        var timeout = new AlterConfigOp(new ConfigEntry("share.session.timeout.ms", "300"), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, "active"), List.of(timeout)))
                .all()
                .get();
        for (String member : List.of("a", "b", "c")) {
            eventually(
                    () -> assertEquals(100, join("active", member, Errors.NONE).heartbeatIntervalMs()));
        }
        eventually(() -> assertEquals(GroupState.EMPTY, describe("active").groupState()));
        admin.deleteShareGroupOffsets("active", Set.of(TOPIC)).all().get();
        assertEquals(Map.of(), offsets("active"));
    }

    @Test
    void consumerGroupKeepsItsName() {
        eventually(() -> join("consumers", "a", Errors.GROUP_ID_NOT_FOUND));
        assertRejectedByEachBroker(
                "is a consumer group", one -> one.queues().create("consumers", TOPIC, QueueAdmin.Start.EARLIEST));
    }

    private static void assertRejectedByEachBroker(String cause, Consumer<BalsaAdmin> call) {
        for (String address : cluster.grpcBootstrap().split(",", -1)) {
            try (var one = new BalsaAdmin(Map.of("bootstrap.servers", address))) {
                String error = assertThrows(RuntimeException.class, () -> call.accept(one))
                        .toString();
                assertTrue(error.contains(cause), error);
            }
        }
    }

    private static ShareGroupHeartbeatResponseData join(String group, String member, Errors expected)
            throws IOException {
        var join = new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setSubscribedTopicNames(List.of(TOPIC, "missing"));
        for (int broker = 1; ; broker++) {
            try (var client = new RawClient(cluster.kafkaPort(broker))) {
                var response = client.call(join, 1, ShareGroupHeartbeatResponseData.class);
                if (broker == 3 || response.errorCode() != Errors.NOT_COORDINATOR.code()) {
                    assertEquals(expected, Errors.forCode(response.errorCode()));
                    return response;
                }
            }
        }
    }

    private static List<String> listed(ListGroupsOptions options) throws Exception {
        return admin.listGroups(options).all().get().stream()
                .map(group -> group.groupId())
                .toList();
    }

    private static ShareGroupDescription describe(String group) throws Exception {
        return admin.describeShareGroups(List.of(group)).all().get().get(group);
    }

    private static Map<TopicPartition, SharePartitionOffsetInfo> offsets(String group) throws Exception {
        return admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get();
    }

    private static void assertFails(Class<? extends Exception> expected, KafkaFuture<?> future) {
        assertInstanceOf(
                expected, assertThrows(ExecutionException.class, future::get).getCause());
    }
}
