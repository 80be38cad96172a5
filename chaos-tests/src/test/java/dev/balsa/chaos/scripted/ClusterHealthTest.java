package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.ClusterProblem;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.PartitionReplication;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ReplicaProgress;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The very first health check after a fault must report it, so these tests wait only for recovery. */
class ClusterHealthTest {
    private final ScriptedCluster cluster = new ScriptedCluster(3, 3);

    private void start() {
        cluster.startAll();
        cluster.via(1).createTopic("t", 1, 3);
        cluster.via(1).produce("t", 0, "first");
        cluster.awaitHealthy();
    }

    @Test
    void deadBrokerLeadsNothing() {
        start();
        cluster.via(1).createTopic("single", 3, 1);
        cluster.awaitHealthy();

        cluster.kill(3);

        GetClusterResponse health = assertProblem("BROKER_UNREACHABLE", 3);
        assertEquals(0, health.getBrokers(2).getLeaders());
        assertEquals(
                List.of("single"),
                health.getLeaderlessList().stream()
                        .map(TopicPartition::getTopic)
                        .toList());
        cluster.await(
                "the metadata names no dead leader",
                () -> cluster.via(1).metadata().getTopicsList().stream()
                        .flatMap(topic -> topic.getPartitionsList().stream())
                        .noneMatch(partition -> partition.getLeader().getLeaderId() == 3));
    }

    @Test
    void transfersAndElectionsAreNotLeaderless() {
        // Elections end promptly only if a round trip, here 500 ms, is far below this timeout (Raft paper, 5.6).
        cluster.option("election.timeout.ms", "2500");
        start();
        // The delay keeps each election open until the check has sampled the candidate.
        for (int id = 1; id <= 3; id++) {
            cluster.delay(id, id % 3 + 1, Duration.ofMillis(250));
            cluster.delay(id % 3 + 1, id, Duration.ofMillis(250));
        }
        for (int i = 0; i < 3; i++) {
            var _ = PartitionServiceGrpc.newBlockingStub(cluster.via(1).channel())
                    .transferLeadership(TransferLeadershipRequest.newBuilder()
                            .setTarget(partition("t", 0))
                            .build());
            assertEquals(List.of(), cluster.via(1).health().getLeaderlessList());
            cluster.awaitHealthy();
        }

        cluster.heal();
        int leader = replication().getLeaderId();
        cluster.kill(leader);
        GetClusterResponse health = cluster.via(leader % 3 + 1).health();
        assertEquals(List.of(), health.getLeaderlessList());
        assertFalse(health.toString().contains("cluster recover"), health::toString);
    }

    @Test
    void frequentTransfersBesideALaggingReplicaAreNotLeaderless() {
        start();
        transferTo(1);
        cluster.broker(3).delaySyncs(Duration.ofMinutes(1));
        cluster.via(1).produce("t", 0, "second");

        Future<GetClusterResponse> check = ClusterServiceGrpc.newFutureStub(
                        cluster.via(1).channel())
                .getCluster(GetClusterRequest.getDefaultInstance());
        // Each leader waits two seconds for broker 3, and is replaced before it reports.
        for (int next = 2; !check.isDone(); next = 3 - next) {
            cluster.advance(Duration.ofMillis(1300));
            transferTo(next);
        }

        GetClusterResponse health = check.resultNow();
        assertEquals(List.of(), health.getLeaderlessList(), health::toString);
        assertTrue(health.getUnderReplicatedList().contains(partition("t", 0)), health::toString);
    }

    private void transferTo(int broker) {
        var _ = PartitionServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .transferLeadership(TransferLeadershipRequest.newBuilder()
                        .setTarget(partition("t", 0))
                        .setToBroker(broker)
                        .build());
    }

    @Test
    void respondsWithOneControllerDeadAndOneFrozen() {
        start();
        cluster.kill(2);
        cluster.broker(3).freeze();

        GetClusterResponse health = assertProblem("NO_CONTROLLER", -1);
        assertEquals(
                List.of(true, false, false),
                health.getBrokersList().stream().map(ClusterBroker::getAlive).toList());
        assertEquals(List.of(partition("t", 0)), health.getLeaderlessList());
        GetTopicResponse stale = TopicServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .getTopic(GetTopicRequest.newBuilder()
                        .setName("t")
                        .setAllowStale(true)
                        .build());
        assertEquals(3, stale.getReplicationFactor());
    }

    @Test
    void stalledDiskIsFoundInAnIdleCluster() {
        start();
        cluster.broker(3).delaySyncs(Duration.ofSeconds(20));

        assertProblem("DISK_STALLED", 3);

        cluster.broker(3).delaySyncs(Duration.ZERO);
        cluster.awaitHealthy();
    }

    @Test
    void oneWayPartitionTakesTheReplicaOutOfSync() {
        start();
        cluster.cut(3, 1);
        cluster.cut(3, 2);
        long offset = cluster.via(1).produce("t", 0, "second").getBaseOffset();

        PartitionReplication partition = replication();
        assertEquals(
                List.of("IN_SYNC", "IN_SYNC", "UNREACHABLE"),
                partition.getReplicasList().stream()
                        .map(ReplicaProgress::getState)
                        .toList());
        assertEquals(offset + 1, partition.getHighWatermark());
    }

