package dev.balsa.broker.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.cluster.health.RackHealth;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.common.error.ErrorReason;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs membership requests to completion against a model in which the test plays the partition leaders. */
class MembershipControlTest {

    private static final OptionalLong KEEP = OptionalLong.empty();

    private final Set<Integer> alive = new TreeSet<>();
    private final Set<Integer> metadataMembers = new TreeSet<>(Set.of(1, 2, 3));
    private final Random ids = new Random(1);
    private BrokerCapacity capacity = BrokerCapacity.UNLIMITED;
    private final LiveBrokers live = new LiveBrokers() {
        @Override
        public boolean isAlive(int brokerId) {
            return alive.contains(brokerId);
        }

        @Override
        public BrokerCapacity capacity(int brokerId) {
            return capacity;
        }
    };
    private final CommandEvaluator evaluator =
            new CommandEvaluator(ControllerSettings.DEFAULT, live, () -> new UUID(ids.nextLong(), 1), List.of(1, 2, 3));
    private MetadataImage image = MetadataImage.EMPTY;

    private CommandResult execute(ControllerCommand command) throws FailureException {
        CommandDecision decision = evaluator.evaluate(image, command);
        image = new ImageBuilder(image).applyAll(decision.records()).image();
        return decision.result();
    }

    private static BrokerRegistration registration(int id, int disk, String rack) {
        return new BrokerRegistration(
                id, new UUID(id, disk), "h:" + id, "p:" + id, rack, false, FeatureRange.SUPPORTED);
    }

    private void addBrokers(String... racks) throws FailureException {
        for (String rack : racks) {
            int id = image.brokers().size() + 1;
            alive.add(id);
            execute(new ControllerCommand.RegisterBroker(registration(id, 1, rack)));
        }
    }

    private List<String> create(String topic, int partitions, int factor) throws FailureException {
        return ((CommandResult.TopicChanged)
                        execute(new ControllerCommand.CreateTopic(topic, partitions, factor, Map.of(), false)))
                .warnings();
    }

    private QuorumSurvey.Quorum quorum(String topic, int partition, List<Integer> voters) {
        Set<Integer> running = voters.stream().filter(alive::contains).collect(Collectors.toSet());
        return new QuorumSurvey.Quorum(
                new PartitionId(topic, partition), voters, running.size() > voters.size() / 2 ? running : Set.of());
    }

    private QuorumSurvey survey() {
        return new QuorumSurvey(
                Set.copyOf(alive),
                quorum(MetadataGroup.TOPIC, 0, List.copyOf(metadataMembers)),
                image.partitions().values().stream()
                        .map(one -> quorum(
                                one.topic(),
                                one.partition().partition(),
                                one.partition().currentBrokers()))
                        .toList(),
                Map.of());
    }

    private void request(MembershipRequest request) throws FailureException {
        execute(new ControllerCommand.ChangeMembership(request, survey(), false));
    }

    private List<PartitionMove> dryRun(MembershipRequest request) throws FailureException {
        MetadataImage before = image;
        CommandResult result = execute(new ControllerCommand.ChangeMembership(request, survey(), true));
        assertEquals(before, image);
        return ((CommandResult.MembershipChanged) result).remainingMoves();
    }

    private void assertRejected(MembershipRequest request, ErrorReason reason, String text) {
        Failure failure =
                assertThrows(FailureException.class, () -> request(request)).failure();
        assertEquals(reason, failure.reason(), failure.message());
        assertTrue(failure.message().contains(text), failure.message());
    }

    private void advance() throws FailureException {
        execute(new ControllerCommand.AdvanceMoves(metadataMembers, 1));
    }

    /** Completes moves in random order until all goals are reached. */
    private void settle(Random random) throws FailureException {
        for (int round = 0;
                image.membership().movesReplicas()
                        || MoveScheduler.moving(image).count() > 0;
                round++) {
            assertTrue(round < 500, "the moves do not end");
            advance();
            List<PartitionImage> moving = MoveScheduler.moving(image)
                    .map(PartitionAssignment::partition)
                    .toList();
            assertTrue(moving.stream()
                            .filter(one -> !Set.copyOf(one.target()).equals(Set.copyOf(one.currentBrokers())))
                            .count()
                    <= MoveScheduler.MAX_CONCURRENT_MOVES);
            for (PartitionImage partition : moving) {
                if (random.nextBoolean()) {
                    execute(new ControllerCommand.ReportReplicas(
                            partition.group(), partition.assignmentEpoch(), image.targetReplicas(partition)));
                }
            }
        }
    }

