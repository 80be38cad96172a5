package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ConfigAdmin;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Topic, broker, group and logger options through Kafka's admin client. */
@Tag("full")
@Timeout(240)
class OptionsTest {
    private static final ConfigResource ALL_BROKERS = new ConfigResource(ConfigResource.Type.BROKER, "");
    private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "2");

    private static KafkaTestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        Map<String, String> options = Map.of(
                "log.retention.hours", "24",
                "log.retention.check.interval.ms", "100",
                "auto.create.topics.enable", "true");
        cluster = new KafkaTestCluster(directory, 3, options);
        admin = cluster.admin(Map.of());
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static ConfigResource create(String name, Map<String, String> options) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 3).configs(options)))
                .all()
                .get();
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    private static Config describe(ConfigResource resource) throws Exception {
        return admin.describeConfigs(List.of(resource), new DescribeConfigsOptions().includeSynonyms(true))
                .all()
                .get()
                .get(resource);
    }

    private static void alter(ConfigResource resource, OpType operation, String name, String value) throws Exception {
        admin.incrementalAlterConfigs(
                        Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(name, value), operation))))
                .all()
                .get();
    }

    private static void assertFails(Class<? extends Exception> expected, Executable call) {
        assertInstanceOf(expected, assertThrows(ExecutionException.class, call).getCause());
    }

    @Test
    void everyTopicOptionOfKafkaReadsBackAsSet() throws Exception {
        Map<String, String> options = new HashMap<>();
        for (Field field : TopicConfig.class.getFields()) {
            if (field.getName().endsWith("_CONFIG") && !field.isAnnotationPresent(Deprecated.class)) {
                String name = (String) field.get(null);
                assertTrue(TopicOption.ALL.containsKey(name), name);
                options.put(name, TopicOption.ALL.get(name).defaultText());
            }
        }
        options.putAll(Map.of(
                "flush.ms",
                "1000",
                "compression.type",
                "zstd",
                "cleanup.policy",
                "delete,compact",
                "remote.log.delete.on.disable",
                "true"));
        Config config = describe(create("declared", options));
        options.forEach((name, value) -> assertEquals(
                value + " DYNAMIC_TOPIC_CONFIG",
                config.get(name).value() + " " + config.get(name).source(),
                name));
        assertEquals(
                "[LONG, LIST, INT]",
                Stream.of("retention.ms", "cleanup.policy", "max.message.bytes")
                        .map(name -> config.get(name).type())
                        .toList()
                        .toString());
        assertEquals(
                List.of("retention.ms", "log.retention.hours", "log.retention.ms"),
                config.get("retention.ms").synonyms().stream()
                        .map(ConfigEntry.ConfigSynonym::name)
                        .toList());
    }

    @Test
    void appendsToAndSubtractsFromLists() throws Exception {
        ConfigResource topic = create("lists", Map.of());
        assertFails(
                InvalidConfigurationException.class,
                () -> alter(topic, OpType.SET, "leader.replication.throttled.replicas", "0:" + "1".repeat(400)));
        alter(topic, OpType.APPEND, "cleanup.policy", "compact");
        assertEquals("delete,compact", describe(topic).get("cleanup.policy").value());
        alter(topic, OpType.SUBTRACT, "cleanup.policy", "delete");
        assertEquals("compact", describe(topic).get("cleanup.policy").value());
        assertFails(InvalidConfigurationException.class, () -> alter(topic, OpType.APPEND, "retention.ms", "1"));
    }

    @Test
    void topicsFollowTheDefaultsOfTheClusterButNotOfOneBroker() throws Exception {
        ConfigResource topic = create("__debezium-heartbeat.shop", Map.of());
        var partition = new TopicPartition(topic.name(), 0);
        try (var producer = cluster.producer(Map.of());
                var balsa = new BalsaAdmin(Map.of("bootstrap.servers", cluster.grpcBootstrap()))) {
            producer.send(new ProducerRecord<>(topic.name(), "beat")).get();
            balsa.configs().alter(ConfigAdmin.Scope.BROKER, "2", Map.of("log.retention.ms", "1"), List.of());
            assertEquals(
                    ConfigSource.DYNAMIC_BROKER_CONFIG,
                    describe(BROKER).get("log.retention.ms").source());
            assertEquals("86400000", describe(topic).get("retention.ms").value());
            assertTrue(
                    balsa.describeCluster().warnings().toString().contains("log.retention.ms is '1' on brokers [2]"));
            assertTrue(balsa.configs()
                    .describe(ConfigAdmin.Scope.BROKER, "3")
                    .toString()
                    .contains("node.id, value=3"));
        }
        assertTrue(admin.listTopics().names().get().contains(topic.name()));
        alter(BROKER, OpType.DELETE, "log.retention.ms", "");
        alter(ALL_BROKERS, OpType.SET, "log.retention.ms", "1");
        eventually(() -> assertEquals(
                1,
                admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                        .partitionResult(partition)
                        .get()
                        .offset()));
        assertEquals(1, describe(ALL_BROKERS).entries().size());
        alter(ALL_BROKERS, OpType.DELETE, "log.retention.ms", "");
        assertEquals(
                ConfigSource.STATIC_BROKER_CONFIG,
                describe(topic).get("retention.ms").source());
    }

    @Test
    void aLagMonitorDoesNotCreateKafkasInternalTopics() throws Exception {
        var request = new MetadataRequestData().setAllowAutoTopicCreation(true);
        for (String name : List.of("__consumer_offsets", "__automatic")) {
            request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(name));
        }
        try (var client = new RawClient(cluster.kafkaPort(1))) {
            eventually(() -> {
                var response = client.call(request, 12, MetadataResponseData.class);
                assertEquals(Map.of("__consumer_offsets", Errors.UNKNOWN_TOPIC_OR_PARTITION), errors(response));
            });
        }
    }

    private static Map<String, Errors> errors(MetadataResponseData response) {
        return new MetadataResponse(response, (short) 12).errors();
    }

    @Test
    void describesBrokersUnderKafkasNames() throws Exception {
        Config config = describe(BROKER);
        Map.of(
                        "transactional.id.expiration.ms",
                        "604800000",
                        "group.min.session.timeout.ms",
                        "6000",
                        "default.replication.factor",
                        "3",
                        "transaction.state.log.replication.factor",
                        "3",
                        "broker.id",
                        "2",
                        "delete.topic.enable",
                        "true",
                        "message.max.bytes",
                        "1048576")
                .forEach((name, value) -> assertEquals(value, config.get(name).value(), name));
        assertFails(InvalidRequestException.class, () -> alter(BROKER, OpType.SET, "log.retention.hours", "1"));
    }

    @Test
    void membersFollowTheOptionsOfTheirGroup() throws Exception {
        var group = new ConfigResource(ConfigResource.Type.GROUP, "tuned");
        assertFails(
                InvalidConfigurationException.class,
                () -> alter(group, OpType.SET, "consumer.session.timeout.ms", "5"));
        var join = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("tuned")
                .setMemberId("m")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of("absent"))
                .setTopicPartitions(List.of());
        for (int intervalMs : List.of(7_000, 8_000)) {
            alter(group, OpType.SET, "consumer.heartbeat.interval.ms", "" + intervalMs);
            eventually(() -> {
                List<Integer> intervals = new ArrayList<>();
                for (int id = 1; id <= 3; id++) {
                    try (var client = new RawClient(cluster.kafkaPort(id))) {
                        client.call(
                                new FindCoordinatorRequestData().setKey("tuned"), 3, FindCoordinatorResponseData.class);
                        intervals.add(client.call(join, 1, ConsumerGroupHeartbeatResponseData.class)
                                .heartbeatIntervalMs());
                    }
                }
                assertTrue(intervals.contains(intervalMs), intervals::toString);
            });
        }
        assertTrue(admin.listConfigResources().all().get().containsAll(List.of(group, BROKER)));
    }

    @Test
    void changesLogLevelsButNotThatOfTheAuditLog() throws Exception {
        var loggers = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "3");
        alter(loggers, OpType.SET, "dev.balsa.kafka", "TRACE");
        assertEquals("TRACE", describe(loggers).get("dev.balsa.kafka").value());
        alter(loggers, OpType.DELETE, "dev.balsa.kafka", "");
        assertFails(InvalidConfigurationException.class, () -> alter(loggers, OpType.SET, "balsa.audit", "ERROR"));
    }
}
