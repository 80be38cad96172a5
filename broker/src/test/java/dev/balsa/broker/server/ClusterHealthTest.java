package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.fault.v1alpha1.DelayMessages;
import dev.balsa.proto.fault.v1alpha1.DropMessages;
import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.Pause;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.PartitionReplication;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReplicaProgress;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** The very first health check after a fault must report it, so these tests poll only for recovery. */
@Tag("long")
class ClusterHealthTest {
    private static final String SLOW_NETWORK = "slow-network";

    @TempDir
    Path directory;

    private final ScriptedDisk thirdDisk = new ScriptedDisk();
    private LocalBrokers brokers;

    @BeforeEach
    void start(TestInfo test) throws Exception {
        brokers = new LocalBrokers(directory, 3, 3).option("fault.injection.enable", "true");
        if (test.getTags().contains(SLOW_NETWORK)) {
            // Elections end promptly only if a round trip, here 500 ms, is far below this timeout (Raft paper, 5.6).
            brokers.option("election.timeout.ms", "2500");
        }
        brokers.start(1);
        brokers.start(2);
        brokers.start(3, thirdDisk);
        BrokerCalls.awaitReady(brokers);
        BrokerCalls.create(brokers, 1, "t", 1, 3);
        BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "first");
        awaitHealthy();
    }

    @AfterEach
    void stop() {
        thirdDisk.release();
        brokers.close();
    }

    private void awaitHealthy() {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() ->
                        assertEquals(List.of(), BrokerCalls.cluster(brokers, 1).getProblemsList()));
    }

    private ClusterServiceGrpc.ClusterServiceBlockingStub stub() {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(1)).withDeadlineAfter(10, TimeUnit.SECONDS);
    }

    private GetClusterResponse assertProblem(String kind, int broker) {
        GetClusterResponse cluster = stub().getCluster(GetClusterRequest.getDefaultInstance());
        assertFalse(cluster.getHealthy());
        assertTrue(
                cluster.getProblemsList().stream()
                        .anyMatch(problem -> problem.getKind().equals(kind) && problem.getBrokerId() == broker),
                cluster::toString);
        return cluster;
    }

    private void inject(int broker, Fault.Builder fault) {
        var _ = FaultServiceGrpc.newBlockingStub(brokers.channel(broker))
                .injectFault(InjectFaultRequest.newBuilder()
                        .setFault(fault)
                        .setLeaseMs(600_000)
                        .build());
    }

    @Test
    void deadBrokerLeadsNothing() {
        BrokerCalls.create(brokers, 1, "single", 3, 1);
        awaitHealthy();
        brokers.kill(3);

        GetClusterResponse cluster = assertProblem("BROKER_UNREACHABLE", 3);
        assertEquals(0, cluster.getBrokers(2).getLeaders());
        assertEquals(
                1,
                cluster.getLeaderlessList().stream()
                        .filter(partition -> partition.getTopic().equals("single"))
                        .count());
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> BrokerCalls.metadata(brokers, 1).getTopics(0).getPartitionsList().stream()
                        .noneMatch(partition -> partition.getLeader().getLeaderId() == 3));
    }

    @Test
    @Tag(SLOW_NETWORK)
    void transfersAndElectionsAreNotLeaderless() {
        var partitions = PartitionServiceGrpc.newBlockingStub(brokers.channel(1));
        var transfer = TransferLeadershipRequest.newBuilder()
                .setTarget(BrokerCalls.target("t", 0))
                .build();
        // The delay keeps each election open until the check has sampled the candidate.
        for (int id = 1; id <= 3; id++) {
            inject(
                    id,
                    Fault.newBuilder()
                            .setDelayMessages(DelayMessages.newBuilder().setDelayMs(250)));
        }
        for (int i = 0; i < 3; i++) {
            var _ = partitions.withDeadlineAfter(30, TimeUnit.SECONDS).transferLeadership(transfer);
            assertEquals(List.of(), BrokerCalls.cluster(brokers, 1).getLeaderlessList());
            awaitHealthy();
        }

        for (int id = 1; id <= 3; id++) {
            var _ = FaultServiceGrpc.newBlockingStub(brokers.channel(id))
                    .healFaults(HealFaultsRequest.getDefaultInstance());
        }
        int leader = stub().describeReplication(
                        DescribeReplicationRequest.newBuilder().setTopic("t").build())
                .getPartitions(0)
                .getLeaderId();
        brokers.kill(leader);
        GetClusterResponse cluster = BrokerCalls.cluster(brokers, leader % 3 + 1);
        assertEquals(List.of(), cluster.getLeaderlessList());
        assertFalse(cluster.toString().contains("cluster recover"), cluster::toString);
    }

    @Test
    void respondsWithOneControllerDeadAndOneFrozen() {
        brokers.kill(2);
        inject(3, Fault.newBuilder().setPause(Pause.getDefaultInstance()));

        GetClusterResponse cluster = assertProblem("NO_CONTROLLER", -1);
        assertEquals(
                List.of(true, false, false),
                cluster.getBrokersList().stream().map(ClusterBroker::getAlive).toList());
        assertEquals(List.of(BrokerCalls.target("t", 0)), cluster.getLeaderlessList());
        GetTopicRequest stale =
                GetTopicRequest.newBuilder().setName("t").setAllowStale(true).build();
        assertEquals(
                3,
                TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                        .withDeadlineAfter(5, TimeUnit.SECONDS)
                        .getTopic(stale)
                        .getReplicationFactor());
    }

    @Test
    void stalledDiskIsFoundInAnIdleCluster() {
        thirdDisk.hang();
        assertProblem("DISK_STALLED", 3);
        thirdDisk.release();
        awaitHealthy();
    }

    @Test
    void oneWayPartitionTakesTheReplicaOutOfSync() {
        inject(
                3,
                Fault.newBuilder()
                        .setDropMessages(DropMessages.newBuilder().setDirection(DropMessages.Direction.DIRECTION_OUT)));
        long offset = BrokerCalls.produceWithRetry(brokers, 1, "t", 0, "second").getBaseOffset();

        PartitionReplication partition = stub().describeReplication(
                        DescribeReplicationRequest.newBuilder().setTopic("t").build())
                .getPartitions(0);
        assertEquals(
                List.of("IN_SYNC", "IN_SYNC", "UNREACHABLE"),
                partition.getReplicasList().stream()
                        .map(ReplicaProgress::getState)
                        .toList());
        assertEquals(offset + 1, partition.getHighWatermark());
    }

    @Test
    void onlyABrokerThatIsReportedAsCutOffAcknowledgesWritesToADeletedTopic() {
        BrokerCalls.create(brokers, 1, "single", 3, 1);
        awaitHealthy();
        List<Integer> leaders = BrokerCalls.metadata(brokers, 1).getTopicsList().stream()
                .filter(topic -> topic.getName().equals("single"))
                .flatMap(topic -> topic.getPartitionsList().stream())
                .map(partition -> partition.getLeader().getLeaderId())
                .toList();
        int controller = BrokerCalls.cluster(brokers, 1).getControllerId();
        int isolated = controller % 3 + 1;
        int delayed = isolated % 3 + 1;
        inject(isolated, Fault.newBuilder().setDropMessages(DropMessages.getDefaultInstance()));
        inject(
                controller,
                Fault.newBuilder()
                        .setDelayMessages(
                                DelayMessages.newBuilder().addPeers(delayed).setDelayMs(200)));

        var _ = TopicServiceGrpc.newBlockingStub(brokers.channel(controller))
                .withDeadlineAfter(10, TimeUnit.SECONDS)
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("single").build());

        assertEquals(
                "UNKNOWN_TOPIC",
                BrokerCalls.produce(brokers, delayed, "single", leaders.indexOf(delayed), "late")
                        .getError()
                        .getReason());
        assertTrue(BrokerCalls.produce(brokers, isolated, "single", leaders.indexOf(isolated), "late")
                .hasAppended());
        assertFalse(BrokerCalls.cluster(brokers, controller).getHealthy());
        assertFalse(BrokerCalls.cluster(brokers, isolated).getHealthy());
    }

    @Test
    void anotherBrokerMayBeLostAsSoonAsAReplacedDiskIsHealthy() throws Exception {
        brokers.kill(3);
        brokers.replaceDisk(3);
        brokers.start(3);
        awaitHealthy();
        brokers.kill(1);

        BrokerCalls.produceWithRetry(brokers, 3, "t", 0, "last");
        assertEquals("first", BrokerCalls.fetchAll(brokers, 3, "t", 0).getFirst());
        BrokerCalls.create(brokers, 3, "needs-the-controller-quorum", 1, 1);
    }
}
