package dev.balsa.broker.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.LogTail;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecoveryPlannerTest {
    private static final RaftGroupId PARTITION = new RaftGroupId(MetadataImage.EMPTY.nextGroupId());
    private static final List<ReplicaId> FIVE = ids(1, 2, 3, 4, 5);

    private static ReplicaId id(int broker) {
        return new ReplicaId(broker, new UUID(0, broker));
    }

    private static List<ReplicaId> ids(int... brokers) {
        return Arrays.stream(brokers).mapToObj(RecoveryPlannerTest::id).toList();
    }

    private static Survivor replica(int broker, List<ReplicaId> voters, long commitIndex, EntryId... termEnds) {
        return survivor(broker, null, false, voters, new LogTail(commitIndex, List.of(termEnds)), 0, 0);
    }

    private static Survivor copying(int broker, long lastIndex, long stateIndex, long compactedOffset) {
        return survivor(broker, null, false, FIVE, committed(lastIndex), stateIndex, compactedOffset);
    }

    private static LogTail committed(long lastIndex) {
        return new LogTail(lastIndex, List.of(new EntryId(lastIndex, 1)));
    }

    /** Each entry holds one record. */
    private static Survivor survivor(
            int broker,
            @Nullable ReplicaId leader,
            boolean halted,
            List<ReplicaId> voters,
            LogTail tail,
            long stateIndex,
            long compactedOffset) {
        long endOffset = tail.last().index();
        return new Survivor(
                RaftGroupId.METADATA,
                id(broker),
                Configuration.INITIAL_LOG_ID,
                9,
                leader,
                false,
                halted,
                voters.contains(id(broker)),
                Configuration.ofVoters(voters),
                tail,
                endOffset,
                stateIndex,
                compactedOffset);
    }

    private static <S extends RecoveryStep> S step(Class<S> expected, Survivor... replicas) {
        return assertInstanceOf(expected, plan(replicas).getFirst().step());
    }

    private static List<LostGroup> plan(Survivor... replicas) {
        return new RecoveryPlanner(
                        MetadataImage.EMPTY,
                        Arrays.stream(replicas)
                                .map(replica ->
                                        new BrokerInspection(replica.id(), 0, List.of(), List.of(replica), List.of()))
                                .toList())
                .lostGroups();
    }

    private static ReplicaId source(Survivor... replicas) {
        return step(RecoveryStep.Force.class, replicas).replica();
    }

    @Test
    void stateOfEverySurvivorIsTruncatedToTheLogOfTheSource() {
        var step = step(RecoveryStep.TruncateState.class, copying(1, 20, 20, 0), copying(2, 10, 50, 0));
        assertEquals(id(2), step.replica());
        assertEquals(20, step.lastIndex());
        assertEquals(id(1), source(copying(1, 20, 20, 0), copying(2, 10, 20, 15)));
    }

    @Test
    void compactedPrefixSupersedesShorterLogs() {
        var step = step(RecoveryStep.Force.class, copying(1, 20, 20, 0), copying(2, 10, 50, 30));
        assertEquals(id(2), step.replica());
        assertEquals(21, step.restartIndex());
    }

    @Test
    void liveMajorityIsLeftAloneEvenWithoutALeader() {
        assertEquals(
                List.of(),
                plan(replica(1, ids(1, 2, 3), 4, new EntryId(4, 1)), replica(2, ids(1, 2, 3), 4, new EntryId(8, 1))));
    }

    @Test
    void laterLogOfAVoterIsNoPartOfAMajority() {
        Survivor rebuilt = withLog(replica(2, ids(1, 2, 3), 2, new EntryId(2, 1)), 7, false);

        var step = step(RecoveryStep.Force.class, replica(1, ids(1, 2, 3), 4, new EntryId(4, 1)), rebuilt);

        assertEquals(id(1), step.replica());
        assertEquals(ids(2), step.learners());
    }

    @Test
    void voterWhoseRemovalIsNotCommittedCanStillBeElected() {
        Survivor removed = withLog(replica(1, ids(2, 3), 4, new EntryId(5, 1)), Configuration.INITIAL_LOG_ID, true);
        Survivor lagging = replica(2, ids(1, 2, 3, 4), 2, new EntryId(2, 1));

        assertEquals(List.of(), plan(removed, lagging, replica(3, ids(1, 2, 3, 4), 2, new EntryId(2, 1))));
    }

    @Test
    void survivorsThatCouldElectASecondLeaderWhileTheyCatchUpKeepTheirVotes() {
        Survivor learner = replica(4, ids(1, 2, 3), 4, new EntryId(5, 1));

        var step = step(
                RecoveryStep.Force.class,
                learner,
                replica(2, ids(1, 2), 4, new EntryId(4, 1)),
                replica(3, ids(1, 2), 4, new EntryId(4, 1)));

        assertEquals(id(4), step.replica());
        assertEquals(ids(2, 3), step.voters());
        assertEquals(List.of(), step.learners());
    }

    private static Survivor withLog(Survivor of, long logId, boolean mayCampaign) {
        return new Survivor(
                of.group(),
                of.id(),
                logId,
                of.term(),
                null,
                false,
                false,
                mayCampaign,
                of.configuration(),
                of.tail(),
                of.endOffset(),
                0,
                0);
    }

    @Test
    void halfIsNotAMajority() {
        assertEquals(id(1), source(replica(1, ids(1, 2), 4, new EntryId(4, 1))));
    }

    @Test
    void longerUncommittedTailWins() {
        assertEquals(id(2), source(replica(1, FIVE, 5, new EntryId(5, 1)), replica(2, FIVE, 4, new EntryId(6, 1))));
    }

    @Test
    void laterTermWinsOverALongerLog() {
        assertEquals(
                id(2),
                source(
                        replica(1, FIVE, 4, new EntryId(9, 1)),
                        replica(2, FIVE, 4, new EntryId(4, 1), new EntryId(5, 2))));
    }

    @Test
    void committedEntryWinsOverAConflictingLaterTerm() {
        assertEquals(
                id(2),
                source(
                        replica(1, FIVE, 4, new EntryId(4, 1), new EntryId(6, 3)),
                        replica(2, FIVE, 5, new EntryId(5, 2))));
    }

    @Test
    void outdatedConfigurationDoesNotCountAsAMajority() {
        assertEquals(
                id(2),
                source(replica(1, ids(1, 2, 3), 4, new EntryId(4, 1)), replica(2, ids(2, 4, 5), 9, new EntryId(9, 1))));
    }

    @Test
    void reachableLeaderOrHaltedReplicaBlocksRecovery() {
        step(RecoveryStep.Blocked.class, survivor(1, id(3), false, FIVE, committed(4), 0, 0));
        step(RecoveryStep.Blocked.class, survivor(1, null, true, FIVE, committed(4), 0, 0));
    }

    @Test
    void partlyRestoredVoterIsPartOfAMajority() {
        assertEquals(
                List.of(),
                plan(replica(1, ids(1, 2, 3), 4, new EntryId(4, 1)), replica(2, List.of(), 2, new EntryId(2, 1))));
    }

    @Test
    void truncationIsAtTheEndOfTheSurvivorsLog() {
        assertEquals(
                List.of(4L),
                truncations().values().stream().map(LogTruncation::endOffset).toList());
    }

    private static SortedMap<RaftGroupId, LogTruncation> truncations() {
        var survivor = new Survivor(
                PARTITION, id(1), 0, 1, null, false, false, true, Configuration.ofVoters(FIVE), committed(4), 4, 0, 0);
        var planner = new RecoveryPlanner(
                imageWithTopic("t"),
                List.of(
                        new BrokerInspection(id(1), 0, List.of(), List.of(survivor), List.of()),
                        new BrokerInspection(id(2), 0, List.of(), List.of(), List.of())));
        return planner.truncations(planner.lostGroups());
    }

    @Test
    void stoppedReplicaHasNoVoteAndBlocksOnlyAPartitionWithoutAMajority() {
        MetadataImage image = imageWithTopic("t", ids(1, 2, 3));
        var stopped = new BrokerInspection(id(2), 0, List.of(), List.of(), List.of(PARTITION));
        Configuration voters = Configuration.ofVoters(ids(1, 2, 3));

        assertEquals(List.of(), plan(image, hosting(1, 0, voters), stopped, hosting(3, 0, voters)));
        for (BrokerInspection other : List.of(hosting(1, 0, voters), withoutReplica(1))) {
            LostGroup lost = plan(image, other, stopped).getFirst();
            assertEquals(List.of(2, 3), lost.lostVoters());
            assertFalse(
                    assertInstanceOf(RecoveryStep.Blocked.class, lost.step()).blocksAll());
        }
    }

    @Test
    void haltedReplicaHasNoVote() {
        Survivor halted = survivor(2, null, true, ids(1, 2, 3), committed(4), 0, 0);

        assertFalse(step(RecoveryStep.Blocked.class, replica(1, ids(1, 2, 3), 4, new EntryId(4, 1)), halted)
                .blocksAll());
    }

    @Test
    void visibleLeaderBlocksAllGroupsEvenBesideAHaltedReplica() {
        Survivor halted = survivor(1, null, true, FIVE, committed(4), 0, 0);

        assertTrue(step(RecoveryStep.Blocked.class, halted, survivor(2, id(3), false, FIVE, committed(4), 0, 0))
                .blocksAll());
    }

    @Test
    void rebuiltReplicasWithoutAConfigurationAreNoNewPartition() {
        MetadataImage image = imageWithTopic("t", ids(1, 2, 3));
        Configuration none = Configuration.EMPTY;

        assertEquals(List.of(), plan(image, hosting(1, 0, none), hosting(2, 0, none)));
        assertEquals(List.of(), plan(image, hosting(1, 0, none), withoutReplica(2)));
        assertForced(plan(image, hosting(1, 7, none), hosting(2, 9, none)));
        assertForced(plan(image, hosting(1, 0, none), hosting(2, 9, none)));
        assertForced(plan(reported(image), hosting(1, 0, none), withoutReplica(2)));
    }

    @Test
    void brokerWithoutAReplicaVotesOnlyIfItWillCreateTheInitialLog() {
        MetadataImage image = imageWithTopic("t", ids(1, 2, 3));
        Configuration initial = Configuration.ofVoters(ids(1, 2, 3));
        Configuration later = initial.withLogIds(voter -> voter.equals(id(2)) ? 7 : 0);

        assertEquals(List.of(), plan(image, hosting(1, 0, initial), withoutReplica(2)));
        assertForced(plan(image, hosting(1, 0, later), withoutReplica(2)));
        assertForced(plan(reported(image), hosting(1, 0, initial), withoutReplica(2)));
    }

    private static void assertForced(List<LostGroup> plan) {
        assertEquals(1, plan.size());
        assertInstanceOf(RecoveryStep.Force.class, plan.getFirst().step());
    }

    private static List<LostGroup> plan(MetadataImage image, BrokerInspection... brokers) {
        return new RecoveryPlanner(image, List.of(brokers)).lostGroups();
    }

    private static BrokerInspection hosting(int broker, long logId, Configuration configuration) {
        boolean isVoter = configuration.isVoter(id(broker), logId);
        var replica = new Survivor(
                PARTITION, id(broker), logId, 1, null, false, false, isVoter, configuration, committed(4), 4, 0, 0);
        return new BrokerInspection(id(broker), 0, List.of(), List.of(replica), List.of());
    }

    private static BrokerInspection withoutReplica(int broker) {
        return new BrokerInspection(id(broker), 0, List.of(), List.of(), List.of());
    }

    private static MetadataImage reported(MetadataImage image) {
        return new ImageBuilder(image)
                .apply(MetadataRecords.replicasChanged(PARTITION, ids(1, 2, 3)))
                .image();
    }

    private static MetadataImage imageWithTopic(String name) {
        return imageWithTopic(name, ids(1));
    }

    private static MetadataImage imageWithTopic(String name, List<ReplicaId> replicas) {
        UUID topicId = new UUID(1, 1);
        return new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.topicCreated(name, topicId, 1, new TreeMap<>()))
                .apply(MetadataRecords.partitionCreated(topicId, new PartitionImage(0, PARTITION, replicas)))
                .image();
    }

    @Test
    void recoveryWaitsForTheMetadataOfGroupCoordinatorsOnly() {
        var coordinator = new Survivor(
                PARTITION,
                id(1),
                0,
                1,
                id(1),
                true,
                false,
                true,
                Configuration.ofVoters(ids(1)),
                committed(1),
                0,
                0,
                0);
        var planner = new RecoveryPlanner(
                imageWithTopic(GroupTopic.NAME),
                List.of(
                        new BrokerInspection(id(1), 7, List.of(), List.of(coordinator), List.of()),
                        new BrokerInspection(id(2), 0, List.of(), List.of(), List.of())));
        assertTrue(planner.haveCoordinatorsApplied(7));
        assertFalse(planner.haveCoordinatorsApplied(8));
    }
}
