package dev.balsa.broker.cluster.replica;

import static dev.balsa.broker.cluster.replica.LifecycleFixture.COMMITTED;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.GROUP;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SECOND;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.SELF;
import static dev.balsa.broker.cluster.replica.LifecycleFixture.THIRD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.grpc.GrpcPeerCalls;
import dev.balsa.broker.grpc.PeerServices;
import dev.balsa.broker.replication.reassignment.ReplicaRelease.Outcome;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Agreement;
import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.ChangeCallback;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Broker 3 asks broker 1, which leads a group of the voters 1, 2 and 3, to release its replica. */
class ReleaseCallTest {
    private static final DiskState FULL = new DiskState(DiskState.Capacity.FULL, false, false);
    private static final String NO_MAJORITY = "are no majority of the";

    private Role role = Role.LEADER;
    private boolean hasCommittedInTerm = true;
    private Configuration configuration = Configuration.ofVoters(List.of(SELF, SECOND, THIRD));
    private DiskState disk = DiskState.HEALTHY;
    private Agreement agreement = Agreement.MATCHES;
    private List<PeerStatus> peers = List.of(intact(SECOND), intact(THIRD));
    private Consumer<ChangeCallback> change = callback -> callback.onCommitted(9);
    private final List<Configuration> proposed = new ArrayList<>();

    private static PeerStatus intact(ReplicaId replica) {
        return peer(replica, PeerStatus.MemberType.VOTER, /* isCaughtUp= */ true, /* isHealthy= */ true);
    }

    private static PeerStatus peer(
            ReplicaId replica, PeerStatus.MemberType type, boolean isCaughtUp, boolean isHealthy) {
        return new PeerStatus(replica, type, 8, 0, isCaughtUp, isCaughtUp, false, true, isHealthy, isHealthy);
    }

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private @Nullable Object onGroupCall(Object group, Method method, Object[] arguments) {
        return switch (method.getName()) {
            case "execute" -> {
                ((Runnable) arguments[0]).run();
                yield null;
            }
            case "changeMembership" -> {
                proposed.add((Configuration) arguments[0]);
                change.accept((ChangeCallback) arguments[1]);
                yield null;
            }
            case "status" ->
                new RaftStatus(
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
                        configuration,
                        true,
                        CampaignReason.UNKNOWN);
            case "compareCommitted" -> arguments[0].equals(COMMITTED) ? agreement : Agreement.CONFLICTS;
            case "peers" -> peers;
            case "log" -> stub(GroupLog.class, (_, _, _) -> disk);
            default -> throw new UnsupportedOperationException(method.getName());
        };
    }

    private Outcome release(ReplicaId replica, RaftGroupId id) {
        PeerServices services = new PeerServices(new BrokerIdentity("c", SELF.brokerId()));
        RaftGroup group = stub(RaftGroup.class, this::onGroupCall);
        RebuildPeers.serve(services, stub(RaftHost.class, (_, _, ids) -> ids[0].equals(GROUP) ? group : null));
        return new RebuildPeers(replica, new GrpcPeerCalls(services, _ -> null))
                .release(SELF.brokerId(), id, COMMITTED)
                .resultNow();
    }

    private Outcome release() {
        return release(THIRD, GROUP);
    }

    private void assertRejected(String reason) {
        String actual = assertInstanceOf(Outcome.Rejected.class, release()).reason();
        assertTrue(actual.contains(reason), actual);
        assertEquals(List.of(), proposed);
    }

    @Test
    void memberIsReleasedOnceItsRemovalHasCommitted() {
        assertEquals(new Outcome.Released(/* isVerified= */ true), release());
        assertEquals(List.of(Configuration.ofVoters(List.of(SELF, SECOND))), proposed);

        change = ChangeCallback::onUnknownOutcome;
        assertEquals(new Outcome.NotLeader(), release());
        change = callback -> callback.onRejected(ChangeRejectReason.CHANGE_IN_PROGRESS);
        assertInstanceOf(Outcome.Rejected.class, release());
    }

    @Test
    void formerMemberIsReleasedByTheCommitOfItsAdditionAsALearner() {
        configuration = Configuration.ofVoters(List.of(SELF, SECOND));
        assertInstanceOf(Outcome.Released.class, release());
        assertEquals(List.of(new Configuration(List.of(SELF, SECOND), List.of(THIRD))), proposed);
    }

    @Test
    void onlyAnEstablishedLeaderReleasesAndNeverItself() {
        assertEquals(new Outcome.NotLeader(), release(THIRD, new RaftGroupId(2)));
        assertEquals(new Outcome.NotLeader(), release(SELF, GROUP));
        hasCommittedInTerm = false;
        assertEquals(new Outcome.NotLeader(), release());
        hasCommittedInTerm = true;
        role = Role.FOLLOWER;
        assertEquals(new Outcome.NotLeader(), release());
    }

    @Test
    void leaderMustHaveWhatTheReplicaHasCommitted() {
        agreement = Agreement.CONFLICTS;
        assertEquals(new Outcome.Diverged("it has committed entry 5 of term 2, which the leader lacks"), release());
        agreement = Agreement.AHEAD;
        assertRejected("which the leader lacks");
        agreement = Agreement.UNKNOWN;
        assertEquals(new Outcome.Released(/* isVerified= */ false), release());
    }

    @Test
    void onlyVotersThatAreInSyncAndHealthyCount() {
        for (PeerStatus second : List.of(
                peer(SECOND, PeerStatus.MemberType.VOTER, false, true),
                peer(SECOND, PeerStatus.MemberType.VOTER, true, false),
                peer(SECOND, PeerStatus.MemberType.LOST_VOTER, true, true),
                peer(SECOND, PeerStatus.MemberType.LEARNER, true, true))) {
            peers = List.of(second, intact(THIRD));
            assertRejected(NO_MAJORITY);
        }
    }

    @Test
    void leaderCountsOnlyAsAHealthyVoter() {
        disk = FULL;
        assertRejected(NO_MAJORITY);
        disk = DiskState.HEALTHY;
        configuration = Configuration.ofVoters(List.of(SECOND, THIRD));
        assertRejected(NO_MAJORITY);
    }

    @Test
    void followersCanBeAMajorityWithoutTheLeader() {
        ReplicaId learner = new ReplicaId(4, new UUID(4, 4));
        disk = FULL;
        assertInstanceOf(Outcome.Released.class, release(learner, GROUP));
        peers = List.of(intact(SECOND), peer(THIRD, PeerStatus.MemberType.VOTER, true, false));
        assertInstanceOf(Outcome.Rejected.class, release(learner, GROUP));
    }

    @Test
    void slowFollowerCountsOnlyBesideAHealthyLeader() {
        peers = List.of(
                new PeerStatus(
                        SECOND, PeerStatus.MemberType.VOTER, 8, 0, true, true, false, true, /* mayLead= */ false, true),
                intact(THIRD));
        assertInstanceOf(Outcome.Released.class, release());
        disk = FULL;
        assertInstanceOf(Outcome.Rejected.class, release(new ReplicaId(4, new UUID(4, 4)), GROUP));
    }

    @Test
    void distantFollowerCountsOnlyBesideAHealthyLeader() {
        var distant = new PeerStatus(
                SECOND, PeerStatus.MemberType.VOTER, 7, 0, /* isCaughtUp= */ false, true, false, true, true, true);
        peers = List.of(distant, intact(THIRD));
        assertInstanceOf(Outcome.Released.class, release());
        disk = FULL;
        assertInstanceOf(Outcome.Rejected.class, release(new ReplicaId(4, new UUID(4, 4)), GROUP));
    }
}
