package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.AddControllerRequest;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.DecommissionBrokerRequest;
import dev.balsa.proto.v1.DescribeQuorumRequest;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.QuorumReplica;
import dev.balsa.proto.v1.RemoveControllerRequest;
import dev.balsa.proto.v1.UndrainBrokerRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replaces every initial controller while all nodes keep their original {@code controller.quorum.voters}. */
class ControllerReplacementTest {
    private final ScriptedCluster cluster = new ScriptedCluster(4, 1).option("rollback.check.timeout.ms", "0");
    private final RecoverySteps steps = new RecoverySteps(cluster);

    /** Receives the requests that change or describe the controllers. */
    private int operatorBroker = 2;

    @Test
    void nodesFindTheClusterAfterAllInitialControllersHaveLeft() {
        cluster.startAll();
        awaitMembers(1, List.of(1, 2, 3, 4), List.of(1));
        cluster.via(1).createTopic("t", 1, 1);
        cluster.via(1).produce("t", 0, "first");

        brokerMissesTheReplacementOfTheOnlyControllerThatItKnows();
        controllerMissesItsOwnRemoval();
        emptyDiskJoinsAlthoughItsConfigurationNamesOnlyADecommissionedNode();
        deadBrokerLearnsOfItsDecommissionFromItsPeers();
        idOfTheInitialControllerIsReused();

        assertEquals(List.of("first"), cluster.via(1).values("t", 0));
    }

    /** Node 3 meets the restored controller while its own log still names the former one. */
    @Test
    void nodeThatMissedTheReplacementIsQuarantinedAfterFollowingARestoredController() {
        cluster.startAll();
        awaitMembers(1, List.of(1, 2, 3, 4), List.of(1));
        cluster.kill(3);
        addController(2);
        removeController(1);
        cluster.eventually(() -> assertEquals(List.of(2), voters()));
        cluster.kill(2);
        cluster.broker(2).snapshotDisk();
        cluster.start(2);
        addController(1);
        cluster.eventually(() -> assertEquals(List.of(1, 2), voters()));
        cluster.via(2).createTopic("lost", 1, 1);
        cluster.isolate(1);
        cluster.kill(2, 4);

        cluster.broker(2).restoreDisk();
        cluster.start(2, 3);
        steps.awaitReady(2, 3);
        cluster.via(3).createTopic("fork", 1, 1);
        cluster.heal();

        cluster.await(
                "node 3 reports its forked metadata log",
                () -> !cluster.broker(3).node().divergences().isEmpty());
    }

    /** The restore undoes a replacement, so the operator repeats it. Then no node names the restored one as a voter. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void partnerThatHasReplacedTheRestoredControllerIsQuarantined(boolean restartsBeforeItMeetsAWitness) {
        forkAndQuarantineThirdNode(restartsBeforeItMeetsAWitness);
        cluster.eventually(() -> cluster.via(2).produce("kept", 0, "after"));
    }

    /** The quarantine may hold the only copy of acknowledged records, and its report would leave with the broker. */
    @Test
    void decommissionWaitsUntilTheOperatorHasResolvedADivergence() {
        awaitOnlyAQuarantineOnThirdNode();

        decommission(3, /* force= */ true);
        assertDivergenceOfThirdNodeOutlastsAControllerRestart();

        assertEquals("the broker was decommissioned", cluster.broker(3).exitsAfter(this::removeQuarantineOfThirdNode));
    }

    @Test
    void decommissionWaitsForADivergedBrokerThatIsDownUnlessItIsForced() {
        awaitOnlyAQuarantineOnThirdNode();
        // The cancellation also ends the override.
        decommission(3, /* force= */ true);
        cluster.eventually(() -> membership()
                .undrainBroker(UndrainBrokerRequest.newBuilder().setBrokerId(3).build()));
        decommission(3);
        cluster.advance(Duration.ofSeconds(5));
        cluster.kill(3);
        assertDivergenceOfThirdNodeOutlastsAControllerRestart();

        decommission(3, /* force= */ true);
        cluster.eventually(() -> assertEquals(List.of(), cluster.via(2).health().getProblemsList()));
    }

    @Test
    void forcedDecommissionOfARunningBrokerDoesNotApplyToALaterOutage() {
        awaitOnlyAQuarantineOnThirdNode();
        decommission(3, /* force= */ true);
        cluster.advance(Duration.ofSeconds(5));

        cluster.kill(3);

        assertDivergenceOfThirdNodeOutlastsAControllerRestart();
    }

    @Test
    void divergenceEndsWhenTheBrokerReturnsWithoutItsQuarantine() {
        awaitOnlyAQuarantineOnThirdNode();
        cluster.advance(Duration.ofSeconds(5));
        cluster.kill(3);
        awaitDivergenceOfThirdNode();
        removeQuarantineOfThirdNode();
        cluster.start(3);
        steps.awaitReady(3);
        cluster.advance(Duration.ofSeconds(5));

        cluster.kill(3);
        decommission(3);
        cluster.eventually(() -> assertEquals(List.of(), cluster.via(2).health().getProblemsList()));
    }

    private void awaitOnlyAQuarantineOnThirdNode() {
        forkAndQuarantineThirdNode(false);
        operatorBroker = 2;
        cluster.eventually(() -> assertEquals(
                List.of("DIVERGED"),
                cluster.via(2).health().getProblemsList().stream()
                        .map(problem -> problem.getKind())
                        .distinct()
                        .toList()));
        steps.awaitReady(3);
    }

