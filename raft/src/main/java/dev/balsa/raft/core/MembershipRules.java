package dev.balsa.raft.core;

import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.membership.MembershipChange;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Validates membership changes on the leader (Raft thesis, sections 4.1 and 4.2; etcd-io/etcd#12359 for the need to
 * commit in the current term first).
 */
final class MembershipRules {
    private final GroupState state;
    private final PeerSet peers;
    private long committedAtRound;
    private long committedAtPreviousRound;
    private long roundTick;

    /** The commit index at the start of the current catch-up round, which lasts an election timeout. */
    private long catchUpIndex;

    private long catchUpEndTick;

    MembershipRules(GroupState state, PeerSet peers) {
        this.state = state;
        this.peers = peers;
    }

    /** Records the commit index that a peer must reach to count as caught up until the next periodic round. */
    void onRoundStart() {
        committedAtPreviousRound = committedAtRound;
        committedAtRound = state.commitIndex();
        roundTick = state.tick();
        if (state.tick() >= catchUpEndTick) {
            for (PeerProgress peer : peers.members()) {
                peer.setCompletedCatchUpIndex(hasReached(peer, catchUpIndex) ? catchUpIndex : 0);
            }
            catchUpIndex = committedAtRound;
            catchUpEndTick = state.tick() + state.settings.electionTicksMin();
        }
    }

    /**
     * Whether the peer has the entries committed at the last heartbeat. Under load it always lags the end of the log
     * slightly. A voter whose appends are deferred always lacks the latest commits of a busy group, so during the tick
     * of a heartbeat the previous one counts too.
     */
    boolean isCaughtUp(PeerProgress peer) {
        return hasReached(peer, committedAtRound)
                || (state.tick() == roundTick
                        && peer.mayWait()
                        && state.configuration().isVoter(peer.id)
                        && peer.nextIndex() > state.log.lastIndex()
                        && state.tick() - peer.replicationTick() <= 1
                        && hasReached(peer, committedAtPreviousRound));
    }

    /**
     * Whether the peer is caught up, or has completed a catch-up round within an election timeout (Raft thesis, section
     * 4.2.1). Under load, a peer whose round trip exceeds the heartbeat interval achieves only the latter. The previous
     * round counts too, or a periodic caller might always ask at the start of a round.
     */
    boolean keepsUp(PeerProgress peer) {
        return isCaughtUp(peer)
                || (state.tick() < catchUpEndTick
                        && (hasReached(peer, catchUpIndex) || hasReached(peer, peer.completedCatchUpIndex())));
    }

    private boolean hasReached(PeerProgress peer, long commitIndex) {
        return peer.state() == PeerProgress.State.REPLICATE
                && !peer.hasLostLog()
                && commitIndex > 0
                && peer.matchIndex() >= commitIndex
                && state.tick() - peer.contactTick() < state.settings.electionTicksMin();
    }

    /** @return null if the change may be appended now */
    @Nullable
    ChangeRejectReason validate(Configuration proposed) {
        if (state.log.termAt(state.commitIndex()) != state.term()) {
            return ChangeRejectReason.NOT_YET_COMMITTED_IN_TERM;
        }
        if (state.configurations.currentIndex() > state.commitIndex()) {
            return ChangeRejectReason.CHANGE_IN_PROGRESS;
        }
        if (proposed.voters().isEmpty()) {
            return ChangeRejectReason.NO_VOTER_LEFT;
        }
        MembershipChange change = MembershipChange.between(state.configuration(), proposed);
        if (change == null) {
            return ChangeRejectReason.NOT_ONE_REPLICA;
        }
        return switch (change.kind()) {
            case ADD_LEARNER, REMOVE_LEARNER, DEMOTE, REMOVE_VOTER -> null;
            case ADD_VOTER -> ChangeRejectReason.NOT_A_LEARNER;
            case PROMOTE -> {
                PeerProgress learner = peers.find(change.replica());
                // A learner that lacks the current configuration may not know that it is a member, and delete its log.
                boolean isReady = learner != null
                        && keepsUp(learner)
                        && learner.matchIndex() >= state.configurations.currentIndex();
                yield isReady ? null : ChangeRejectReason.NOT_CAUGHT_UP;
            }
        };
    }

    /** Names the log of each voter in a valid change. A promoted learner votes with the log that has caught up. */
    Configuration withLogIds(Configuration proposed) {
        Configuration current = state.configuration();
        return proposed.withLogIds(voter -> current.isVoter(voter)
                ? current.logIdOf(voter)
                : Objects.requireNonNull(peers.find(voter)).logId().orElseThrow());
    }
}
