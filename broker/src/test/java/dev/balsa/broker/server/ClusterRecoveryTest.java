package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.OffsetSpec;
import dev.balsa.client.admin.OffsetTarget;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.client.admin.RecoveryPlan;
import dev.balsa.client.admin.TopicDescription;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ForwardingFileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovery from a lost majority, on real brokers in this process. Brokers 1 to 3 are the controllers. */
@Tag("full")
class ClusterRecoveryTest extends RecoveryFixture {
    @TempDir
    private Path directory;

    @BeforeEach
    void startCluster() throws Exception {
        connect(new LocalBrokers(directory, 5, 3), 3, 2, 1, 5, 4);
        start(1, 2, 3);
        awaitHealthy();
        admin.createTopic(new NewTopic("triple", 1, 3, Map.of()));
        produce(1, "triple", 0, "kept");
        awaitHealthy();
    }

    @Test
    void twoWipedDisksLoseOnlyThePartitionsWithoutASurvivor() throws Exception {
        List<TopicDescription> topics = List.of(
                admin.createTopic(new NewTopic("single", 3, 1, Map.of())),
                admin.createTopic(new NewTopic("double", 3, 2, Map.of())));
        for (TopicDescription topic : topics) {
            topic.partitions().forEach(partition -> produce(1, topic.name(), partition.partition(), "old"));
        }
        admin.groups().resetOffsets("readers", List.of("triple"), List.of(), new OffsetTarget.Latest(), false);
        awaitHealthy();
        kill(2, 3);
        replace(2, 3);

        RecoveryPlan plan = admin.maintenance().planRecovery();
        assertEquals(List.of(), plan.unreachableBrokers());
        assertEquals(List.of(2, 3), planned(plan, "triple").lostVoters());
        assertEquals(1, planned(plan, "triple").endOffset());
        recover();
        awaitHealthy();

        assertEquals(Map.of(new TopicPartition("triple", 0), 1L), admin.groups().committed("readers"));
        for (TopicDescription topic : topics) {
            for (PartitionDescription partition : topic.partitions()) {
                produce(1, topic.name(), partition.partition(), "new");
                assertEquals(
                        partition.replicas().contains(1) ? List.of("old", "new") : List.of("new"),
                        BrokerCalls.fetchAll(brokers, 1, topic.name(), partition.partition()));
            }
        }
        kill(1);
        assertRecords(2, "kept");
    }

    @Test
    void nothingIsFencedWithoutALostMajorityAndTheOperatorsConsent() throws Exception {
        List<String> incarnations = incarnations();
        kill(3);
        assertTrue(admin.maintenance().planRecovery().complete());
        recover(3);

        kill(2);
        await().until(() -> admin.maintenance().planRecovery().partitions().stream()
                .allMatch(partition -> partition.blockedBy().isEmpty()));
        assertEquals(List.of(2, 3), admin.maintenance().planRecovery().unreachableBrokers());
        assertRejected("[2] are unreachable", List.of(3));
        assertRejected("[1] are running", List.of(1, 2, 3));

        start(2, 3);
        awaitHealthy();
        assertEquals(incarnations, incarnations());
    }

    @Test
    void returningMajorityCannotOverwriteTheRecoveredCluster() throws Exception {
        kill(1);
        int lostEpoch = produce(2, "triple", 0, "abandoned").getLeaderEpoch();
        long lostProducerId = producerId(2);
        kill(2, 3);
        start(1);
        recover(2, 3);
        assertTrue(produce(1, "triple", 0, "recovered").getLeaderEpoch() > lostEpoch + 1000);
        assertTrue(producerId(1) > lostProducerId);

        // Worst case: the old majority elects leaders of its own before it can learn of the recovery.
        kill(1);
        start(2, 3);
        produce(2, "triple", 0, "abandoned too");
        start(1);
        await().until(() -> Stream.of(2, 3)
                .allMatch(id -> Files.exists(brokers.directory(id).resolve("quarantine"))));
        awaitHealthy();

        kill(1);
        assertRecords(2, "kept", "recovered");
    }

