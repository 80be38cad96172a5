package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.server.LocalBrokers;
import dev.balsa.common.net.Endpoint;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client is told only the addresses of the listener that it used. Broker 2 leads, and broker 1 is asked. */
@Tag("full")
@Timeout(240)
class NamedListenersTest {
    private static final TopicPartition TARGET =
            TopicPartition.newBuilder().setTopic("orders").setPartition(0).build();

    @TempDir
    private static Path directory;

    private static KafkaTestCluster cluster;
    private static int kafkaPort;
    private static ManagedChannel outside;
    private static ManagedChannel lonely;

    @BeforeAll
    static void start() throws Exception {
        var brokers = new LocalBrokers(directory, 2, 2);
        cluster = new KafkaTestCluster(
                brokers,
                2,
                Map.of(
                        "listeners", "A://127.0.0.1:0,B://127.0.0.1:0,ONLY_{id}://127.0.0.1:0",
                        "grpc.listener.names", "A,ONLY_{id}",
                        "advertised.listeners", "A://grpc-{id}.test:0,B://kafka-{id}.test:0",
                        "listener.security.protocol.map", "A:PLAINTEXT,B:PLAINTEXT,ONLY_{id}:PLAINTEXT"));
        try (Admin admin = cluster.admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(2)))))
                    .all()
                    .get();
        }
        BrokerRegistration first =
                Objects.requireNonNull(brokers.broker(1).image().broker(1));
        kafkaPort = Endpoint.parse(first.endpoint(ListenerProtocol.KAFKA, "B")).port();
        outside = GrpcChannels.builder(
                        first.endpoint(ListenerProtocol.GRPC, "A").replace("grpc-1.test", "127.0.0.1"))
                .build();
        lonely = GrpcChannels.builder(first.endpoint(ListenerProtocol.GRPC, "ONLY_1"))
                .build();
        eventually(() -> assertTrue(metadata(outside).getTopicsList().toString().contains("leader_id: 2")));
    }

    @AfterAll
    static void stop() {
        outside.shutdownNow();
        lonely.shutdownNow();
        cluster.close();
    }

    @Test
    void grpcResponsesAndErrorsNameTheListenersAddresses() {
        var fetches = FetchServiceGrpc.newBlockingStub(outside);
        assertOnly("grpc-2.test", metadata(outside).getBrokersList());
        assertOnly("grpc-2.test", metadata(outside).getTopicsList());
        assertOnly(
                "grpc-2.test",
                fetches.fetch(FetchRequest.newBuilder()
                        .setNoForward(true)
                        .addPartitions(FetchPartition.newBuilder().setTarget(TARGET))
                        .build()));
        assertOnly(
                "grpc-2.test",
                fetches.listOffsets(ListOffsetsRequest.newBuilder()
                        .setNoForward(true)
                        .addPartitions(ListOffsetsPartition.newBuilder()
                                .setTarget(TARGET)
                                .setTimestampMs(1))
                        .build()));
        var clusters = ClusterServiceGrpc.newBlockingStub(outside);
        assertOnly(
                "grpc-2.test",
                clusters.getCluster(GetClusterRequest.getDefaultInstance())
                        .getBrokers(1)
                        .getEndpoint());

        var misdirected = ListReplicasRequest.newBuilder()
                .setBrokerId(2)
                .setNoForward(true)
                .build();
        var error = assertThrows(StatusRuntimeException.class, () -> clusters.listReplicas(misdirected));
        assertOnly("grpc-2.test", Objects.requireNonNull(error.getTrailers()));
        assertOnly("grpc-2.test", Objects.requireNonNull(GrpcErrors.errorInfo(error)));
    }

    @Test
    void aBrokerThatLacksTheListenerHasNoAddress() {
        GetMetadataResponse response = metadata(lonely);
        assertEquals("ONLY_1", response.getListener());
        assertEquals(1, response.getBrokersCount());
        assertEquals("", response.getTopics(0).getPartitions(0).getLeader().getEndpoint());
    }

    @Test
    void kafkaResponsesNameTheListenersAddresses() throws IOException {
        try (var client = new RawClient(kafkaPort)) {
            assertOnly(
                    "kafka-2.test",
                    client.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class));
            assertOnly(
                    "kafka-1.test",
                    client.call(new DescribeClusterRequestData(), 1, DescribeClusterResponseData.class));
            // The first lookup creates the coordinators.
            eventually(() -> assertOnly(
                    "kafka-",
                    client.call(new FindCoordinatorRequestData().setKey("g"), 3, FindCoordinatorResponseData.class)));
        }
    }

    @Test
    void configuredListenersAreNotDescribedAsDefaults() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        try (Admin admin = cluster.admin(Map.of())) {
            Config options = Objects.requireNonNull(
                    admin.describeConfigs(List.of(broker)).all().get().get(broker));
            for (String name : List.of("listeners", "advertised.listeners")) {
                ConfigEntry option = options.get(name);
                assertEquals(ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG, option.source());
                assertTrue(
                        option.value().startsWith("KAFKA://127.0.0.1:" + cluster.kafkaPort(1) + ",A://"),
                        option::value);
            }
        }
    }

    private static GetMetadataResponse metadata(ManagedChannel channel) {
        return MetadataServiceGrpc.newBlockingStub(channel).getMetadata(GetMetadataRequest.getDefaultInstance());
    }

    private static void assertOnly(String host, Object response) {
        String text = response.toString();
        assertTrue(text.contains(host) && !text.contains("127.0.0.1"), text);
    }
}
