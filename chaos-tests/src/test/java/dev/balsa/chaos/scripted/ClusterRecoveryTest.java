package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.chaos.simulated.ScriptedBroker;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import dev.balsa.proto.v1.PartitionRecovery;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.RecoverClusterRequest;
import dev.balsa.proto.v1.RecoverClusterResponse;
import dev.balsa.proto.v1.TopicMetadata;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Recovery from a lost majority. Brokers 1 to 3 are the controllers. */
class ClusterRecoveryTest {
    private final ScriptedCluster cluster = new ScriptedCluster(5, 3).option("rollback.check.timeout.ms", "0");
    private final RecoverySteps steps = new RecoverySteps(cluster);

    @BeforeEach
    void start() {
        cluster.start(1, 2, 3);
        cluster.awaitHealthy();
        cluster.via(1).createTopic("triple", 1, 3);
        cluster.via(1).produce("triple", 0, "kept");
        cluster.awaitHealthy();
    }

    @Test
    void brokersWithDivergedReplicasAreNotLost() {
        cluster.start(4, 5);
        cluster.awaitHealthy();
        cluster.via(1).createTopicOn("split", List.of(4, 5, 3), Map.of());
        cluster.via(1).createTopicOn("intact", List.of(4, 5, 1), Map.of());
        cluster.eventually(() -> cluster.via(1).produce("intact", 0, "kept"));
        cluster.awaitHealthy();
        cluster.isolate(3);
        cluster.eventually(() -> cluster.via(1).produce("split", 0, "only on the majority"));
        cluster.advance(Duration.ofSeconds(5));
        List<ScriptedBroker> diverging = List.of(cluster.broker(4), cluster.broker(5));
        diverging.forEach(ScriptedBroker::expectHalts);
        cluster.broker(3).seizeLeadership("split-0");
        cluster.await(
                "broker 3 leads",
                () -> cluster.broker(3).replica("split-0").status().committedInTerm());
        cluster.heal();
        cluster.await(
                "the replicas have stopped",
                () -> diverging.stream().allMatch(broker -> broker.hasFile("topics/split-0/diverged")));
        cluster.kill(1, 2);
        cluster.advance(Duration.ofSeconds(10));

        assertEquals(List.of(1, 2), plan(3).getUnreachableBrokersList());
        cluster.via(3).recover(1, 2);

        assertEquals(List.of("kept"), cluster.retry(() -> cluster.via(3).values("intact", 0)));
        assertTrue(diverging.stream().allMatch(broker -> broker.hasFile("topics/split-0/diverged")));
    }

    @Test
    void twoWipedDisksLoseOnlyThePartitionsWithoutASurvivor() {
        cluster.via(1).createTopic("single", 3, 1);
        cluster.via(1).createTopic("double", 3, 2);
        List<TopicMetadata> topics = Stream.of("single", "double")
                .map(name -> cluster.via(1).topic(name).getTopic())
                .toList();
        for (TopicMetadata topic : topics) {
            IntStream.range(0, 3).forEach(number -> cluster.via(1).produce(topic.getName(), number, "old"));
        }
        cluster.via(1).commit("readers", "triple", 0, 1);
        cluster.awaitHealthy();
        cluster.kill(2, 3);
        steps.replace(2, 3);

        RecoverClusterResponse plan = plan(3);
        assertEquals(List.of(), plan.getUnreachableBrokersList());
        assertEquals(List.of(2, 3), planned(plan, "triple").getLostVotersList());
        assertEquals(1, planned(plan, "triple").getEndOffset());
        cluster.via(3).recover();
        cluster.awaitHealthy();

        assertEquals(1, cluster.via(3).committed("readers", "triple", 0));
        for (TopicMetadata topic : topics) {
            for (int number = 0; number < 3; number++) {
                cluster.via(1).produce(topic.getName(), number, "new");
                assertEquals(
                        topic.getPartitions(number).getReplicasList().contains(1)
                                ? List.of("old", "new")
                                : List.of("new"),
                        cluster.via(1).values(topic.getName(), number));
            }
        }
        cluster.kill(1);
        assertRecords(2, "kept");
    }

