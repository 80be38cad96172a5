package dev.balsa.broker.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.controller.ControllerCommand.AddPartitions;
import dev.balsa.broker.controller.ControllerCommand.AllocateProducerIds;
import dev.balsa.broker.controller.ControllerCommand.AlterTopic;
import dev.balsa.broker.controller.ControllerCommand.CreateTopic;
import dev.balsa.broker.controller.ControllerCommand.DeleteTopic;
import dev.balsa.broker.controller.ControllerCommand.ReassignPartition;
import dev.balsa.broker.controller.ControllerCommand.RegisterBroker;
import dev.balsa.broker.controller.ControllerCommand.ReportReplicas;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.MetadataSize;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.BackupManifest;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.v1.BackupJobState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.testing.Copy;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandEvaluatorTest {
    private final Set<Integer> alive = new TreeSet<>();
    private final CommandEvaluator evaluator = new CommandEvaluator(
            Copy.of(ControllerSettings.DEFAULT)
                    .with(ControllerSettings::options, BrokerSettings.OPTIONS)
                    .build(),
            alive::contains,
            this::nextId,
            List.of(1, 2, 3));
    private MetadataImage image = MetadataImage.EMPTY;
    private long lastId;

    private UUID nextId() {
        return new UUID(0, ++lastId);
    }

    @BeforeEach
    void threeBrokers() throws FailureException {
        for (int id = 1; id <= 3; id++) {
            register(broker(id, id));
            alive.add(id);
        }
    }

    private static BrokerRegistration broker(int id, long incarnation) {
        return new BrokerRegistration(id, new UUID(id, incarnation), "h:" + id, "p:" + id, "", false);
    }

    private static CreateTopic topic(String name, int partitions, int replicationFactor) {
        return new CreateTopic(name, partitions, replicationFactor, Map.of(), false);
    }

    private CommandResult execute(ControllerCommand command) throws FailureException {
        CommandDecision decision = evaluator.evaluate(image, command);
        image = new ImageBuilder(image).applyAll(decision.records()).image();
        return decision.result();
    }

    private void register(BrokerRegistration broker) throws FailureException {
        execute(new RegisterBroker(broker));
    }

    private void assertRejected(ErrorReason reason, ControllerCommand command) {
        FailureException error = assertThrows(FailureException.class, () -> evaluator.evaluate(image, command));
        assertEquals(reason, error.failure().reason(), error.failure().message());
        assertTrue(error.failure().definitelyNotWritten());
    }

    @Test
    void optionsBeyondTheirReserveCanOnlyShrink() throws FailureException {
        BrokerLiveness live = new BrokerLiveness(() -> 0, 1, () -> new BrokerCapacity(100, 9));
        CommandEvaluator limited =
                new CommandEvaluator(ControllerSettings.DEFAULT, live, this::nextId, List.of(1, 2, 3));
        String option = "leader.replication.throttled.replicas";
        String large = IntStream.range(0, 3_000).mapToObj(i -> i + ":1").collect(Collectors.joining(","));
        for (int i = 0; MetadataSize.ofOptions(image) <= 1 << 20; i++) {
            execute(topic("t" + i, 200, 1));
            execute(new ControllerCommand.AlterTopic("t" + i, Map.of(option, large), List.of(), false));
        }

        var more = new ControllerCommand.AlterTopic("t0", Map.of("segment.ms", "1000"), List.of(), false);
        FailureException full = assertThrows(FailureException.class, () -> limited.evaluate(image, more));
        assertEquals("metadata-memory", full.failure().metadata().get("limit"));
        limited.evaluate(image, new ControllerCommand.AlterTopic("t0", Map.of(option, "0:1"), List.of(), false));
    }

    @Test
    void oneLargeTopicCannotUseUpTheReserve() throws FailureException {
        BrokerLiveness live = new BrokerLiveness(() -> 0, 1, () -> new BrokerCapacity(1_000, 200));
        alive.forEach(live::onHeartbeat);
        CommandEvaluator limited =
                new CommandEvaluator(ControllerSettings.DEFAULT, live, this::nextId, List.of(1, 2, 3));
        execute(topic("a", 1, 3));
        execute(new ControllerCommand.AlterTopic("a", Map.of("retention.ms", "1"), List.of(), false));

        FailureException full = assertThrows(FailureException.class, () -> limited.evaluate(image, topic("b", 199, 3)));
        assertEquals("metadata-memory", full.failure().metadata().get("limit"));
    }

    @Test
    void fullMetadataStillAdmitsOptions() throws FailureException {
        BrokerLiveness live = new BrokerLiveness(() -> 0, 1, () -> new BrokerCapacity(100, 9));
        CommandEvaluator limited =
                new CommandEvaluator(ControllerSettings.DEFAULT, live, this::nextId, List.of(1, 2, 3));
        execute(topic("a", 9, 3));
        execute(new ControllerCommand.AlterTopic("a", Map.of("retention.ms", "1000"), List.of(), false));

        var more = new ControllerCommand.AlterTopic("a", Map.of("segment.ms", "1000"), List.of(), false);
        limited.evaluate(image, more);
        limited.evaluate(
                image, new ControllerCommand.AlterTopic("a", Map.of("retention.ms", "2000"), List.of(), false));
        limited.evaluate(image, new ControllerCommand.AlterTopic("a", Map.of(), List.of("retention.ms"), false));
        limited.evaluate(image, new ControllerCommand.DeleteTopic("a"));
    }

    @Test
    void rejectsPartitionsThatABrokerHasNoRoomFor() throws FailureException {
        BrokerLiveness live = new BrokerLiveness(() -> 0, 1, () -> new BrokerCapacity(100, 200));
        alive.forEach(live::onHeartbeat);
        live.onCapacityReported(2, new BrokerCapacity(10, 1_000));
        CommandEvaluator limited =
                new CommandEvaluator(ControllerSettings.DEFAULT, live, this::nextId, List.of(1, 2, 3));
        execute(topic("a", 9, 3));

        limited.evaluate(image, topic("fits", 1, 3));
        limited.evaluate(image, topic("spread", 3, 1));
        limited.evaluate(image, new ControllerCommand.CreateInternalTopic("__groups", 16, 3));
        Map.of(
                        topic("b", 2, 3),
                        "broker 2 would host 11 replicas, but its heap and journal hold 10",
                        new ControllerCommand.AddPartitions("a", 11),
                        "broker 2 would host 11 replicas",
                        topic("c", 192, 1),
                        "the heap of node 1 holds the metadata of 200")
                .forEach((command, expected) -> {
                    FailureException error =
                            assertThrows(FailureException.class, () -> limited.evaluate(image, command));
                    assertEquals(ErrorReason.INVALID_PARTITIONS, error.failure().reason());
                    assertTrue(error.failure().message().contains(expected), error.failure()::message);
                });
    }

    @Test
    void createsTopicWithUniqueId() throws FailureException {
        CommandResult.TopicChanged result =
                assertInstanceOf(CommandResult.TopicChanged.class, execute(topic("logs", 6, 3)));
        assertEquals(image.topic("logs"), result.topic());
        assertEquals(6, result.topic().partitions().size());
        assertTrue(result.warnings().isEmpty());
        execute(new DeleteTopic("logs"));
        execute(topic("logs", 6, 3));
        TopicImage again = requireNonNull(image.topic("logs"));
        assertNotEquals(result.topic().id(), again.id());
        assertEquals(7, again.partitions().getFirst().group().value());
    }

    @Test
    void defaultsToOnePartitionAndUpToThreeReplicas() throws FailureException {
        execute(topic("a", 0, 0));
        assertEquals(3, requireNonNull(image.topic("a")).replicationFactor());
        assertEquals(1, requireNonNull(image.topic("a")).partitions().size());

        CommandEvaluator alone =
                new CommandEvaluator(ControllerSettings.DEFAULT, alive::contains, this::nextId, List.of(1));
        MetadataImage one = new ImageBuilder(MetadataImage.EMPTY)
                .applyAll(evaluator
                        .evaluate(MetadataImage.EMPTY, new RegisterBroker(broker(1, 1)))
                        .records())
                .image();
        CommandResult result = alone.evaluate(one, topic("b", 0, 0)).result();
        assertEquals(1, ((CommandResult.TopicChanged) result).topic().replicationFactor());
        // The other two controllers are known to exist: the default must not silently become 1 because they start
        // slowly.
        assertEquals(
                ErrorReason.NO_LEADER,
                assertThrows(FailureException.class, () -> evaluator.evaluate(one, topic("b", 0, 0)))
                        .failure()
                        .reason());
    }

    @ParameterizedTest
    @CsvSource({"1,1", "2,1", "3,0", "4,1"})
    void riskyReplicationFactorsWarn(int replicationFactor, int warnings) throws FailureException {
        register(broker(4, 4));
        alive.add(4);
        CommandResult result = execute(topic("t", 1, replicationFactor));
        assertEquals(warnings, ((CommandResult.TopicChanged) result).warnings().size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ".", "..", "../x", "a/b", "a\u0000b", "__groups", "\u00e4"})
    void rejectsMaliciousNames(String name) {
        assertRejected(ErrorReason.INVALID_NAME, topic(name, 1, 1));
        assertRejected(ErrorReason.INVALID_NAME, new DeleteTopic(name));
        assertRejected(ErrorReason.INVALID_NAME, new AddPartitions(name, 2));
        assertRejected(ErrorReason.INVALID_NAME, topic("x".repeat(300), 1, 1));
    }

    @Test
    void rejectsInvalidTopicCommands() throws FailureException {
        execute(topic("there", 2, 3));
        assertRejected(ErrorReason.TOPIC_EXISTS, topic("there", 1, 1));
        assertRejected(ErrorReason.INVALID_PARTITIONS, topic("t", -1, 1));
        assertRejected(ErrorReason.INVALID_PARTITIONS, topic("t", 10_001, 1));
        assertRejected(ErrorReason.INVALID_REPLICATION_FACTOR, topic("t", 1, -1));
        assertRejected(ErrorReason.INVALID_REPLICATION_FACTOR, topic("t", 1, 8));
        assertRejected(ErrorReason.TOO_FEW_BROKERS, topic("t", 1, 4));
        assertRejected(ErrorReason.INVALID_CONFIG, new CreateTopic("t", 1, 1, Map.of("retention.ms", "-2"), false));
        assertRejected(ErrorReason.UNKNOWN_TOPIC, new DeleteTopic("nowhere"));
        assertRejected(ErrorReason.UNKNOWN_TOPIC, new AddPartitions("nowhere", 2));
    }

    @Test
    void optionsAreNormalizedAndAlteredAtomically() throws FailureException {
        execute(new CreateTopic("t", 1, 1, Map.of("segment.bytes", "2MiB", "retention.ms", " 60000 "), false));
        assertEquals(Map.of("segment.bytes", "2097152", "retention.ms", "60000"), configs());
        execute(new AlterTopic("t", Map.of("retention.bytes", "1GiB"), List.of("segment.bytes", "segment.ms"), false));
        assertEquals(Map.of("retention.bytes", "1073741824", "retention.ms", "60000"), configs());

        AlterTopic half = new AlterTopic("t", Map.of("retention.ms", "1", "segment.bytes", "1"), List.of(), false);
        assertRejected(ErrorReason.INVALID_CONFIG, half);
        assertRejected(
                ErrorReason.INVALID_CONFIG,
                new AlterTopic("t", Map.of("retention.ms", "1"), List.of("retention.ms"), false));
        assertRejected(ErrorReason.UNKNOWN_TOPIC, new AlterTopic("nowhere", Map.of(), List.of(), false));
        AlterTopic same = new AlterTopic("t", Map.of("retention.ms", "60000"), List.of("segment.ms"), false);
        assertTrue(evaluator.evaluate(image, same).records().isEmpty(), "nothing changes");
        execute(new AlterTopic("t", Map.of("retention.ms", "7"), List.of(), true));
        assertEquals(Map.of("retention.bytes", "1073741824", "retention.ms", "60000"), configs());
    }

    private Map<String, String> configs() {
        return requireNonNull(image.topic("t")).configs();
    }

    @ParameterizedTest
    @CsvSource({"retention.sm,did you mean retention.ms?", "no.such.option,lists the options"})
    void rejectsUnknownOptionWithSuggestion(String key, String advice) {
        for (ControllerCommand command : List.of(
                new CreateTopic("t", 1, 1, Map.of(key, "1"), false),
                new AlterTopic("t", Map.of(key, "1"), List.of(), false),
                new AlterTopic("t", Map.of(), List.of(key), false))) {
            FailureException error = assertThrows(FailureException.class, () -> {
                if (image.topic("t") == null && command instanceof AlterTopic) {
                    execute(topic("t", 1, 1));
                }
                evaluator.evaluate(image, command);
            });
            assertEquals(ErrorReason.INVALID_CONFIG, error.failure().reason());
            assertTrue(
                    error.failure().message().contains(advice), error.failure().message());
        }
    }

    @Test
    void deadAndControllerOnlyBrokersGetNoReplicas() throws FailureException {
        alive.remove(2);
        register(new BrokerRegistration(4, new UUID(4, 4), "h:4", "p:4", "", true));
        alive.add(4);
        assertRejected(ErrorReason.TOO_FEW_BROKERS, topic("t", 1, 4));
        execute(topic("t", 10, 2));
        requireNonNull(image.topic("t"))
                .partitions()
                .forEach(partition -> partition
                        .replicas()
                        .forEach(replica -> assertTrue(replica.brokerId() == 1 || replica.brokerId() == 3)));
    }

    @Test
    void partitionsAreAddedNeverRemoved() throws FailureException {
        execute(topic("t", 2, 2));
        TopicImage before = requireNonNull(image.topic("t"));
        assertRejected(ErrorReason.INVALID_PARTITIONS, new AddPartitions("t", 2));
        assertRejected(ErrorReason.INVALID_PARTITIONS, new AddPartitions("t", 1));
        assertRejected(ErrorReason.INVALID_PARTITIONS, new AddPartitions("t", -5));
        execute(new AddPartitions("t", 5));
        TopicImage after = requireNonNull(image.topic("t"));
        assertEquals(5, after.partitions().size());
        assertEquals(before.partitions(), after.partitions().subList(0, 2));
        assertEquals(2, after.partitions().get(4).replicas().size());
    }

    @Test
    void validateOnlyWritesNoRecords() throws FailureException {
        CommandDecision decision = evaluator.evaluate(image, new CreateTopic("t", 3, 2, Map.of(), true));
        assertTrue(decision.records().isEmpty());
        assertEquals(
                3,
                ((CommandResult.TopicChanged) decision.result())
                        .topic()
                        .partitions()
                        .size());
        assertEquals(
                1, ((CommandResult.TopicChanged) decision.result()).warnings().size());
    }

    @Test
    void rejectsNewIncarnationOfLiveBroker() throws FailureException {
        assertTrue(evaluator
                .evaluate(image, new RegisterBroker(broker(1, 1)))
                .records()
                .isEmpty());
        assertRejected(ErrorReason.INVALID_CONFIG, new RegisterBroker(broker(1, 99)));
        alive.remove(1);
        register(broker(1, 99));
        assertEquals(new UUID(1, 99), requireNonNull(image.broker(1)).incarnation());
    }

    @Test
    void newControllerRejectsANewIncarnationOnlyIfTheOldOneSendsHeartbeats() {
        AtomicLong nanos = new AtomicLong();
        BrokerLiveness liveness = new BrokerLiveness(nanos::get, 100, () -> BrokerCapacity.UNLIMITED);
        liveness.onBecomeLeader();
        var elected = new CommandEvaluator(ControllerSettings.DEFAULT, liveness, this::nextId, List.of(1, 2, 3));
        Executable replace = () -> elected.evaluate(image, new RegisterBroker(broker(1, 99)));
        assertEquals(
                ErrorReason.NO_LEADER,
                assertThrows(FailureException.class, replace).failure().reason());

        nanos.set(100);
        assertDoesNotThrow(replace);
        liveness.onHeartbeat(1);
        assertEquals(
                ErrorReason.INVALID_CONFIG,
                assertThrows(FailureException.class, replace).failure().reason());
    }

    @Test
    void producerIdBlocksDoNotOverlap() throws FailureException {
        CommandResult.ProducerIds first = (CommandResult.ProducerIds) execute(new AllocateProducerIds(1));
        CommandResult.ProducerIds second = (CommandResult.ProducerIds) execute(new AllocateProducerIds(2));
        assertEquals(1, first.firstProducerId());
        assertEquals(first.firstProducerId() + first.count(), second.firstProducerId());
        assertRejected(ErrorReason.UNKNOWN_BROKER, new AllocateProducerIds(77));
    }

    @Test
    void enforcesClusterPartitionLimit() throws FailureException {
        for (int i = 0; i < 10; i++) {
            execute(topic("t" + i, 2_000, 1));
        }
        assertRejected(ErrorReason.INVALID_PARTITIONS, topic("more", 1, 1));
        assertRejected(ErrorReason.INVALID_PARTITIONS, new AddPartitions("t1", 2_000));
    }

    private PartitionImage onlyPartition() {
        return requireNonNull(image.topic("logs")).partitions().getFirst();
    }

    private static ReassignPartition reassign(Integer... brokers) {
        return new ReassignPartition("logs", 0, List.of(brokers), false);
    }

    @Test
    void reassignmentCompletesOnLeaderReport() throws FailureException {
        register(broker(4, 4));
        alive.add(4);
        execute(topic("logs", 1, 3));
        List<ReplicaId> before = onlyPartition().replicas();
        execute(reassign(2, 3, 4));
        assertEquals(before, onlyPartition().replicas(), "only the leader's report changes the replicas");
        assertEquals(List.of(2, 3, 4), onlyPartition().target());
        List<ReplicaId> target = image.targetReplicas(onlyPartition());

        execute(new ReportReplicas(onlyPartition().group(), onlyPartition().assignmentEpoch(), before));
        assertEquals(List.of(2, 3, 4), onlyPartition().target(), "a stale report changes nothing");
        execute(new ReportReplicas(onlyPartition().group(), onlyPartition().assignmentEpoch(), target));
        assertEquals(target, onlyPartition().replicas());
        assertEquals(List.of(), onlyPartition().target());
        assertTrue(evaluator
                .evaluate(
                        image,
                        new ReportReplicas(
                                onlyPartition().group(), onlyPartition().assignmentEpoch(), target))
                .records()
                .isEmpty());
        assertTrue(evaluator
                .evaluate(image, new ReportReplicas(new RaftGroupId(77), 0, target))
                .records()
                .isEmpty());
    }

    @Test
    void replacedDiskUpdatesTargetAssignment() throws FailureException {
        execute(topic("logs", 1, 3));
        alive.remove(3);
        register(broker(3, 99));
        ReplicaId replacement = new ReplicaId(3, new UUID(3, 99));
        assertTrue(image.targetReplicas(onlyPartition()).contains(replacement));
        assertTrue(onlyPartition().replicas().contains(new ReplicaId(3, new UUID(3, 3))));
        assertEquals(
                Configuration.EMPTY,
                onlyPartition().configurationFor(replacement),
                "a new replica starts without a configuration");
        execute(new ReportReplicas(
                onlyPartition().group(), onlyPartition().assignmentEpoch(), image.targetReplicas(onlyPartition())));
        assertTrue(onlyPartition().replicas().contains(replacement));
        assertEquals(
                Configuration.EMPTY,
                onlyPartition().configurationFor(onlyPartition().replicas().getFirst()));
    }

    @Test
    void rejectsInvalidReassignments() throws FailureException {
        execute(topic("logs", 1, 3));
        register(new BrokerRegistration(5, new UUID(5, 5), "h:5", "p:5", "", true));
        register(broker(6, 6));
        assertRejected(ErrorReason.UNKNOWN_TOPIC, new ReassignPartition("none", 0, List.of(1), false));
        assertRejected(ErrorReason.UNKNOWN_PARTITION, new ReassignPartition("logs", 1, List.of(1), false));
        assertRejected(ErrorReason.UNKNOWN_PARTITION, new ReassignPartition("logs", -1, List.of(1), false));
        assertRejected(ErrorReason.INVALID_REPLICA_ASSIGNMENT, reassign());
        assertRejected(ErrorReason.INVALID_REPLICA_ASSIGNMENT, reassign(1, 1));
        assertRejected(ErrorReason.UNKNOWN_BROKER, reassign(1, 9));
        assertRejected(ErrorReason.UNKNOWN_BROKER, reassign(1, 5));
        assertRejected(ErrorReason.TOO_FEW_BROKERS, reassign(1, 6));
        assertTrue(evaluator
                .evaluate(image, new ReassignPartition("logs", 0, List.of(1, 2), true))
                .records()
                .isEmpty());
    }

    /**
     * Replicas of a cancelled reassignment may already be voters; deleting them early could lose acknowledged records.
     */
    @Test
    void cancelledReassignmentKeepsReplicasUntilLeaderReport() throws FailureException {
        for (int id = 4; id <= 6; id++) {
            register(broker(id, id));
            alive.add(id);
        }
        execute(topic("logs", 1, 3));
        List<Integer> original = onlyPartition().brokers();
        List<Integer> others = List.of(1, 2, 3, 4, 5, 6).stream()
                .filter(id -> !original.contains(id))
                .toList();
        execute(new ReassignPartition("logs", 0, others, false));
        int abandoned = onlyPartition().assignmentEpoch();
        List<ReplicaId> cancelledTarget = image.targetReplicas(onlyPartition());
        execute(new ReassignPartition("logs", 0, original, false));
        assertTrue(image.placedReplicas(onlyPartition()).containsAll(cancelledTarget));
        List<ReplicaId> restored = image.targetReplicas(onlyPartition());
        assertTrue(
                evaluator
                        .evaluate(image, new ReportReplicas(onlyPartition().group(), abandoned - 1, restored))
                        .records()
                        .isEmpty(),
                "the report predates the reassignment");
        execute(new ReportReplicas(onlyPartition().group(), onlyPartition().assignmentEpoch(), restored));
        assertEquals(restored, image.placedReplicas(onlyPartition()));
    }

    @Test
    void brokerThatIsDownFillsTheLastPlaceWhileAMajorityIsAlive() throws FailureException {
        alive.remove(1);
        CommandResult.TopicChanged created =
                assertInstanceOf(CommandResult.TopicChanged.class, execute(topic("t", 1, 0)));
        execute(new AddPartitions("t", 2));
        assertEquals(List.of("broker 1 is down: the topic is under-replicated until it returns"), created.warnings());
        assertEquals(List.of(List.of(2, 3, 1), List.of(3, 2, 1)), assignment("t"));

        alive.remove(2);
        assertRejected(ErrorReason.TOO_FEW_BROKERS, topic("u", 1, 3));
        assertRejected(ErrorReason.TOO_FEW_BROKERS, topic("u", 1, 2));
    }

    @Test
    void newControllerGivesBrokersTimeToRegister() throws FailureException {
        AtomicLong nanos = new AtomicLong();
        BrokerLiveness liveness = new BrokerLiveness(nanos::get, 100, () -> BrokerCapacity.UNLIMITED);
        liveness.onBecomeLeader();
        assertEquals(ErrorReason.NO_LEADER, rejection(liveness, List.of(4), 1));
        assertEquals(ErrorReason.NO_LEADER, rejection(liveness, List.of(), 4));
        assertEquals(
                3,
                PlacementCandidates.select(image, liveness, List.of(), 3).live().size());

        nanos.set(100);
        assertEquals(ErrorReason.TOO_FEW_BROKERS, rejection(liveness, List.of(), 4));
    }

    @Test
    void recoveryDoesNotLowerTheDefaultReplicationFactor() throws FailureException {
        execute(new ControllerCommand.FenceDirectories(
                List.of(broker(2, 2).replicaId(), broker(3, 3).replicaId())));
        assertRejected(ErrorReason.TOO_FEW_BROKERS, topic("t", 1, 0));

        alive.remove(2);
        register(new BrokerRegistration(2, new UUID(2, 20), "h:2", "p:2", "", false, FeatureRange.SUPPORTED));
        alive.add(2);
        execute(topic("t", 1, 0));
        assertEquals(3, requireNonNull(image.topic("t")).replicationFactor());
    }

    private ErrorReason rejection(LiveBrokers liveness, List<Integer> unregistered, int replicationFactor) {
        return assertThrows(
                        FailureException.class,
                        () -> PlacementCandidates.select(image, liveness, unregistered, replicationFactor))
                .failure()
                .reason();
    }

    @Test
    void onlyInternalTopicsGrowAndOnlyToThreeReplicas() throws FailureException {
        execute(new ControllerCommand.CreateInternalTopic("__groups", 1, 1));
        execute(topic("t", 1, 1));
        register(new BrokerRegistration(9, new UUID(9, 9), "h:9", "p:9", "", true));
        for (int id : List.of(1, 2, 4, 5)) {
            register(broker(id, id));
        }
        assertEquals(List.of(List.of(1, 2, 4)), assignment("__groups"));
        assertEquals(List.of(List.of(2)), assignment("t"));
    }

    private List<List<Integer>> assignment(String topic) {
        return requireNonNull(image.topic(topic)).partitions().stream()
                .map(PartitionImage::brokers)
                .toList();
    }

    @Test
    void commandIsRejectedIfAnEarlierOneHasDeletedItsUser() throws FailureException {
        List<ScramCredential> password = ScramCredential.ofPassword("password", this::nextId);
        var set = new ControllerCommand.ChangeSecurity(new SecurityRequest.AlterUser("ops", password, Set.of()));
        ControllerCommand own = AccessControl.onBehalfOf(password.getFirst().principal("ops"), set);
        execute(set);
        execute(own);

        execute(new ControllerCommand.ChangeSecurity(
                new SecurityRequest.AlterUser("ops", List.of(), Set.of(ScramMechanism.values()))));

        assertEquals(
                ErrorReason.CREDENTIALS_INVALID,
                assertThrows(FailureException.class, () -> execute(own))
                        .failure()
                        .reason());
    }

    @Test
    void aCancellationKeepsTheNewReplicaUntilTheLeaderReportsAgain() throws FailureException {
        execute(new CreateTopic("logs", 0, 0, Map.of(), false, List.of(List.of(1))));
        execute(reassign(2));
        List<ReplicaId> moved = image.targetReplicas(onlyPartition());
        var lateReport = new ControllerCommand.ReportReplicas(
                onlyPartition().group(), onlyPartition().assignmentEpoch(), moved);
        var cancel = new ControllerCommand.CancelReassignment("logs", 0);
        execute(cancel);
        execute(lateReport);
        assertEquals(List.of(1), onlyPartition().brokers());
        assertTrue(image.placedReplicas(onlyPartition()).containsAll(moved));
        assertRejected(ErrorReason.NO_REASSIGNMENT_IN_PROGRESS, cancel);

        execute(new ControllerCommand.FenceDirectories(onlyPartition().replicas()));
        execute(reassign(2));
        assertRejected(ErrorReason.INVALID_REPLICA_ASSIGNMENT, cancel);
        assertRejected(
                ErrorReason.INVALID_REPLICA_ASSIGNMENT,
                new CreateTopic("minority", 0, 0, Map.of(), false, List.of(List.of(1, 2))));
    }

    @Test
    void restoreFitsTheClusterAndRollsBackOnlyItsOwnTopic() throws FailureException {
        execute(topic("other", 1, 1));
        StoredBackupJob.Builder job = StoredBackupJob.newBuilder();
        job.getJobBuilder().setState(BackupJobState.BACKUP_JOB_STATE_RUNNING);
        job.getRestoreBuilder().setTopic("other").setNewName("copy");
        execute(new ControllerCommand.ChangeBackups(before -> before.backups().started(job.build())));
        assertRejected(ErrorReason.NO_LEADER, topic("copy", 1, 1));
        assertRejected(ErrorReason.INVALID_PARTITIONS, restoreCopy(10_001));
        execute(restoreCopy(1));
        execute(restoreCopy(1));
        assertEquals(3, assignment("copy").getFirst().size());
        assertEquals(
                Map.of("min.insync.replicas", "2"),
                requireNonNull(image.topic("copy")).configs());

        var rollBack = new ControllerCommand.Restore(new RestoreRequest.RollBack());
        execute(rollBack);
        assertEquals(Set.of("other"), image.topics().keySet());
        execute(restoreCopy(1));
        execute(new ControllerCommand.FenceDirectories(List.of(broker(3, 3).replicaId())));
        execute(rollBack);
        assertEquals(Set.of("copy", "other"), image.topics().keySet(), "the recovery may have lost the job's end");
    }

    @Test
    void exportedOptionsYieldToThoseOfTheCluster() throws Exception {
        ImageBuilder original = new ImageBuilder(image);
        for (ConfigScope scope : List.of(ConfigScope.CLUSTER, ConfigScope.group("g"), ConfigScope.broker(1))) {
            original.apply(MetadataRecords.configsChanged(scope, new TreeMap<>(Map.of("a", "old", "b", "old"))));
        }
        List<MetadataRecord> settings = MetadataExport.of(original.image()).getSettingsList();
        image = new ImageBuilder(image)
                .apply(MetadataRecords.configsChanged(ConfigScope.CLUSTER, new TreeMap<>(Map.of("a", "own"))))
                .image();

        execute(new ControllerCommand.Restore(new RestoreRequest.AddSettings(settings)));
        assertEquals(Map.of("a", "own", "b", "old"), image.configs(ConfigScope.CLUSTER));
        assertEquals(Map.of("a", "old", "b", "old"), image.configs(ConfigScope.group("g")));
        assertEquals(Map.of(), image.configs(ConfigScope.broker(1)));
    }

    @Test
    void restoredOptionsDeleteNoObjectsOfThisCluster() throws Exception {
        var options = MetadataRecords.configsChanged(
                ConfigScope.CLUSTER,
                new TreeMap<>(Map.of("backup.keep", "1", "backup.interval.ms", "1", "object.store.takeover", "9")));
        image = new ImageBuilder(image)
                .apply(MetadataRecords.backupsChanged(image.backups().withBackup(BackupManifest.getDefaultInstance())))
                .image();

        execute(new ControllerCommand.Restore(new RestoreRequest.AddSettings(List.of(options))));
        assertEquals(Map.of(), image.configs(ConfigScope.CLUSTER));
    }

    private ControllerCommand restoreCopy(int partitions) {
        var topic = new RestoreRequest.Topic(
                "copy",
                nextId(),
                /* originId= */ new UUID(6, 6),
                5,
                /* mayShrink= */ true,
                Map.of("min.insync.replicas", "3"),
                Map.of(),
                Map.of(),
                Collections.nCopies(partitions, new RestoreSource("key", 1, 1)),
                List.of(),
                /* mirror= */ null);
        return new ControllerCommand.Restore(
                new RestoreRequest.CreateTopics(List.of(topic), /* validateOnly= */ false));
    }
}