    @Test
    void onlyABrokerThatIsReportedAsCutOffAcknowledgesWritesToADeletedTopic() {
        start();
        cluster.via(1).createTopic("single", 3, 1);
        cluster.awaitHealthy();
        List<Integer> leaders = IntStream.range(0, 3)
                .mapToObj(number -> cluster.via(1).leader("single", number))
                .toList();
        int controller = cluster.via(1).health().getControllerId();
        int isolated = controller % 3 + 1;
        int delayed = isolated % 3 + 1;
        cluster.isolate(isolated);
        cluster.delay(controller, delayed, Duration.ofMillis(200));

        var _ = TopicServiceGrpc.newBlockingStub(cluster.via(controller).channel())
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("single").build());

        PartitionWriteResult rejected = cluster.via(delayed).tryProduce("single", leaders.indexOf(delayed), "late");
        assertEquals("UNKNOWN_TOPIC", rejected.getError().getReason());
        assertTrue(cluster.via(isolated)
                .tryProduce("single", leaders.indexOf(isolated), "late")
                .hasAppended());
        assertFalse(cluster.via(controller).health().getHealthy());
        assertFalse(cluster.via(isolated).health().getHealthy());
    }

    @Test
    void anotherBrokerMayBeLostAsSoonAsAReplacedDiskIsHealthy() {
        start();
        cluster.kill(3);
        cluster.broker(3).wipe();
        cluster.start(3);
        cluster.await(
                "broker 1 reports a healthy cluster",
                () -> cluster.via(1).health().getHealthy());

        cluster.kill(1);

        cluster.via(3).produce("t", 0, "last");
        assertEquals(List.of("first", "last"), cluster.via(3).values("t", 0));
        cluster.via(3).createTopic("needs-the-controller-quorum", 1, 1);
    }

    @Test
    void registeredCheckReachesTheVerdictOfAnotherBroker() {
        start();
        register(2, new HealthCheck() {
            @Override
            public List<Problem> checkBroker(int brokerId) {
                return List.of(
                        Problem.error("FAN_BROKEN", brokerId, "replace it"),
                        Problem.warning("FAN_LOUD", brokerId, "clean it"));
            }

            @Override
            public List<Problem> checkCluster(Cluster state) {
                return List.of(Problem.error(
                        "ROOM_HOT", Problem.CLUSTER, state.reports().size() + " brokers"));
            }
        });

        GetClusterResponse health = assertProblem("FAN_BROKEN", 2);
        assertEquals(List.of("FAN_BROKEN 2 replace it"), describe(health.getProblemsList()));
        assertEquals(List.of("FAN_LOUD 2 clean it"), describe(health.getWarningsList()));
        assertEquals(
                List.of("FAN_BROKEN 2 replace it", "ROOM_HOT -1 3 brokers"),
                describe(cluster.via(2).health().getProblemsList()));
    }

    @Test
    void checkThatHangsOrThrowsIsNotHealthy() {
        start();
        register(2, new HealthCheck() {
            @Override
            public Optional<Probe> startProbe(int brokerId) {
                return Optional.of(
                        new Probe(new CompletableFuture<>(), Problem.error("FAN_SILENT", brokerId, "no response")));
            }
        });
        assertProblem("FAN_SILENT", 2);

        register(3, new HealthCheck() {
            @Override
            public List<Problem> checkBroker(int brokerId) {
                throw new IllegalStateException("a bug in the check");
            }
        });
        assertProblem("BROKER_UNREACHABLE", 3);
    }

    @Test
    void probeThatThrowsOnTheAskedBrokerCountsAsItsMissingReport() {
        start();
        register(1, new HealthCheck() {
            @Override
            public Optional<Probe> startProbe(int brokerId) {
                throw new IllegalStateException("a bug in the check");
            }
        });
        assertProblem("BROKER_NOT_READY", 1);
    }

    private void register(int broker, HealthCheck check) {
        Objects.requireNonNull(cluster.broker(broker).node().broker())
                .healthChecks()
                .add(check);
    }

    private static List<String> describe(List<ClusterProblem> problems) {
        return problems.stream()
                .map(problem -> problem.getKind() + " " + problem.getBrokerId() + " " + problem.getMessage())
                .toList();
    }

    /** Also asserts that no failed broker holds the check up for long. */
    private GetClusterResponse assertProblem(String kind, int broker) {
        Duration start = cluster.elapsed();
        GetClusterResponse health = cluster.via(1).health();
        assertTrue(cluster.elapsed().minus(start).toSeconds() < 10);
        assertFalse(health.getHealthy());
        assertTrue(
                health.getProblemsList().stream()
                        .anyMatch(problem -> problem.getKind().equals(kind) && problem.getBrokerId() == broker),
                health::toString);
        return health;
    }

    private PartitionReplication replication() {
        return ClusterServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .describeReplication(
                        DescribeReplicationRequest.newBuilder().setTopic("t").build())
                .getPartitions(0);
    }
}
