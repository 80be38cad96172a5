package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.proto.fault.v1alpha1.Fault;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.HealFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.InjectFaultRequest;
import dev.balsa.proto.fault.v1alpha1.ListFaultsRequest;
import dev.balsa.proto.fault.v1alpha1.Pause;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.DescribeReplicationRequest;
import dev.balsa.proto.v1.DrainBrokerRequest;
import dev.balsa.proto.v1.ElectionCause;
import dev.balsa.proto.v1.GetActivityRequest;
import dev.balsa.proto.v1.GetActivityResponse;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.GroupListing;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ListDataDirectoriesRequest;
import dev.balsa.proto.v1.ListElectionsRequest;
import dev.balsa.proto.v1.ListElectionsResponse;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TopicActivity;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inspects a whole cluster through one broker. */
@Tag("full")
class ClusterActivityTest {
    @TempDir
    Path directory;

    private LocalBrokers brokers;

    @BeforeEach
    void start() throws Exception {
        brokers = new LocalBrokers(directory, 3, /* voters= */ 1)
                .option("fault.injection.enable", "true")
                .option("auto.leader.rebalance.enable", "true")
                .option("leader.rebalance.delay.ms", "1000")
                .option("election.timeout.ms", "5000");
        for (int id = 1; id <= 3; id++) {
            launch(id);
        }

        // The unnamed service reports liveness, which precedes the broker's registration.
        var readiness = HealthCheckRequest.newBuilder().setService("readiness").build();
        for (int id : brokers.runningIds()) {
            eventually(() -> assertNotNull(brokers.node(id).broker()));
            var health = HealthGrpc.newBlockingStub(brokers.channel(id));
            eventually(() -> assertEquals(
                    HealthCheckResponse.ServingStatus.SERVING,
                    health.check(readiness).getStatus()));
        }
        BrokerCalls.create(brokers, 1, "t", 3, 3);
        eventually(() -> assertEquals(List.of(), BrokerCalls.cluster(brokers, 1).getProblemsList()));
    }

    private void launch(int id) throws Exception {
        brokers.launch(id, Map.of("http.listener", "127.0.0.1:" + brokers.frontEndPort(id)));
    }

