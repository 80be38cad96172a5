package dev.balsa.broker.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.LogTail;
import dev.balsa.raft.log.EntryId;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RecoveryPlannerTest {
    private static final List<ReplicaId> FIVE = ids(1, 2, 3, 4, 5);

    private static ReplicaId id(int broker) {
        return new ReplicaId(broker, new UUID(0, broker));
    }

    private static List<ReplicaId> ids(int... brokers) {
        return Arrays.stream(brokers).mapToObj(RecoveryPlannerTest::id).toList();
    }

    private static Survivor replica(int broker, List<ReplicaId> voters, long commitIndex, EntryId... termEnds) {
        return new Survivor(
                GroupId.METADATA,
                id(broker),
                9,
                null,
                false,
                false,
                voters,
                new LogTail(commitIndex, List.of(termEnds)),
                0,
                0,
                0);
    }

    private static List<LostGroup> plan(Survivor... replicas) {
        return new RecoveryPlanner(
                        MetadataImage.EMPTY,
                        Arrays.stream(replicas)
                                .map(replica -> new BrokerInspection(replica.id(), 0, List.of(), List.of(replica)))
                                .toList())
                .lostGroups();
    }

    private static ReplicaId source(Survivor... replicas) {
        return assertInstanceOf(
                        RecoveryStep.Force.class, plan(replicas).getFirst().step())
                .replica();
    }

    private static Survivor copying(int broker, long lastIndex, long stateIndex, long compactedOffset) {
        LogTail tail = new LogTail(lastIndex, List.of(new EntryId(lastIndex, 1)));
        return new Survivor(
                GroupId.METADATA,
                id(broker),
                9,
                null,
                false,
                false,
                FIVE,
                tail,
                lastIndex,
                stateIndex,
                compactedOffset);
    }

    @Test
    void stateOfEverySurvivorIsTruncatedToTheLogOfTheSource() {
        var step = assertInstanceOf(
                RecoveryStep.TruncateState.class,
                plan(copying(1, 20, 20, 0), copying(2, 10, 50, 0)).getFirst().step());
        assertEquals(id(2), step.replica());
        assertEquals(20, step.lastIndex());
        assertEquals(id(1), source(copying(1, 20, 20, 0), copying(2, 10, 20, 15)));
    }

    @Test
    void compactedPrefixSupersedesShorterLogs() {
        var step = assertInstanceOf(
                RecoveryStep.Force.class,
                plan(copying(1, 20, 20, 0), copying(2, 10, 50, 30)).getFirst().step());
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
        LogTail tail = new LogTail(4, List.of(new EntryId(4, 1)));
        Survivor following = new Survivor(GroupId.METADATA, id(1), 1, id(3), false, false, FIVE, tail, 0, 0, 0);
        Survivor halted = new Survivor(GroupId.METADATA, id(1), 1, null, false, true, FIVE, tail, 0, 0, 0);
        assertInstanceOf(RecoveryStep.Blocked.class, plan(following).getFirst().step());
        assertInstanceOf(RecoveryStep.Blocked.class, plan(halted).getFirst().step());
    }
}