    private void removeQuarantineOfThirdNode() {
        ScriptedBroker broker = cluster.broker(3);
        try {
            broker.disk().rename(broker.path("quarantine"), Path.of("/reviewed"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void assertDivergenceOfThirdNodeOutlastsAControllerRestart() {
        cluster.advance(Duration.ofSeconds(30));
        awaitDivergenceOfThirdNode();
        cluster.kill(2);
        cluster.start(2);
        cluster.advance(Duration.ofSeconds(30));
        awaitDivergenceOfThirdNode();
    }

    private void awaitDivergenceOfThirdNode() {
        cluster.eventually(() -> assertTrue(cluster.via(2).health().getProblemsList().stream()
                .anyMatch(problem -> problem.getKind().equals("DIVERGED") && problem.getBrokerId() == 3)));
        assertTrue(cluster.via(2).health().getBrokersList().stream().anyMatch(broker -> broker.getId() == 3));
    }

    private void forkAndQuarantineThirdNode(boolean restartsBeforeItMeetsAWitness) {
        cluster.startAll();
        awaitMembers(1, List.of(1, 2, 3, 4), List.of(1));
        cluster.kill(1, 3);
        cluster.broker(1).snapshotDisk();
        cluster.start(1);
        replaceFirstControllerWith(2);
        cluster.via(2).createTopicOn("kept", List.of(2), Map.of());
        cluster.kill(1, 2, 4);

        cluster.broker(1).restoreDisk();
        cluster.start(1, 3);
        replaceFirstControllerWith(3);
        cluster.via(3).createTopicOn("fork", List.of(3), Map.of());
        if (restartsBeforeItMeetsAWitness) {
            cluster.kill(1, 3);
            cluster.start(3);
            steps.awaitReady(3);
        }
        cluster.start(2, 4);

        cluster.await(
                "node 3 reports its forked metadata log",
                () -> !cluster.broker(3).node().divergences().isEmpty());
    }

    private void replaceFirstControllerWith(int id) {
        operatorBroker = id;
        addController(id);
        removeController(1);
        cluster.eventually(() -> assertEquals(List.of(id), voters()));
    }

    private void brokerMissesTheReplacementOfTheOnlyControllerThatItKnows() {
        cluster.kill(4);
        addController(2);
        removeController(1);
        assertEquals("the broker was decommissioned", cluster.broker(1).exitsAfter(() -> decommission(1)));
        assertStartIsRejected(1);
        cluster.start(4);
        awaitMembers(4, List.of(2, 3, 4), List.of(2));
    }

    private void controllerMissesItsOwnRemoval() {
        addController(3);
        addController(4);
        awaitMembers(2, List.of(2, 3, 4), List.of(2, 3, 4));
        cluster.kill(4);
        removeController(4);
        cluster.await("the quorum has two voters", () -> voters().size() == 2);
        cluster.kill(2, 3);
        cluster.start(2, 3, 4);
        awaitMembers(4, List.of(2, 3, 4), List.of(2, 3));
    }

    private void emptyDiskJoinsAlthoughItsConfigurationNamesOnlyADecommissionedNode() {
        cluster.kill(4);
        steps.replace(4);
        awaitMembers(4, List.of(2, 3, 4), List.of(2, 3));
    }

    private void deadBrokerLearnsOfItsDecommissionFromItsPeers() {
        cluster.kill(4);
        decommission(4);
        awaitMembers(2, List.of(2, 3), List.of(2, 3));
        assertStartIsRejected(4);
    }

    private void idOfTheInitialControllerIsReused() {
        String voters = "2@" + cluster.broker(2).peerAddress() + ",3@"
                + cluster.broker(3).peerAddress();
        cluster.broker(1).option("controller.quorum.voters", voters);
        steps.replace(1);
        awaitMembers(3, List.of(1, 2, 3), List.of(2, 3));
    }

    private void assertStartIsRejected(int id) {
        String reason = cluster.broker(id).exitsAfter(cluster.broker(id)::launch);
        assertTrue(reason.contains("ConfigException") && reason.contains("decommissioned"), reason);
    }

    private void awaitMembers(int via, List<Integer> brokers, List<Integer> controllers) {
        cluster.eventually(() -> {
            GetClusterResponse health = cluster.via(via).health();
            assertEquals(List.of(), health.getProblemsList());
            assertEquals(
                    brokers,
                    health.getBrokersList().stream().map(ClusterBroker::getId).toList());
            assertEquals(
                    controllers,
                    health.getBrokersList().stream()
                            .filter(ClusterBroker::getControllerVoter)
                            .map(ClusterBroker::getId)
                            .toList());
        });
    }

    private List<Integer> voters() {
        return ClusterServiceGrpc.newBlockingStub(cluster.via(operatorBroker).channel())
                .describeQuorum(DescribeQuorumRequest.getDefaultInstance())
                .getReplicasList()
                .stream()
                .filter(QuorumReplica::getVoter)
                .map(QuorumReplica::getBrokerId)
                .sorted()
                .toList();
    }

    private void addController(int id) {
        cluster.eventually(() -> membership()
                .addController(AddControllerRequest.newBuilder().setBrokerId(id).build()));
    }

    private void removeController(int id) {
        cluster.eventually(() -> membership()
                .removeController(
                        RemoveControllerRequest.newBuilder().setBrokerId(id).build()));
    }

    private void decommission(int id) {
        decommission(id, /* force= */ false);
    }

    private void decommission(int id, boolean force) {
        cluster.eventually(() -> membership()
                .decommissionBroker(DecommissionBrokerRequest.newBuilder()
                        .setBrokerId(id)
                        .setForce(force)
                        .build()));
    }

    private MembershipServiceGrpc.MembershipServiceBlockingStub membership() {
        return MembershipServiceGrpc.newBlockingStub(cluster.via(operatorBroker).channel());
    }
}