    @AfterEach
    void stop() {
        brokers.close();
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(90))
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .untilAsserted(assertion);
    }

    private ClusterServiceGrpc.ClusterServiceBlockingStub cluster(int via) {
        return ClusterServiceGrpc.newBlockingStub(brokers.channel(via)).withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    private void assertReportedByAll(String topic, ElectionCause cause) {
        var request = ListElectionsRequest.newBuilder().setTopic(topic).build();
        for (int via : brokers.runningIds()) {
            ListElectionsResponse elections = cluster(via).listElections(request);
            assertTrue(
                    elections.getBurstsList().stream().anyMatch(burst -> burst.getCause() == cause),
                    () -> "broker " + via + " lacks " + cause + ": " + elections);
        }
    }

    @Test
    void brokersWithAndWithoutAReplicaReportTheCause() {
        int preferred = BrokerCalls.create(brokers, 1, "pair", 1, 2)
                .getTopic()
                .getPartitions(0)
                .getReplicas(0);
        eventually(() -> assertReportedByAll("pair", ElectionCause.ELECTION_CAUSE_NEW_PARTITION));
        awaitLeader(preferred);

        var transfer = TransferLeadershipRequest.newBuilder()
                .setTarget(BrokerCalls.target("pair", 0))
                .build();
        eventually(
                () -> PartitionServiceGrpc.newBlockingStub(brokers.channel(1)).transferLeadership(transfer));
        eventually(() -> assertReportedByAll("pair", ElectionCause.ELECTION_CAUSE_OPERATOR));
        eventually(() -> assertReportedByAll("pair", ElectionCause.ELECTION_CAUSE_BALANCING));

        var drain = DrainBrokerRequest.newBuilder()
                .setBrokerId(preferred)
                .setForce(true)
                .build();
        eventually(
                () -> MembershipServiceGrpc.newBlockingStub(brokers.channel(1)).drainBroker(drain));
        eventually(() -> assertReportedByAll("", ElectionCause.ELECTION_CAUSE_DRAIN));
    }

    private void awaitLeader(int id) {
        var request = DescribeReplicationRequest.newBuilder().setTopic("pair").build();
        eventually(() -> assertEquals(
                id, cluster(1).describeReplication(request).getPartitions(0).getLeaderId()));
    }

    @Test
    void reportsSizesLagAndHistoryAfterTheOnlyControllerHasDied() {
        int partition = BrokerCalls.metadata(brokers, 1).getTopics(0).getPartitionsList().stream()
                .filter(one -> one.getReplicas(0) == 2)
                .findFirst()
                .orElseThrow()
                .getPartition();
        BrokerCalls.create(brokers, 1, "other", 1, 3);
        commit("Billing", "t", partition);
        commit("audit", "other", 0);
        eventually(() -> {
            GetClusterResponse all = describe();
            assertTrue(all.getTopicDetailsCount() >= 2, "broker 3 lags in the metadata");
            assertEquals(2, all.getTopicDetails(1).getPartitions(partition).getLeaderId());
            assertTrue(all.getHealthy());
        });
        brokers.kill(1);
        long records =
                BrokerCalls.produceWithRetry(brokers, 2, "t", partition, "a").getBaseOffset() + 1;

        eventually(() -> {
            List<GroupListing> consumers =
                    groups(ListGroupsRequest.newBuilder().setTopic("t").setIncludeLag(true));
            assertEquals(
                    List.of("Billing"),
                    consumers.stream().map(GroupListing::getGroup).toList());
            assertEquals(records, consumers.getFirst().getLag().getLagRecords());
            assertTrue(consumers.getFirst().getLag().getLagMs() > 0);
            assertEquals(
                    2,
                    groups(ListGroupsRequest.newBuilder().setIncludeLag(true)).size());
            assertEquals(
                    1,
                    groups(ListGroupsRequest.newBuilder().setNameContains("bILL"))
                            .size());
        });
        eventually(() -> {
            GetActivityResponse activity = cluster(3).getActivity(GetActivityRequest.getDefaultInstance());
            assertEquals(
                    List.of(false, true, true),
                    activity.getBrokersList().stream()
                            .map(one -> one.getError().isEmpty())
                            .toList());
            assertEquals(
                    List.of("t"),
                    activity.getTopicsList().stream()
                            .map(TopicActivity::getTopic)
                            .toList());
            assertEquals(
                    List.of((float) records, 0f),
                    activity.getGroupsList().stream()
                            .map(one -> one.getLagRecordsList().getLast())
                            .toList());
            assertTrue(activity.getBrokers(0).getReplicaLagEntriesList().getLast() > 0);
            assertTrue(Collections.max(activity.getBrokers(1).getFsyncMsList()) > 0);
        });
        eventually(() -> {
            GetClusterResponse all = describe();
            assertEquals(-1, all.getBrokers(0).getSizeBytes());
            assertEquals(records, all.getTopicDetails(1).getRecords());
            assertTrue(all.getTopicDetails(1).getSizeBytes() > 0);
        });
    }

    private GetClusterResponse describe() {
        return cluster(3)
                .getCluster(GetClusterRequest.newBuilder()
                        .setIncludePartitions(true)
                        .build());
    }

    private List<GroupListing> groups(ListGroupsRequest.Builder request) {
        return GroupServiceGrpc.newBlockingStub(brokers.channel(3))
                .listGroups(request.build())
                .getGroupsList();
    }

    private void commit(String group, String topic, int partition) {
        var request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(BrokerCalls.target(topic, partition))
                        .setOffset(0))
                .build();
        eventually(() -> assertFalse(OffsetServiceGrpc.newBlockingStub(brokers.channel(1))
                .commitOffsets(request)
                .getOffsets(0)
                .hasError()));
    }

    @Test
    void inspectsPausesAndHealsAnotherBroker() {
        var directories = ListDataDirectoriesRequest.newBuilder().setBrokerId(2).build();
        assertEquals(
                cluster(2).listDataDirectories(directories).getDirectories(0).getPath(),
                cluster(1).listDataDirectories(directories).getDirectories(0).getPath());

        var faults = FaultServiceGrpc.newBlockingStub(brokers.channel(1)).withDeadlineAfter(60, TimeUnit.SECONDS);
        var pause = InjectFaultRequest.newBuilder()
                .setBrokerId(2)
                .setLeaseMs(600_000)
                .setFault(Fault.newBuilder().setPause(Pause.getDefaultInstance()));
        long id = faults.injectFault(pause.build()).getFault().getId();
        assertEquals(
                0, faults.listFaults(ListFaultsRequest.getDefaultInstance()).getFaultsCount());
        assertEquals(
                1,
                faults.listFaults(ListFaultsRequest.newBuilder().setBrokerId(2).build())
                        .getFaultsCount());
        assertEquals(
                List.of(id),
                faults.healFaults(HealFaultsRequest.newBuilder().setBrokerId(2).build())
                        .getHealedIdsList());
    }
}