    @Test
    void recoveredCopySparesTheCluster() throws Exception {
        List<String> incarnations = incarnations();
        kill(1, 2, 3);
        try (LocalBrokers copies = new LocalBrokers(directory.resolve("copies"), 3, 3);
                var copyAdmin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + copies.clientPort(1)))) {
            copy(brokers.directory(1), copies.directory(1));
            copies.start(1);
            await().until(() -> copyAdmin.maintenance().advanceRecovery(List.of(2, 3)), RecoveryPlan::complete);

            // Without broker 1, only the address tells the copy from a recovered original.
            start(2, 3);
            await().until(() -> Stream.of(2, 3)
                    .allMatch(id -> !brokers.node(id).divergences().isEmpty()));
            produce(2, "triple", 0, "later");
            start(1);
            awaitHealthy();
            assertEquals(incarnations, incarnations());
            assertRecords(1, "kept", "later");
            assertEquals(List.of("kept"), BrokerCalls.fetchAll(copies, 1, "triple", 0));
        }
    }

    @Test
    void recoveredCopyCannotUseTheControllerOfItsOriginal() throws Exception {
        kill(1, 2, 3);
        var syncs = new CompletableFuture<Void>();
        try (LocalBrokers copies = new LocalBrokers(directory.resolve("copies"), 3, 3);
                var copyAdmin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + copies.clientPort(1)))) {
            copy(brokers.directory(1), copies.directory(1));
            copies.start(1);
            await().until(() -> copyAdmin.maintenance().advanceRecovery(List.of(2, 3)), RecoveryPlan::complete);
            copies.stop(1);
            start(2, 3);
            awaitReady(2, 3);

            // Until the copy has elected itself, it sends its requests to the other controllers.
            try {
                copies.launch(1, copies.options(1), withDelayedJournal(syncs));
                await().until(() -> initProducerError(copies).contains("has not been verified"));
                assertEquals(
                        "127.0.0.1:" + brokers.clientPort(1),
                        Objects.requireNonNull(brokers.broker(2).image().broker(1))
                                .endpoint());
            } finally {
                syncs.complete(null);
            }
        }
    }

    private void awaitReady(Integer... ids) {
        await().until(() -> Stream.of(ids).allMatch(id -> brokers.node(id).isReady()));
    }

    private static String initProducerError(LocalBrokers cluster) {
        return assertThrows(
                        StatusRuntimeException.class,
                        () -> ProduceServiceGrpc.newBlockingStub(cluster.channel(1))
                                .withWaitForReady()
                                .withDeadlineAfter(Duration.ofSeconds(5))
                                .initProducer(InitProducerRequest.getDefaultInstance()))
                .getMessage();
    }

    private static FileIo withDelayedJournal(CompletableFuture<Void> released) {
        return new ForwardingFileIo(new NioFileIo()) {
            @Override
            protected FileHandle wrap(Path path, FileHandle file) {
                return new ForwardingFileHandle(file) {
                    @Override
                    public void force() throws IOException {
                        if (Thread.currentThread().getName().startsWith("balsa-journal")) {
                            released.join();
                        }
                        super.force();
                    }
                };
            }
        };
    }

    @Test
    void copyOfARunningNodeKeepsItsDataAndStaysOut() throws Exception {
        try (LocalBrokers copies = new LocalBrokers(directory.resolve("copies"), 3, 3)) {
            kill(1);
            copy(brokers.directory(1), copies.directory(1));
            start(1);
            awaitHealthy();

            Node copy = copies.launch(1, copies.options(1), new NioFileIo());
            await().until(() -> copy.waitingFor().contains("older copy"));
            assertFalse(Files.exists(copies.directory(1).resolve("quarantine")));
            assertRecords(1, "kept");
        }
    }

    @Test
    void observerAheadOfTheSurvivingControllerIsTheSource() throws Exception {
        kill(1);
        admin.alterTopic("triple", Map.of("retention.ms", "-1"), List.of());
        start(4, 5);
        BrokerCalls.awaitReady(brokers);
        kill(2, 3);
        start(1);

        RecoveryPlan plan = admin.maintenance().planRecovery();
        assertTrue(planned(plan, "__metadata").sourceBroker() >= 4, plan::toString);
        recover(2, 3);
        replace(2, 3);
        awaitHealthy();
        assertEquals(Map.of("retention.ms", "-1"), admin.describeTopic("triple").configs());
        assertRecords(1, "kept");
    }

    @Test
    void brokersOutliveAllControllersAndReplicas() throws Exception {
        start(4, 5);
        BrokerCalls.awaitReady(brokers);
        awaitHealthy();
        kill(1, 2, 3);

        assertEquals(-1, planned(admin.maintenance().planRecovery(), "triple").sourceBroker());
        recover(1, 2, 3);
        produce(5, "triple", 0, "fresh");
        replace(1, 2, 3);
        awaitHealthy();
        assertRecords(4, "fresh");
    }

    @Test
    void recoveryContinuesAfterARestartAtEveryStep() throws Exception {
        kill(2, 3);
        await().until(() -> {
            kill(1);
            start(1);
            if (admin.maintenance().planRecovery().partitions().size() < 2) {
                BrokerCalls.awaitReady(brokers);
            }
            return admin.maintenance()
                    .advanceRecovery(List.of(2, 3))
                    .partitions()
                    .isEmpty();
        });
        recover(2, 3);
        assertRecords(1, "kept");
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    private List<String> incarnations() {
        return admin.describeCluster().brokers().stream()
                .map(BrokerDescription::incarnation)
                .toList();
    }

    /** Waits for a leader first, so that no retry writes the record twice. */
    private Appended produce(int via, String topic, int partition, String value) {
        admin.listOffset(new TopicPartition(topic, partition), new OffsetSpec.Latest());
        return BrokerCalls.produceWithRetry(brokers, via, topic, partition, value);
    }

    private long producerId(int via) {
        var stub = ProduceServiceGrpc.newBlockingStub(brokers.channel(via));
        return await().ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(
                        () -> stub.initProducer(InitProducerRequest.getDefaultInstance())
                                .getProducerId(),
                        id -> id > 0);
    }

    private void assertRecords(int via, String... expected) {
        await().ignoreExceptionsMatching(BrokerCalls::isUnavailable)
                .untilAsserted(() -> assertEquals(List.of(expected), BrokerCalls.fetchAll(brokers, via, "triple", 0)));
    }

    private void assertRejected(String cause, List<Integer> lost) {
        String message = assertThrows(
                        BalsaException.class, () -> admin.maintenance().advanceRecovery(lost))
                .toString();
        assertTrue(message.contains(cause), message);
    }

    private static RecoveryPlan.Partition planned(RecoveryPlan plan, String topic) {
        return plan.partitions().stream()
                .filter(one -> one.partition().topic().equals(topic))
                .findFirst()
                .orElseThrow();
    }
}
