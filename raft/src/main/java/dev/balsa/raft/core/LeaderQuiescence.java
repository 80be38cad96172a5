package dev.balsa.raft.core;

import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/**
 * Decides when an idle leader stops its heartbeats. It first sends Quiesce in place of each heartbeat, and is quiescent
 * once every member has either joined a liveness session or is on a broker that does not respond.
 */
final class LeaderQuiescence {
    private final GroupState state;
    private final PeerSet peers;
    private final GroupLiveness liveness;

    private long idleIndex;
    private long idleSinceTick;

    /** The first of the current run of Quiesce rounds, or 0. Responses to earlier rounds promise nothing any more. */
    private long firstRound;

    private long lastRound;
    private boolean isQuiescent;
    private boolean hasAnnouncedClients;

    LeaderQuiescence(GroupState state, PeerSet peers) {
        this.state = state;
        this.peers = peers;
        this.liveness = state.liveness;
    }

    boolean isQuiescent() {
        return isQuiescent;
    }

    /** Whether the log has been unchanged for an election timeout and no member needs anything from the leader. */
    boolean isIdle() {
        if (idleIndex != state.log.lastIndex()) {
            idleIndex = state.log.lastIndex();
            idleSinceTick = state.tick();
        }
        // A new group holds only its leader's first entry. Thousands are created at once, and most stay unused.
        boolean isNew = idleIndex == 1;
        if (!liveness.mayQuiesce()
                || (!isNew && state.tick() - idleSinceTick < state.settings.electionTicksMin())
                || state.commitIndex() < idleIndex
                || state.durability.durableIndex() < idleIndex
                || !peers.observers().isEmpty()) {
            return false;
        }
        boolean isIdle = true;
        for (PeerProgress peer : peers.members()) {
            isIdle &=
                    isAbsent(peer) || (peer.state() == PeerProgress.State.REPLICATE && peer.matchIndex() == idleIndex);
        }
        return isIdle;
    }

    private boolean isAbsent(PeerProgress peer) {
        return state.tick() - peer.contactTick() >= state.settings.electionTicksMin() && liveness.isAbsent(peer.id);
    }

    /** Starts a round in which the members are asked to quiesce. Requires {@link #isIdle}. */
    void beginRound(long round, Effects out) {
        firstRound = firstRound == 0 ? round : firstRound;
        lastRound = round;
        for (PeerProgress peer : peers.members()) {
            if (isAbsent(peer)) {
                liveness.watch(peer.id);
            } else {
                invite(peer, out);
            }
        }
        maybeComplete(out);
    }

    private void invite(PeerProgress peer, Effects out) {
        hasAnnouncedClients = liveness.hasWaitingClients();
        liveness.onInvited(peer.id, state.term());
        out.send(
                peer.id,
                new RaftMessage.Quiesce(
                        state.term(), lastRound, state.commitIndex(), liveness.endpoint(), hasAnnouncedClients));
    }

    void onResponse(PeerProgress peer, RaftMessage.QuiesceResponse response, Effects out) {
        if (firstRound == 0 || response.round() < firstRound || response.round() > lastRound) {
            out.mark("outdated-quiesce-response-ignored");
            return;
        }
        liveness.link(peer.id, response.session());
        maybeComplete(out);
    }

    private void maybeComplete(Effects out) {
        for (PeerProgress peer : peers.members()) {
            GroupLiveness.Link link = liveness.linkTo(peer.id);
            if (link == null || link.isEnded()) {
                return;
            }
        }
        if (hasMajority() && isIdle()) {
            out.mark("leader-quiesced");
            isQuiescent = true;
            liveness.releasePermit();
        }
    }

    /** Tells the followers that they should be quick to replace this leader. The message may be lost. */
    void onClientWaiting(Effects out) {
        if (owesAnnouncement()) {
            hasAnnouncedClients = true;
            peers.members().stream().filter(peer -> !isSilent(peer)).forEach(peer -> invite(peer, out));
        }
    }

    boolean owesAnnouncement() {
        return isQuiescent && !hasAnnouncedClients;
    }

    /** Whether a liveness session has changed so that the leader must wake. Losing a minority does not require it. */
    boolean mustWake() {
        for (PeerProgress peer : peers.members()) {
            GroupLiveness.Link link = liveness.linkTo(peer.id);
            if (link != null && link.isEnded()) {
                return true;
            }
        }
        return isQuiescent && !hasMajority();
    }

    private boolean hasMajority() {
        int responding = 1;
        for (PeerProgress peer : peers.members()) {
            responding += state.configuration().isVoter(peer.id) && !isSilent(peer) ? 1 : 0;
        }
        return 2 * responding > state.configuration().voters().size();
    }

    boolean isSilent(PeerProgress peer) {
        GroupLiveness.Link link = liveness.linkTo(peer.id);
        return link != null && link.isSilent();
    }

    /** Credits the peers with the pings that they have responded to. Call before using their contact or lease ticks. */
    void refresh() {
        if (!isQuiescent) {
            return;
        }
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            PeerProgress peer = members.get(i);
            GroupLiveness.Link link = liveness.linkTo(peer.id);
            if (link != null) {
                peer.onPongs(link.contactTick(), link.renewedTick());
            }
        }
    }

    /**
     * Stops counting on the liveness sessions. Must precede any plain heartbeat, since that makes a follower leave its
     * session.
     *
     * @return whether the leader was quiescent
     */
    boolean cancel() {
        if (firstRound == 0) {
            return false;
        }
        refresh();
        boolean wasQuiescent = isQuiescent;
        isQuiescent = false;
        firstRound = 0;
        liveness.unlinkAll();
        return wasQuiescent;
    }
}