    private List<List<Integer>> assignments(String topic) {
        return image.partitions().values().stream()
                .filter(one -> topic.isEmpty() || one.topic().equals(topic))
                .map(one -> one.partition().brokers())
                .toList();
    }

    private int spread(String topic, BiPredicate<List<Integer>, Integer> counts) {
        List<List<Integer>> assignments = assignments(topic);
        IntSummaryStatistics loads = image.brokers().keySet().stream()
                .mapToInt(id -> (int)
                        assignments.stream().filter(one -> counts.test(one, id)).count())
                .summaryStatistics();
        return loads.getMax() - loads.getMin();
    }

    private void assertOneReplicaPerRack() {
        Racks racks = new Racks(image);
        assignments("")
                .forEach(brokers -> assertEquals(
                        brokers.size(),
                        brokers.stream().map(racks::of).distinct().count(),
                        brokers::toString));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void rebalanceEvensOutEveryTopicAndTheTotal(int seed) throws FailureException {
        Random random = new Random(seed);
        addBrokers("", "", "");
        for (int topic = random.nextInt(12); topic >= 0; topic--) {
            create("t" + topic, 1 + random.nextInt(random.nextBoolean() ? 3 : 60), random.nextInt(4) == 0 ? 1 : 3);
        }
        addBrokers(Collections.nCopies(1 + random.nextInt(4), "").toArray(String[]::new));
        MembershipRequest rebalance = new MembershipRequest.Rebalance(OptionalLong.of(1 << 20));
        assertFalse(dryRun(rebalance).isEmpty());

        request(rebalance);
        settle(random);

        for (String topic : image.topics().keySet()) {
            assertTrue(spread(topic, List::contains) <= 1, topic + ": " + assignments(topic));
        }
        assertTrue(spread("", List::contains) <= 1, assignments("")::toString);
        assertTrue(spread("", (brokers, id) -> brokers.getFirst().equals(id)) <= 2, assignments("")::toString);
        assertEquals(ClusterMembership.INITIAL, image.membership(), "the throttle ends with the last move");
        assertEquals(List.of(), dryRun(rebalance));
    }

    @Test
    void changingTopicsDoNotProlongAFullyPlannedRebalance() throws FailureException {
        addBrokers("", "", "");
        for (int topic = 0; topic < 12; topic++) {
            create("t" + topic, 1, 1);
        }
        addBrokers("");
        request(new MembershipRequest.Rebalance(KEEP));
        advance();
        advance();
        for (String topic : List.copyOf(image.topics().keySet())) {
            if (assignments(topic).getFirst().contains(1)) {
                execute(new ControllerCommand.DeleteTopic(topic));
            }
        }
        List<List<Integer>> planned = assignments("");
        advance();
        assertEquals(planned, assignments(""));

        request(new MembershipRequest.Rebalance(KEEP));
        settle(new Random(1));
        assertEquals(1, spread("", List::contains), "a new request plans again");
    }

    @Test
    void dryRunPredictsTheResultAndCopiesNoMoreThanNeeded() throws FailureException {
        addBrokers("", "", "");
        create("t", 20, 3);
        addBrokers("", "");
        List<PartitionMove> plan = dryRun(new MembershipRequest.Rebalance(KEEP));
        request(new MembershipRequest.Rebalance(KEEP));
        settle(new Random(1));

        plan.forEach(move ->
                assertEquals(move.to(), assignments("t").get(move.partition().partition())));
        assertEquals(
                2 * 12,
                plan.stream()
                        .flatMap(move ->
                                move.to().stream().filter(id -> !move.from().contains(id)))
                        .count());
    }

    @Test
    void placementRebalanceAndDecommissionRespectRacks() throws FailureException {
        addBrokers("a", "a", "a", "b");
        assertTrue(create("early", 40, 3).toString().contains("no majority without rack \"a\""));
        addBrokers("b", "c", "c");
        request(new MembershipRequest.Rebalance(KEEP));
        settle(new Random(1));
        assertEquals(List.of(), create("late", 30, 3));
        assertOneReplicaPerRack();

        request(new MembershipRequest.Decommission(6, KEEP));
        settle(new Random(1));
        assertOneReplicaPerRack();
    }

    @Test
    void partitionsCreatedDuringARackOutageSpanThatRack() throws FailureException {
        addBrokers("a", "b", "c", "a", "b", "c");
        alive.removeAll(Set.of(3, 6));
        create("t", 6, 3);
        execute(new ControllerCommand.AddPartitions("t", 12));
        execute(new ControllerCommand.CreateInternalTopic("__groups", 6, 0));
        assertOneReplicaPerRack();
        assertEquals(0, spread("", List::contains));
        create("five", 6, 5);
        assertEquals("", rackWarnings());

        alive.removeAll(Set.of(2, 5));
        create("late", 4, 3);
        create("pair", 4, 2);
        for (String topic : List.of("late", "pair")) {
            assignments(topic).forEach(brokers -> assertEquals(alive, Set.copyOf(brokers.subList(0, 2))));
        }
    }

    @Test
    void liveBrokerOfTheSameRackIsPreferred() throws FailureException {
        addBrokers("a", "b", "c", "c");
        alive.remove(3);
        assertEquals(List.of(), create("t", 8, 3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void decommissionWaitsForABrokerOfItsRackUnlessACopyIsMissing(boolean leavingBrokerDies) throws FailureException {
        addBrokers("a", "b", "a", "c", "c");
        create("t", 6, 3);
        alive.remove(5);
        request(new MembershipRequest.Decommission(4, KEEP));
        advance();
        assertOneReplicaPerRack();

        if (leavingBrokerDies) {
            alive.remove(4);
        } else {
            alive.add(5);
        }
        settle(new Random(1));
        assertEquals(leavingBrokerDies, rackWarnings().contains("t-"), this::rackWarnings);
    }

    private String rackWarnings() {
        return new RackHealth(List.of(1, 2, 3))
                .check(image).stream().map(Problem::message).collect(Collectors.joining("\n"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ,,,     | 3 | ''
            a,a,a   | 3 | ''
            a,b,c,a | 1 | ''
            a,b,c,a | 2 | ''
            a,b,c,a | 3 | ''
            a,b,c,a | 4 | .*t-0.*--replication-factor 3.*
            a,b,a,b | 3 | .*t-0.*a third rack.*controller quorum.*a third rack.*
            a,a,b,c | 3 | [^;]*controller quorum.*controller add 4.*controller remove 1.*
            a,b,c,  | 3 | brokers .4. have no broker.rack.*
            """)
    void rackWarningsNameARemedyThatFitsTheCluster(String racks, int factor, String expected) throws FailureException {
        addBrokers(racks.split(",", -1));
        create("t", 4, factor);
        assertTrue(rackWarnings().matches("(?s)" + expected), this::rackWarnings);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void rebalanceEndsTheWarningThatRecommendsIt(int seed) throws FailureException {
        Random random = new Random(seed);
        addBrokers("", "", "", "", "", "", "");
        create("three", 50, 3);
        create("five", 50, 5);
        execute(new ControllerCommand.CreateInternalTopic("__groups", 8, 0));
        for (int id = 1; id <= 7; id++) {
            execute(new ControllerCommand.RegisterBroker(
                    registration(id, 1, "rack-" + (id <= 5 ? id % 3 : random.nextInt(3)))));
        }
        assertTrue(rackWarnings().endsWith("; run `balsa cluster rebalance`"), this::rackWarnings);
        request(new MembershipRequest.Rebalance(KEEP));
        settle(random);
        assertEquals("", rackWarnings());
    }

    @Test
    void rebalancePausesWhileABrokerIsDown() throws FailureException {
        addBrokers("", "", "");
        create("t", 10, 3);
        addBrokers("", "");
        alive.remove(5);
        assertRejected(new MembershipRequest.Rebalance(KEEP), ErrorReason.TOO_FEW_BROKERS, "[5]");
        alive.add(5);
        request(new MembershipRequest.Rebalance(KEEP));
        alive.remove(5);
        MetadataImage before = image;
        advance();
        assertEquals(before, image);
    }

    @Test
    void cancelAndUndrainRevertTheMovesInProgress() throws FailureException {
        addBrokers("", "", "", "");
        create("t", 12, 3);
        addBrokers("");
        List<List<Integer>> before = assignments("t");
        request(new MembershipRequest.Rebalance(KEEP));
        request(new MembershipRequest.ChangeReplicationFactor("t", 4, KEEP));
        advance();
        assertNotEquals(before, assignments("t"));
        request(new MembershipRequest.CancelMoves());
        settle(new Random(1));
        assertEquals(before, assignments("t"));
        assertEquals(3, CommandEvaluator.requireTopic(image, "t").replicationFactor());

        request(new MembershipRequest.Decommission(4, KEEP));
        advance();
        request(new MembershipRequest.CancelMoves());
        assertTrue(assignments("t").stream().noneMatch(brokers -> brokers.contains(4)), "a decommission continues");
        request(new MembershipRequest.Undrain(4));
        settle(new Random(1));
        assertEquals(
                before.stream().map(Set::copyOf).toList(),
                assignments("t").stream().map(Set::copyOf).toList());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void decommissionKeepsTheLowerReplicationFactorThatItNeeds(boolean haveMovesStarted) throws FailureException {
        addBrokers("", "", "", "");
        create("t", 4, 4);
        request(new MembershipRequest.ChangeReplicationFactor("t", 3, KEEP));
        if (haveMovesStarted) {
            advance();
        }
        request(new MembershipRequest.Decommission(4, KEEP));

        assertRejected(
                new MembershipRequest.ChangeReplicationFactor("t", 4, KEEP),
                ErrorReason.TOO_FEW_BROKERS,
                haveMovesStarted ? "start more brokers" : "undrain");
        request(new MembershipRequest.CancelMoves());

        settle(new Random(1));
        assertTrue(image.isDecommissioned(4));
        assertEquals(3, CommandEvaluator.requireTopic(image, "t").replicationFactor());
    }

    @Test
    void reassignmentLeavesAHostForTheReplicaOfADecommissionedBroker() throws FailureException {
        addBrokers("", "", "", "");
        create("t", 1, 3);
        var resizing = ControllerCommand.Resizing.PERMANENT;
        execute(new ControllerCommand.ReassignPartition("t", 0, List.of(1, 2, 4), false, resizing, false));
        settle(new Random(1));
        request(new MembershipRequest.Decommission(4, KEEP));

        var toAll = new ControllerCommand.ReassignPartition("t", 0, List.of(1, 2, 3, 4), false, resizing, false);
        Failure failure =
                assertThrows(FailureException.class, () -> execute(toAll)).failure();

        assertEquals(ErrorReason.TOO_FEW_BROKERS, failure.reason());
    }

    @Test
    void cancelledReassignmentLeavesAHostForTheReplicaOfADecommissionedBroker() throws FailureException {
        addBrokers("", "", "", "");
        create("t", 1, 4);
        var resizing = ControllerCommand.Resizing.PERMANENT;
        execute(new ControllerCommand.ReassignPartition("t", 0, List.of(1, 2, 4), false, resizing, false));
        request(new MembershipRequest.Decommission(4, KEEP));

        var cancel = new ControllerCommand.CancelReassignment("t", 0);
        Failure failure =
                assertThrows(FailureException.class, () -> execute(cancel)).failure();

        assertEquals(ErrorReason.TOO_FEW_BROKERS, failure.reason());
        settle(new Random(1));
        assertTrue(image.isDecommissioned(4));
    }

    @Test
    void internalTopicGrowsOnlyIfADecommissionKeepsAHost() throws FailureException {
        addBrokers("", "", "", "");
        execute(new ControllerCommand.CreateInternalTopic("__groups", 1, 0));
        var resizing = ControllerCommand.Resizing.PERMANENT;
        execute(new ControllerCommand.ReassignPartition("__groups", 0, List.of(1, 4), false, resizing, false));
        settle(new Random(1));
        request(new MembershipRequest.RemoveController(3));
        metadataMembers.remove(3);
        request(new MembershipRequest.Decommission(3, KEEP));
        request(new MembershipRequest.Decommission(4, KEEP));

        execute(new ControllerCommand.RegisterBroker(registration(2, 1, "")));
        assertEquals(List.of(List.of(1, 4)), assignments("__groups"));

        request(new MembershipRequest.Undrain(3));
        settle(new Random(1));
        assertTrue(image.isDecommissioned(4));
        assertEquals(Set.of(1, 2, 3), Set.copyOf(assignments("__groups").getFirst()));
    }

    @Test
    void deadBrokerIsDecommissionedAndReturnsOnlyWithAnEmptyDirectory() throws FailureException {
        addBrokers("", "", "", "");
        create("t", 100, 3);
        alive.remove(4);
        request(new MembershipRequest.Decommission(4, KEEP));
        advance();
        advance();
        assertNotNull(image.broker(4), "it still has replicas");
        settle(new Random(1));

        assertTrue(image.isDecommissioned(4));
        assertEquals(0, spread("t", List::contains));
        assertTrue(spread("t", (brokers, id) -> brokers.getFirst().equals(id)) <= 1);
        request(new MembershipRequest.Decommission(4, KEEP));
        assertThrows(
                FailureException.class, () -> execute(new ControllerCommand.RegisterBroker(registration(4, 1, ""))));
        execute(new ControllerCommand.RegisterBroker(registration(4, 2, "")));
        assertEquals(BrokerState.ACTIVE, image.membership().state(4));
    }

    @Test
    void formerControllerIsUnregisteredOnlyAfterItHasLeftTheQuorum() throws FailureException {
        addBrokers("", "", "", "");
        assertRejected(new MembershipRequest.Decommission(1, KEEP), ErrorReason.INVALID_REQUEST, "controller remove 1");
        request(new MembershipRequest.RemoveController(1));
        request(new MembershipRequest.Decommission(1, KEEP));
        create("t", 8, 3);
        assertTrue(assignments("t").stream().noneMatch(brokers -> brokers.contains(1)));
        advance();
        assertNotNull(image.broker(1));
        metadataMembers.remove(1);
        advance();
        assertNull(image.broker(1));
        create("u", 1, 0);
    }

    @Test
    void operationsThatCostAQuorumAreRejectedByName() throws FailureException {
        addBrokers("", "", "", "", "");
        create("t", 1, 3);
        create("single", 1, 1);
        execute(new ControllerCommand.ReassignPartition("single", 0, List.of(5), false));
        settle(new Random(1));
        assertRejected(new MembershipRequest.Drain(5, false), ErrorReason.QUORUM_AT_RISK, "single-0");
        request(new MembershipRequest.Drain(1, false));
        assertRejected(new MembershipRequest.Drain(2, false), ErrorReason.QUORUM_AT_RISK, "__metadata-0, t-0");
        request(new MembershipRequest.Drain(2, true));
        assertRejected(new MembershipRequest.Drain(9, true), ErrorReason.UNKNOWN_BROKER, "9");

        alive.removeAll(Set.of(3, 5));
        assertEquals(List.of(), survey().atRiskWithout(Set.of(3, 4)));
        assertRejected(new MembershipRequest.Decommission(5, KEEP), ErrorReason.QUORUM_AT_RISK, "single-0");
        assertRejected(
                new MembershipRequest.ChangeReplicationFactor("single", 3, KEEP),
                ErrorReason.QUORUM_AT_RISK,
                "single-0");
        assertRejected(new MembershipRequest.RemoveController(1), ErrorReason.QUORUM_AT_RISK, "__metadata-0");
        assertRejected(new MembershipRequest.AddController(5), ErrorReason.QUORUM_AT_RISK, "__metadata-0");
        request(new MembershipRequest.RemoveController(3));
        alive.remove(4);
        assertRejected(new MembershipRequest.Decommission(3, KEEP), ErrorReason.TOO_FEW_BROKERS, "t-0");
    }

    @Test
    void brokerThatDidNotRespondIsNotAssumedToHaveStopped() throws FailureException {
        addBrokers("", "", "");
        create("t", 1, 3);
        alive.removeAll(Set.of(2, 3));
        assertEquals(
                List.of(new PartitionId(MetadataGroup.TOPIC, 0), new PartitionId("t", 0)),
                survey().atRiskWithout(Set.of(2)));
    }

    @Test
    void secondDecommissionMustLeaveRoomForTheFirst() throws FailureException {
        addBrokers("", "", "", "", "");
        create("t", 1, 4);
        execute(new ControllerCommand.ReassignPartition("t", 0, List.of(1, 2, 3, 4), false));
        settle(new Random(1));
        request(new MembershipRequest.Decommission(4, KEEP));
        assertRejected(new MembershipRequest.Decommission(5, KEEP), ErrorReason.TOO_FEW_BROKERS, "t-0");
    }

    @Test
    void replicationFactorChangesAndDropsDeadReplicasFirst() throws FailureException {
        addBrokers("", "", "", "", "");
        create("t", 50, 3);
        assertRejected(new MembershipRequest.ChangeReplicationFactor("t", 6, KEEP), ErrorReason.TOO_FEW_BROKERS, "6");
        assertRejected(
                new MembershipRequest.ChangeReplicationFactor("t", 0, KEEP),
                ErrorReason.INVALID_REPLICATION_FACTOR,
                "0");
        request(new MembershipRequest.ChangeReplicationFactor("t", 5, KEEP));
        settle(new Random(1));
        assertEquals(5, CommandEvaluator.requireTopic(image, "t").replicationFactor());
        assertTrue(assignments("t").stream()
                .allMatch(brokers -> Set.copyOf(brokers).size() == 5));

        alive.remove(2);
        request(new MembershipRequest.ChangeReplicationFactor("t", 3, KEEP));
        settle(new Random(1));
        assertTrue(assignments("t").stream().allMatch(brokers -> brokers.size() == 3 && !brokers.contains(2)));
    }

    @Test
    void cancellingAllMovesRestoresTheReplicationFactorThatAReassignmentChanged() throws FailureException {
        addBrokers("", "", "");
        create("t", 1, 3);
        var resizing = ControllerCommand.Resizing.PERMANENT;
        execute(new ControllerCommand.ReassignPartition("t", 0, List.of(1), false, resizing, false));
        assertEquals(1, CommandEvaluator.requireTopic(image, "t").replicationFactor());

        request(new MembershipRequest.CancelMoves());
        execute(new ControllerCommand.AddPartitions("t", 2));
        assertEquals(List.of(3, 3), assignments("t").stream().map(List::size).toList());
    }

    @Test
    void resizedInternalTopicNoLongerGrows() throws FailureException {
        addBrokers("", "", "");
        execute(new ControllerCommand.CreateInternalTopic("__groups", 4, 0));
        request(new MembershipRequest.ChangeReplicationFactor("__groups", 1, KEEP));
        settle(new Random(1));
        addBrokers("");
        assertTrue(assignments("__groups").stream().allMatch(brokers -> brokers.size() == 1));
    }

    @Test
    void rejectsMovesThatABrokerHasNoRoomFor() throws FailureException {
        addBrokers("", "", "", "");
        create("t", 12, 2);
        List<Integer> hosts =
                Objects.requireNonNull(image.topic("t")).partitions().getFirst().brokers();
        int other = alive.stream().filter(id -> !hosts.contains(id)).findFirst().orElseThrow();
        ControllerCommand move = new ControllerCommand.ReassignPartition("t", 0, List.of(other), true);
        capacity = new BrokerCapacity(6, 100);

        assertNoRoom(7, () -> execute(move));
        assertNoRoom(8, () -> request(new MembershipRequest.Decommission(4, KEEP)));
        assertNoRoom(9, () -> request(new MembershipRequest.ChangeReplicationFactor("t", 3, KEEP)));

        capacity = new BrokerCapacity(2, 100);
        assertNoRoom(6, () -> request(new MembershipRequest.Rebalance(KEEP)));
        execute(new ControllerCommand.ReassignPartition("t", 0, hosts.reversed(), true));
        dryRun(new MembershipRequest.ChangeReplicationFactor("t", 1, KEEP));

        capacity = new BrokerCapacity(8, 100);
        execute(move);
        request(new MembershipRequest.Decommission(4, KEEP));
    }

    private static void assertNoRoom(int replicas, Executable request) {
        String message = assertThrows(FailureException.class, request).failure().message();
        assertTrue(message.contains("would host " + replicas + " replicas"), message);
    }
}
