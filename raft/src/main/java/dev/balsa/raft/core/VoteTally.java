package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.quorum.Majority;
import java.util.List;

/**
 * Counts the responses of one PreVote or RequestVote round. Only the first response of each voter counts, and only if
 * it comes from the log that the configuration names.
 */
final class VoteTally {
    private final Configuration configuration;
    private final List<ReplicaId> voters;
    private final boolean[] responded;
    private int granted;
    private int rejected;

    VoteTally(Configuration configuration) {
        this.configuration = configuration;
        this.voters = configuration.voters();
        this.responded = new boolean[voters.size()];
    }

    void record(ReplicaId from, long logId, boolean isGranted) {
        int position = voters.indexOf(from);
        if (!configuration.isVoter(from, logId) || responded[position]) {
            return;
        }
        responded[position] = true;
        if (isGranted) {
            granted++;
        } else {
            rejected++;
        }
    }

    /** Whether this voter has yet to respond. */
    boolean isPending(ReplicaId voter) {
        int position = voters.indexOf(voter);
        return position >= 0 && !responded[position];
    }

    boolean isWon() {
        return Majority.isReached(granted, voters.size());
    }

    /** A majority can no longer be reached. */
    boolean isLost() {
        return !Majority.isReached(voters.size() - rejected, voters.size());
    }
}
