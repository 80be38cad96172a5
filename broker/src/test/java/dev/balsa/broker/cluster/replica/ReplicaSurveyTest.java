package dev.balsa.broker.cluster.replica;

import static dev.balsa.broker.cluster.replica.LifecycleFixture.SECOND;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SELF;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.THIRD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.state.StateLoss;
import dev.balsa.log.CorruptRange;
import dev.balsa.proto.internal.v1.InspectReplicaResponse;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.PeerStatus.MemberType;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.membership.Configuration;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReplicaSurveyTest {
    private static final StateLoss PENDING = new StateLoss(10, /* isAccepted= */ false);
    private static final StateLoss ACCEPTED = new StateLoss(10, /* isAccepted= */ true);
    private static final InspectReplicaResponse SILENT = InspectReplicaResponse.getDefaultInstance();
    private static final long APPLIED_INDEX = 20;
    private static final long LEADER_BASE_INDEX = 30;
    private static final List<ReplicaId> VOTERS = List.of(SELF, SECOND, THIRD);

    private static InspectReplicaResponse lacking(long lostIndex) {
        return InspectReplicaResponse.newBuilder().setLostIndex(lostIndex).build();
    }

    private static InspectReplicaResponse sparing(InspectReplicaResponse leader) {
        return leader.toBuilder()
                .setCanSpareCaller(true)
                .setBaseIndex(LEADER_BASE_INDEX)
                .build();
    }

    private static ReplicaSurvey.Result survey(InspectReplicaResponse second, InspectReplicaResponse third) {
        return new ReplicaSurvey.Result(
                /* isMember= */ true, APPLIED_INDEX, new TreeMap<>(Map.of(2, second, 3, third)));
    }

    private static Optional<String> cause(StateLoss loss, InspectReplicaResponse leader) {
        return survey(SILENT, leader).rebuildCause(loss, List.of(), /* isOverdue= */ false);
    }

    private static Optional<String> corruptionCause(long firstIndex, long lastIndex, boolean isOverdue) {
        var range = new CorruptRange(Path.of("0.log"), 0, 1, firstIndex, lastIndex, "checksum");
        return survey(SILENT, sparing(lacking(0))).rebuildCause(StateLoss.NONE, List.of(range), isOverdue);
    }

    @Test
    void lostStateIsRebuiltOnlyFromABetterLeaderThatCanSpareTheReplica() {
        assertEquals(Optional.of(RebuildTrigger.LOST_STATE), cause(PENDING, sparing(lacking(9))));
        assertEquals(Optional.empty(), cause(PENDING, sparing(lacking(10))));
        assertEquals(Optional.empty(), cause(PENDING, sparing(SILENT)));
        assertEquals(Optional.empty(), cause(PENDING, lacking(0)));
        assertEquals(Optional.empty(), cause(ACCEPTED, sparing(lacking(0))));
    }

    @Test
    void corruptEntriesNeedARebuildOnlyIfTheLeaderHasDeletedThem() {
        assertEquals(
                Optional.of("its entries 30 to 35 " + RebuildTrigger.DELETED_ENTRIES),
                corruptionCause(LEADER_BASE_INDEX, 35, /* isOverdue= */ false));
        assertEquals(Optional.empty(), corruptionCause(LEADER_BASE_INDEX + 1, 35, /* isOverdue= */ false));
        assertEquals(Optional.empty(), corruptionCause(26, 25, /* isOverdue= */ false), "a range without entries");
    }

    @Test
    void appliedCorruptEntriesNeedARebuildOnlyOnceTheirDeletionIsOverdue() {
        assertEquals(Optional.empty(), corruptionCause(5, APPLIED_INDEX, /* isOverdue= */ false));
        assertTrue(corruptionCause(5, APPLIED_INDEX, /* isOverdue= */ true).isPresent());
        assertTrue(corruptionCause(5, APPLIED_INDEX + 1, /* isOverdue= */ false).isPresent());
    }

    @Test
    void lossIsAcceptedOnlyIfEveryMemberLacksAtLeastAsMuch() {
        assertTrue(survey(lacking(10), lacking(11)).isLostEverywhere(PENDING));
        assertFalse(survey(lacking(10), lacking(9)).isLostEverywhere(PENDING));
        assertFalse(survey(lacking(10), SILENT).isLostEverywhere(PENDING));
        assertFalse(survey(lacking(10), lacking(10)).isLostEverywhere(ACCEPTED));
    }

    @Test
    void replicaWithoutAConfigurationAcceptsNoLoss() {
        assertFalse(new ReplicaSurvey.Result(/* isMember= */ false, 0, new TreeMap<>()).isLostEverywhere(PENDING));
        assertTrue(new ReplicaSurvey.Result(/* isMember= */ true, 0, new TreeMap<>()).isLostEverywhere(PENDING));
    }

    private static RaftStatus status(Role role, boolean hasCommittedInTerm, List<ReplicaId> voters) {
        return new RaftStatus(
                SELF,
                Configuration.INITIAL_LOG_ID,
                role,
                2,
                SELF,
                SELF,
                0,
                8,
                2,
                8,
                8,
                0,
                0,
                hasCommittedInTerm,
                Configuration.ofVoters(voters),
                true,
                CampaignReason.UNKNOWN);
    }

    private static PeerStatus peer(
            ReplicaId id, MemberType type, boolean isCaughtUp, boolean mayLead, boolean isUsable) {
        return new PeerStatus(id, type, 8, 0, isCaughtUp, isCaughtUp, false, true, mayLead, isUsable);
    }

    private static PeerStatus intact(ReplicaId id) {
        return peer(id, MemberType.VOTER, /* isCaughtUp= */ true, /* mayLead= */ true, /* isUsable= */ true);
    }

    private static boolean canSpare(ReplicaId caller, PeerStatus other) {
        RaftStatus leader = status(Role.LEADER, /* hasCommittedInTerm= */ true, VOTERS);
        return ReplicaSurvey.canSpare(leader, DiskState.HEALTHY, List.of(intact(caller), other), caller.brokerId());
    }

    @Test
    void onlyAnEstablishedIntactLeaderSparesAReplica() {
        List<PeerStatus> peers = List.of(intact(SECOND), intact(THIRD));
        var full = new DiskState(DiskState.Capacity.FULL, false, false);
        assertTrue(ReplicaSurvey.canSpare(status(Role.LEADER, true, VOTERS), DiskState.HEALTHY, peers, 3));
        assertFalse(ReplicaSurvey.canSpare(status(Role.LEADER, true, VOTERS), full, peers, 3));
        assertFalse(ReplicaSurvey.canSpare(status(Role.LEADER, false, VOTERS), DiskState.HEALTHY, peers, 3));
        assertFalse(ReplicaSurvey.canSpare(status(Role.FOLLOWER, true, VOTERS), DiskState.HEALTHY, peers, 3));
        RaftStatus removed = status(Role.LEADER, true, List.of(SECOND, THIRD));
        assertFalse(ReplicaSurvey.canSpare(removed, DiskState.HEALTHY, peers, 3));
    }

    @Test
    void replicaIsSparedOnlyIfTheOtherVotersAreAMajority() {
        assertTrue(canSpare(THIRD, intact(SECOND)));
        assertFalse(canSpare(THIRD, peer(SECOND, MemberType.LEARNER, true, true, true)));
        assertFalse(canSpare(THIRD, peer(SECOND, MemberType.VOTER, /* isCaughtUp= */ false, true, true)));
        assertFalse(canSpare(SECOND, peer(THIRD, MemberType.VOTER, true, false, /* isUsable= */ false)));
    }

    @Test
    void ofTwoReplicasThatYieldTheLeadershipOnlyTheFirstIsSpared() {
        assertTrue(canSpare(SECOND, peer(THIRD, MemberType.VOTER, true, /* mayLead= */ false, true)));
        assertFalse(canSpare(THIRD, peer(SECOND, MemberType.VOTER, true, /* mayLead= */ false, true)));
    }
}
