package dev.balsa.raft.core;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Transfers leadership to another voter (Raft thesis, section 3.10). The leader rejects proposals so that the target
 * can catch up, and sends TimeoutNow once the target has persisted the whole log. The transfer fails after one election
 * timeout.
 */
final class LeadershipTransfer {
    private record PendingTransfer(long token, ReplicaId target, CampaignReason reason, long deadlineTick) {}

    private final GroupState state;
    private final PeerSet peers;
    private @Nullable PendingTransfer pending;
    private boolean timeoutNowSent;

    LeadershipTransfer(GroupState state, PeerSet peers) {
        this.state = state;
        this.peers = peers;
    }

    boolean isInProgress() {
        return pending != null;
    }

    /**
     * Whether TimeoutNow was sent. From then on the target can win an election at any time, regardless of the read
     * lease.
     */
    boolean hasSentTimeoutNow() {
        return timeoutNowSent;
    }

    void begin(Input.Transfer request, Effects out) {
        if (pending != null) {
            out.addResult(new Effects.Result.TransferFailed(request.token(), TransferFailure.ALREADY_TRANSFERRING));
            return;
        }
        PeerProgress target = request.target() == null ? mostUpToDateVoter() : voter(request.target());
        if (target == null) {
            out.addResult(new Effects.Result.TransferFailed(request.token(), TransferFailure.NO_SUCH_TARGET));
            return;
        }
        timeoutNowSent = false;
        pending = new PendingTransfer(
                request.token(), target.id, request.reason(), state.tick() + state.settings.electionTicksMin());
        maybeSendTimeoutNow(out);
    }

    /** Called when a match index advances, and on every heartbeat round because TimeoutNow may be lost. */
    void maybeSendTimeoutNow(Effects out) {
        PendingTransfer current = pending;
        if (current == null) {
            return;
        }
        PeerProgress target = peers.find(current.target());
        if (target != null && target.matchIndex() == state.log.lastIndex()) {
            timeoutNowSent = true;
            out.send(target.id, new RaftMessage.TimeoutNow(state.term(), current.reason()));
        }
    }

    void tick(Effects out) {
        PendingTransfer current = pending;
        if (current != null && state.tick() >= current.deadlineTick()) {
            out.mark("transfer-timed-out");
            fail(current, TransferFailure.TIMED_OUT, out);
        }
    }

    /** @param leaderTerm the term in which this replica was leader */
    void onLeadershipEnded(boolean isHalted, int leaderTerm, Effects out) {
        PendingTransfer current = pending;
        if (current == null) {
            return;
        }
        if (isHalted) {
            fail(current, TransferFailure.HALTED, out);
        } else if (timeoutNowSent && state.term() > leaderTerm) {
            pending = null;
            out.addResult(new Effects.Result.Transferred(current.token(), state.term()));
        } else {
            fail(current, TransferFailure.LEADERSHIP_LOST, out);
        }
    }

    /**
     * Sends TimeoutNow to the best voter when the leader steps down, so that the group need not wait for an election
     * timeout.
     */
    void nominate(CampaignReason reason, Effects out) {
        PeerProgress successor = mostUpToDateVoter();
        if (successor != null && successor.matchIndex() >= state.commitIndex()) {
            out.mark("successor-nominated");
            out.send(successor.id, new RaftMessage.TimeoutNow(state.term(), reason));
        }
    }

    private void fail(PendingTransfer current, TransferFailure reason, Effects out) {
        pending = null;
        out.addResult(new Effects.Result.TransferFailed(current.token(), reason));
    }

    private @Nullable PeerProgress voter(ReplicaId replica) {
        return state.configuration().isVoter(replica) ? peers.find(replica) : null;
    }

    /**
     * The recently active voter with a healthy disk and the highest match index. Ties go to the first in the
     * configuration.
     */
    private @Nullable PeerProgress mostUpToDateVoter() {
        PeerProgress best = null;
        List<ReplicaId> voters = state.configuration().voters();
        for (int i = 0; i < voters.size(); i++) {
            PeerProgress peer = peers.find(voters.get(i));
            if (peer == null
                    || peer.disk().shouldNotLead()
                    || state.tick() - peer.contactTick() >= state.settings.electionTicksMin()) {
                continue;
            }
            if (best == null || peer.matchIndex() > best.matchIndex()) {
                best = peer;
            }
        }
        return best;
    }
}