    @Test
    void nothingIsFencedWithoutALostMajorityAndTheOperatorsConsent() {
        List<String> incarnations = incarnations();
        cluster.kill(3);
        assertTrue(plan(2).getComplete());
        cluster.via(2).recover(3);

        cluster.kill(2);
        cluster.await(
                "nothing blocks the recovery",
                () -> plan(1).getPartitionsList().stream()
                        .allMatch(partition -> partition.getBlockedBy().isEmpty()));
        assertEquals(List.of(2, 3), plan(1).getUnreachableBrokersList());
        assertRejected("[2] are unreachable", 3);
        assertRejected("[1] are running", 1, 2, 3);

        cluster.start(2, 3);
        cluster.awaitHealthy();
        assertEquals(incarnations, incarnations());
    }

    @Test
    void returningMajorityCannotOverwriteTheRecoveredCluster() {
        cluster.kill(1);
        int lostEpoch = cluster.via(2).produce("triple", 0, "abandoned").getLeaderEpoch();
        long lostProducerId = cluster.via(2).newProducerId();
        cluster.kill(2, 3);
        cluster.start(1);
        cluster.via(1).recover(2, 3);
        assertTrue(cluster.via(1).produce("triple", 0, "recovered").getLeaderEpoch() > lostEpoch + 1000);
        assertTrue(cluster.via(1).newProducerId() > lostProducerId);

        // Worst case: the old majority elects leaders of its own before it can learn of the recovery.
        cluster.kill(1);
        cluster.start(2, 3);
        cluster.via(2).produce("triple", 0, "abandoned too");
        cluster.start(1);
        cluster.await(
                "the old majority is quarantined",
                () -> Stream.of(2, 3).allMatch(id -> cluster.broker(id).hasFile("quarantine")));
        cluster.awaitHealthy();

        cluster.kill(1);
        assertRecords(2, "kept", "recovered");
    }

    @Test
    void recoveredCopySparesTheCluster() {
        List<String> incarnations = incarnations();
        ScriptedBroker copy = killAllAndRecoverACopy();

        // Without broker 1, only the address tells the copy from a recovered original.
        cluster.start(2, 3);
        cluster.await(
                "the copy is reported",
                () -> Stream.of(2, 3)
                        .noneMatch(id -> cluster.broker(id).node().divergences().isEmpty()));
        cluster.via(2).produce("triple", 0, "later");
        cluster.start(1);
        cluster.awaitHealthy();

        assertEquals(incarnations, incarnations());
        assertRecords(1, "kept", "later");
        assertEquals(List.of("kept"), copy.client().values("triple", 0));
    }

    @Test
    void recoveredCopyCannotUseTheControllerOfItsOriginal() {
        ScriptedBroker copy = killAllAndRecoverACopy();
        copy.cutPower();
        cluster.start(2, 3);
        steps.awaitReady(2, 3);

        // Until the copy has elected itself, it sends its requests to the other controllers.
        copy.delaySyncs(Duration.ofHours(1));
        copy.launch();
        cluster.eventually(() -> {
            String error = initProducerError(copy);
            assertTrue(error.contains("has not been verified"), error);
        });

        assertEquals(
                "machine-1:9092",
                Objects.requireNonNull(cluster.broker(2).image().broker(1)).endpoint(ListenerProtocol.GRPC, "GRPC"));
    }

    @Test
    void copyOfARunningNodeKeepsItsDataAndStaysOut() {
        cluster.kill(1);
        ScriptedBroker copy = cluster.copyOf(1);
        cluster.start(1);
        cluster.awaitHealthy();

        steps.assertKeepsWaiting(copy, "older copy");

        assertFalse(copy.hasFile("quarantine"));
        assertRecords(1, "kept");
    }

    @Test
    void observerAheadOfTheSurvivingControllerIsTheSource() {
        cluster.kill(1);
        cluster.via(3).alterTopic("triple", "retention.ms", "-1");
        cluster.start(4, 5);
        steps.awaitReady(4, 5);
        cluster.kill(2, 3);
        cluster.start(1);

        RecoverClusterResponse plan = plan(1);
        assertTrue(planned(plan, "__metadata").getSourceBroker() >= 4, plan::toString);
        cluster.via(1).recover(2, 3);
        steps.replace(2, 3);
        cluster.awaitHealthy();

        assertEquals(
                Map.of("retention.ms", "-1"), cluster.via(1).topic("triple").getConfigsMap());
        assertRecords(1, "kept");
    }

