package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.message.RaftMessage;

/**
 * Handles PreVote and RequestVote in every role. Learners and observers vote too, since they may not yet know of their
 * promotion (etcd-io/etcd#10998). So does an empty log: the candidate counts a vote only from the log that its
 * configuration names.
 */
final class VoteHandler {
    private VoteHandler() {}

    /**
     * Changes no term, timer or leader contact. Otherwise pre-votes could prevent an election.
     *
     * @param hasPrecedence whether this replica's own campaign goes first
     * @return whether the pre-vote was granted
     */
    static boolean handlePreVote(
            GroupState state, ReplicaId from, RaftMessage.PreVoteRequest request, boolean hasPrecedence, Effects out) {
        boolean granted = false;
        if (state.isStickyAgainst(from)) {
            out.mark("pre-vote-rejected-leader-alive");
        } else if (hasPrecedence) {
            out.mark("pre-vote-of-removed-rival-rejected");
        } else {
            granted = request.proposedTerm() > state.term()
                    && state.isCandidateLogUpToDate(request.lastIndex(), request.lastTerm());
        }
        out.send(from, new RaftMessage.PreVoteResponse(state.term(), request.proposedTerm(), granted));
        return granted;
    }

    /**
     * Handles a request of the current term.
     *
     * @return whether the vote was granted
     */
    static boolean handleVote(GroupState state, ReplicaId from, RaftMessage.RequestVote request, Effects out) {
        ReplicaId votedFor = state.votedFor();
        ReplicaId leader = state.leader();
        boolean granted = (votedFor == null || votedFor.equals(from))
                && (leader == null || leader.equals(from))
                && state.isCandidateLogUpToDate(request.lastIndex(), request.lastTerm());
        RaftMessage response = new RaftMessage.VoteResponse(state.term(), granted);
        if (granted) {
            // Respond only once the vote is durable, or a crash would allow a second vote in this term.
            state.vote(from, out);
            out.sendOncePersisted(from, response);
        } else {
            out.send(from, response);
        }
        return granted;
    }
}
