package dev.balsa.broker.replication.reassignment;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Agreement;
import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.ChangeCallback;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The leader's part in rebuilding a replica. The group first commits the replica's removal, which shows that it can
 * do without that log. {@link ReassignmentDriver} then adds it again as
 * a learner, and promotes it once it has copied the log.
 */
public final class ReplicaRelease {
    private ReplicaRelease() {}

    /** The response of one replica. */
    public sealed interface Outcome {
        /**
         * The group no longer counts on anything that the replica has stored.
         *
         * @param isVerified false if the leader could not compare the replica's last committed entry with its own log
         */
        record Released(boolean isVerified) implements Outcome {}

        /** The replica has committed an entry that the leader should have, and lacks. */
        record Diverged(String reason) implements Outcome {}

        record Rejected(String reason) implements Outcome {}

        record NotLeader() implements Outcome {}
    }

    /**
     * Releases a replica if this one leads, and the others have a majority without it. Thread-safe.
     *
     * @param replica must be silent from before this call until it has discarded its log
     * @param lastCommitted the last entry that it knows to be committed
     */
    public static CompletableFuture<Outcome> release(RaftGroup group, ReplicaId replica, EntryId lastCommitted) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        group.execute(() -> {
            RaftStatus status = group.status();
            List<ReplicaId> voters = status.configuration().voters();
            if (status.role() != Role.LEADER || !status.committedInTerm() || replica.equals(status.self())) {
                outcome.complete(new Outcome.NotLeader());
                return;
            }
            Agreement agreement = group.compareCommitted(lastCommitted);
            String conflict = "it has committed entry " + lastCommitted.index() + " of term " + lastCommitted.term()
                    + ", which the leader lacks";
            if (agreement == Agreement.CONFLICTS) {
                outcome.complete(new Outcome.Diverged(conflict));
            } else if (agreement == Agreement.AHEAD) {
                outcome.complete(new Outcome.Rejected(conflict));
            } else if (intactVoters(group, replica) <= voters.size() / 2) {
                outcome.complete(new Outcome.Rejected("the other replicas that are in sync and have healthy disks"
                        + " are no majority of the " + voters.size() + " voters"));
            } else {
                group.changeMembership(
                        releasing(status.configuration(), replica),
                        new Completion(outcome, agreement == Agreement.MATCHES));
            }
        });
        return outcome;
    }

    /**
     * Counts only those fit to lead: the halted replica may have the only copy of what another has lost. If the leader
     * is fit, it has that copy too, so a follower that is slow, distant or yields the leadership also counts.
     */
    private static long intactVoters(RaftGroup group, ReplicaId without) {
        RaftStatus status = group.status();
        boolean isIntactVoter = status.isVoter() && !group.log().diskState().shouldNotLead();
        return (isIntactVoter ? 1 : 0)
                + group.peers().stream()
                        .filter(peer -> peer.memberType() == PeerStatus.MemberType.VOTER)
                        .filter(peer -> !peer.replica().equals(without))
                        .filter(peer -> isIntactVoter
                                ? peer.keepsUp() && peer.hasUsableDisk()
                                : peer.isCaughtUp() && peer.mayLead())
                        .count();
    }

    /**
     * Removes a member, since the leader would remember the match index of a demoted one. A replica that is no member
     * becomes a learner: the commit of that change proves that its removal is committed, and this leader current.
     */
    private static Configuration releasing(Configuration current, ReplicaId replica) {
        return current.isMember(replica)
                ? new Configuration(
                        ReassignmentPlanner.without(current.voters(), replica),
                        ReassignmentPlanner.without(current.learners(), replica))
                : new Configuration(current.voters(), ReassignmentPlanner.with(current.learners(), replica));
    }

    private record Completion(CompletableFuture<Outcome> outcome, boolean isVerified) implements ChangeCallback {
        @Override
        public void onCommitted(long index) {
            outcome.complete(new Outcome.Released(isVerified));
        }

        @Override
        public void onRejected(ChangeRejectReason reason) {
            outcome.complete(new Outcome.Rejected("the leader cannot change the members now: " + reason));
        }

        @Override
        public void onUnknownOutcome() {
            outcome.complete(new Outcome.NotLeader());
        }
    }
}
