package dev.balsa.raft.core;

import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.liveness.Link;
import dev.balsa.raft.message.RaftMessage;
import java.util.List;

/**
 * Keeps a leader's followers in liveness sessions, whose pings replace the group's heartbeats. A member without a
 * {@link Link} is sent JoinSession in place of each periodic heartbeat, until it joins or its broker turns out to be
 * down.
 */
final class LeaderLinks {
    private final GroupState state;
    private final PeerSet peers;
    private final GroupLiveness liveness;

    LeaderLinks(GroupState state, PeerSet peers) {
        this.state = state;
        this.peers = peers;
        this.liveness = state.liveness;
    }

    /** Asks a member without a link to join, or watches for its broker if that does not respond. */
    void invite(PeerProgress peer, RaftMessage.Heartbeat heartbeat, Effects out) {
        if (state.tick() - peer.contactTick() >= state.settings.electionTicksMin() && liveness.isAbsent(peer.id)) {
            peer.setLink(liveness.watch(peer.id));
            return;
        }
        peer.onInvited(heartbeat.round());
        liveness.onInvited(peer.id, state.term());
        out.send(peer.id, new RaftMessage.JoinSession(heartbeat, liveness.endpoint()));
    }

    /** @return whether the response has linked the peer */
    boolean onJoined(PeerProgress peer, RaftMessage.JoinSessionResponse joined, Effects out) {
        if (!peer.awaitsJoin(joined.response().round())) {
            out.mark("outdated-join-response-ignored");
            return false;
        }
        peer.setLink(liveness.link(peer.id, joined.session()));
        return true;
    }

    /** @return whether a session had ended, so that its member needs a new invitation */
    boolean unlinkEnded() {
        boolean hasEnded = false;
        for (PeerProgress peer : peers.members()) {
            Link link = peer.link();
            if (link != null && link.isEnded()) {
                peer.unlink();
                hasEnded = true;
            }
        }
        return hasEnded;
    }

    boolean areAllLinked() {
        return peers.members().stream().allMatch(peer -> peer.link() != null);
    }

    /** Whether live sessions cover a majority, in which case CheckQuorum needs no timer. */
    boolean coverMajority() {
        int live = state.isVoter() ? 1 : 0;
        List<PeerProgress> members = peers.members();
        for (int i = 0; i < members.size(); i++) {
            PeerProgress peer = members.get(i);
            live += peer.hasLiveLink() && state.configuration().isVoter(peer.id) ? 1 : 0;
        }
        return liveness.usesSessions()
                && 2 * live > state.configuration().voters().size();
    }

    /** Lets the pings carry the commit index, in case no further entry does. */
    void announceCommit(PeerProgress peer) {
        Link link = peer.link();
        if (link != null) {
            // A peer that is being probed may know of no match, which is no news.
            boolean isReplicating = peer.state() == PeerProgress.State.REPLICATE;
            link.announceCommit(state.commitIndex(), isReplicating ? peer.matchIndex() : 0);
        }
    }
}