    @Test
    void survivorThatCountsOnARemovedVoterIsRecovered() {
        cluster.start(4, 5);
        cluster.awaitHealthy();
        cluster.via(1).reassign("triple", 0, List.of(2, 3, 4));
        cluster.awaitHealthy();
        cluster.kill(3);
        cluster.via(1).reassign("triple", 0, List.of(4, 5));
        cluster.await(
                "broker 2 has deleted its replica", () -> !cluster.broker(2).hasFile("topics/triple-0"));
        cluster.kill(4, 5);
        cluster.start(3);

        cluster.via(1).recover(4, 5);

        steps.replace(4, 5);
        cluster.awaitHealthy();
        assertRecords(1, "kept");
    }

    @Test
    void brokersOutliveAllControllersAndReplicas() {
        cluster.start(4, 5);
        cluster.awaitHealthy();
        cluster.kill(1, 2, 3);

        assertEquals(-1, planned(plan(5), "triple").getSourceBroker());
        cluster.via(5).recover(1, 2, 3);
        cluster.via(5).produce("triple", 0, "fresh");
        steps.replace(1, 2, 3);
        cluster.awaitHealthy();

        assertRecords(4, "fresh");
    }

    @Test
    void recoveryContinuesAfterARestartAtEveryStep() {
        cluster.kill(2, 3);

        cluster.await("no partition is left to recover", () -> {
            cluster.kill(1);
            cluster.start(1);
            if (plan(1).getPartitionsCount() < 2) {
                steps.awaitReady(1);
            }
            return advanceRecovery(2, 3).getPartitionsCount() == 0;
        });

        cluster.via(1).recover(2, 3);
        assertRecords(1, "kept");
    }

    private ScriptedBroker killAllAndRecoverACopy() {
        cluster.kill(1, 2, 3);
        ScriptedBroker copy = cluster.copyOf(1);
        copy.launch();
        copy.client().recover(2, 3);
        return copy;
    }

    /** A success throws an exception that no enclosing wait retries. */
    private static String initProducerError(ScriptedBroker broker) {
        try {
            InitProducerResponse response = ProduceServiceGrpc.newBlockingStub(
                            broker.client().channel())
                    .initProducer(InitProducerRequest.getDefaultInstance());
            throw new IllegalStateException("The broker obtained a producer id: " + response);
        } catch (StatusRuntimeException expected) {
            return expected.toString();
        }
    }

    /** Retries, because a broker that has just started rejects the request until it has looked for its peers. */
    private RecoverClusterResponse plan(int via) {
        return cluster.retry(
                () -> MaintenanceServiceGrpc.newBlockingStub(cluster.via(via).channel())
                        .recoverCluster(RecoverClusterRequest.getDefaultInstance()));
    }

    private RecoverClusterResponse advanceRecovery(Integer... lost) {
        return MaintenanceServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .recoverCluster(RecoverClusterRequest.newBuilder()
                        .setExecute(true)
                        .addAllLostBrokers(List.of(lost))
                        .build());
    }

    private static PartitionRecovery planned(RecoverClusterResponse plan, String topic) {
        return plan.getPartitionsList().stream()
                .filter(one -> one.getTarget().getTopic().equals(topic))
                .findFirst()
                .orElseThrow(() -> new AssertionError(topic + " is not in the plan: " + plan));
    }

    private List<String> incarnations() {
        return cluster.via(1).health().getBrokersList().stream()
                .map(ClusterBroker::getIncarnation)
                .toList();
    }

    private void assertRecords(int via, String... expected) {
        assertEquals(List.of(expected), cluster.via(via).values("triple", 0));
    }

    private void assertRejected(String cause, Integer... lost) {
        String message = assertThrows(StatusRuntimeException.class, () -> advanceRecovery(lost))
                .toString();
        assertTrue(message.contains(cause), message);
    }
}
