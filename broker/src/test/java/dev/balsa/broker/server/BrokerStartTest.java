package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.proto.internal.v1.BrokerHeartbeatRequest;
import dev.balsa.proto.internal.v1.ControllerServiceGrpc;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.ListReplicasRequest;
import dev.balsa.proto.v1.ReplicaStatus;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Startup, startup errors and exposed services of a single broker. */
@Tag("full")
class BrokerStartTest {
    @TempDir
    Path directory;

    private static void startAndStop(Map<String, String> options) throws Exception {
        try (Node node = Node.start(
                BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                        .overrides(options)
                        .read()),
                BrokerDependencies.system(),
                _ -> {})) {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> node.broker() != null || node.failure() != null);
            Exception failure = node.failure();
            if (failure != null) {
                throw failure;
            }
        }
    }

    private void assertRejected(Map<String, String> options, String advice) {
        Exception error = assertThrows(Exception.class, () -> startAndStop(options));
        assertTrue(error instanceof IOException || error instanceof ConfigException, () -> "a bug: " + error);
        assertTrue(String.valueOf(error.getMessage()).contains(advice), error::getMessage);
    }

    private static void awaitReady(Node broker) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(10))
                .pollInterval(Duration.ofMillis(10))
                .until(broker::isReady);
    }

    @Test
    void rejectsInvalidConfigurationsWithoutSideEffects() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 2, 1)) {
            Map<String, String> options = brokers.options(1);
            brokers.start(1);
            String clusterId = brokers.clusterId();
            brokers.stop(1);
            List<String> before = files();
            assertRejected(with(options, "node.id", "2"), "formatted for broker 1");
            assertRejected(with(options, "cluster.id", "other"), "formatted for cluster " + clusterId);
            assertRejected(with(options, "process.roles", "broker"), "leaves out controller");
            assertRejected(with(brokers.options(2), "process.roles", "controller,broker"), "names controller");
            assertRejected(with(options, "log.dir", ""), "log.dir is not set");
            assertRejected(with(options, "log.dirs", "/a,/b"), "log.dir and log.dirs are both set");
            assertRejected(
                    with(
                            with(options, "controller.quorum.voters", ""),
                            "log.dir",
                            directory.resolve("nowhere").toString()),
                    "does not exist");
            assertRejected(with(options, "peer.listener", "0.0.0.0:1"), "advertised.peer.listener");
            assertRejected(
                    with(options, "listener", Objects.requireNonNull(options.get("peer.listener"))),
                    "use different ports");
            assertRejected(with(options, "broker.session.timeout.ms", "600"), "at least twice");
            assertRejected(with(options, "controller.quorum.voters", "x@h:1"), "is not id@host:port");
            assertRejected(with(options, "journal.file.bytes", "4194305"), "not a multiple");
            assertRejected(with(options, "controller.quorum.voters", "1@h:1,1@h:2"), "repeats an id");
            assertEquals(before, files());
        }
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.map(Path::toString)
                    .filter(name -> !name.endsWith("balsa.lock"))
                    .sorted()
                    .toList();
        }
    }

    private static Map<String, String> with(Map<String, String> options, String key, String value) {
        Map<String, String> changed = new TreeMap<>(options);
        changed.put(key, value);
        return changed;
    }

    @Test
    void reportsPortOrDirectoryInUseAndCleansUp() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            Map<String, String> options = brokers.options(1);
            try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                assertRejected(with(options, "listener", "127.0.0.1:" + taken.getLocalPort()), "cannot listen on");
                assertRejected(with(options, "peer.listener", "127.0.0.1:" + taken.getLocalPort()), "cannot listen on");
            }
            brokers.start(1);
            assertRejected(options, "in use");
            awaitReady(brokers.node(1));
        }
    }

    @Test
    void lostMetadataLogIsNotRecreated() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            awaitReady(brokers.option("journal.count", "1").start(1));
            brokers.stop(1);
            for (String part : List.of("journal", "topics", "balsa.journals.1")) {
                delete(brokers.directory(1).resolve(part));
            }
            assertRejected(brokers.options(1), "the metadata log is gone");
        }
    }

    private static void delete(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    @Test
    void singleBrokerServesHealthReflectionAndTopics() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            awaitReady(brokers.start(1));
            ManagedChannel channel = brokers.channel(1);
            assertEquals(ServingStatus.SERVING, health(channel, ""));
            Awaitility.await()
                    .atMost(Duration.ofSeconds(5))
                    .until(() -> health(channel, "readiness") == ServingStatus.SERVING);
            assertTrue(services(channel)
                    .containsAll(List.of(
                            "balsa.v1.MetadataService",
                            "balsa.v1.TopicService",
                            "balsa.v1.ClusterService",
                            "balsa.v1.ProduceService",
                            "balsa.v1.FetchService",
                            "grpc.health.v1.Health")));
            TopicServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName("t")
                            .setPartitions(2)
                            .build());
            List<ReplicaStatus> replicas = ClusterServiceGrpc.newBlockingStub(channel)
                    .listReplicas(ListReplicasRequest.getDefaultInstance())
                    .getReplicasList();
            assertEquals(
                    List.of("__metadata", "t", "t"),
                    replicas.stream()
                            .map(replica -> replica.getTarget().getTopic())
                            .toList());
            replicas.forEach(replica -> assertEquals("LEADER", replica.getRole()));
        }
    }

    @Test
    void internalServicesAreNotServedToClients() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            brokers.start(1);
            StatusRuntimeException error = assertThrows(
                    StatusRuntimeException.class,
                    () -> ControllerServiceGrpc.newBlockingStub(brokers.channel(1))
                            .brokerHeartbeat(BrokerHeartbeatRequest.getDefaultInstance()));
            assertEquals(Status.Code.UNIMPLEMENTED, error.getStatus().getCode());
            assertTrue(services(brokers.channel(1)).stream().noneMatch(name -> name.contains("internal")));
        }
    }

    @Test
    void rejectsCallForAnotherCluster() throws Exception {
        try (LocalBrokers brokers = new LocalBrokers(directory, 1, 1)) {
            awaitReady(brokers.start(1));
            StatusRuntimeException error = assertThrows(
                    StatusRuntimeException.class,
                    () -> TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                            .createTopic(CreateTopicRequest.newBuilder()
                                    .setName("t")
                                    .setClusterId("another")
                                    .build()));
            assertEquals(Status.Code.FAILED_PRECONDITION, error.getStatus().getCode());
            assertTrue(String.valueOf(error.getMessage()).contains("check the address"));
        }
    }

    private static ServingStatus health(ManagedChannel channel, String service) {
        return HealthGrpc.newBlockingStub(channel)
                .withDeadlineAfter(5, TimeUnit.SECONDS)
                .check(HealthCheckRequest.newBuilder().setService(service).build())
                .getStatus();
    }

    private static List<String> services(ManagedChannel channel) throws Exception {
        CompletableFuture<List<String>> names = new CompletableFuture<>();
        StreamObserver<ServerReflectionRequest> requests = ServerReflectionGrpc.newStub(channel)
                .serverReflectionInfo(new StreamObserver<>() {
                    @Override
                    public void onNext(ServerReflectionResponse response) {
                        names.complete(response.getListServicesResponse().getServiceList().stream()
                                .map(ServiceResponse::getName)
                                .toList());
                    }

                    @Override
                    public void onError(Throwable thrown) {
                        names.completeExceptionally(thrown);
                    }

                    @Override
                    public void onCompleted() {}
                });
        requests.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
        List<String> found = names.get(5, TimeUnit.SECONDS);
        requests.onCompleted();
        return found;
    }
}
