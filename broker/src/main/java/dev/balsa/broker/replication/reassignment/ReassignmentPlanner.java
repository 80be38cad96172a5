package dev.balsa.broker.replication.reassignment;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Computes the next single-server membership change of a reassignment. New replicas are learners until they catch up,
 * and old voters stay until all new ones vote, so redundancy never drops.
 *
 * <p>A voter whose disk was replaced is removed as soon as its successor votes: it will never return, and until then
 * the group tolerates one failure fewer.
 */
final class ReassignmentPlanner {
    private ReassignmentPlanner() {}

    sealed interface Step {
        /** The configuration matches the target exactly. */
        record Done() implements Step {}

        /** A learner has not caught up yet. */
        record Wait() implements Step {}

        record Change(Configuration configuration) implements Step {}

        /** The leader is not in the target, so another voter must take over and remove it. */
        record TransferLeadership() implements Step {}
    }

    /**
     * @param target must not be empty
     * @param self the leader
     * @param isCaughtUp whether a peer is responsive and lags by less than two election timeouts
     */
    static Step next(Configuration current, List<ReplicaId> target, ReplicaId self, Predicate<ReplicaId> isCaughtUp) {
        for (ReplicaId voter : current.voters()) {
            boolean isLagging = !voter.equals(self) && !isCaughtUp.test(voter);
            if (isLagging
                    && isReplaced(voter, current, target)
                    && keepsQuorumWithout(voter, current, self, isCaughtUp)) {
                return new Step.Change(new Configuration(without(current.voters(), voter), current.learners()));
            }
        }
        for (ReplicaId replica : target) {
            if (!current.isMember(replica)) {
                return new Step.Change(new Configuration(current.voters(), with(current.learners(), replica)));
            }
        }
        boolean waits = false;
        for (ReplicaId replica : target) {
            if (!current.isVoter(replica)) {
                if (isCaughtUp.test(replica)) {
                    return new Step.Change(
                            new Configuration(with(current.voters(), replica), without(current.learners(), replica)));
                }
                waits = true;
            }
        }
        if (waits) {
            return new Step.Wait();
        }
        for (ReplicaId learner : current.learners()) {
            if (!target.contains(learner)) {
                return new Step.Change(new Configuration(current.voters(), without(current.learners(), learner)));
            }
        }
        // Lagging voters leave first: the healthy ones may be needed for the majority until then.
        Optional<ReplicaId> leaving = current.voters().stream()
                .filter(voter -> !target.contains(voter) && !voter.equals(self))
                .min(Comparator.comparing(isCaughtUp::test));
        if (leaving.isPresent()) {
            return removeVoter(leaving.get(), current, self, isCaughtUp);
        }
        return target.contains(self) ? new Step.Done() : new Step.TransferLeadership();
    }

    /** Removes a voter once the others can do without it. If it is in the target, a later step adds it again. */
    static Step removeVoter(ReplicaId voter, Configuration current, ReplicaId self, Predicate<ReplicaId> isCaughtUp) {
        return keepsQuorumWithout(voter, current, self, isCaughtUp)
                ? new Step.Change(new Configuration(without(current.voters(), voter), current.learners()))
                : new Step.Wait();
    }

    private static boolean isReplaced(ReplicaId voter, Configuration current, List<ReplicaId> target) {
        return !target.contains(voter)
                && target.stream().anyMatch(one -> one.brokerId() == voter.brokerId() && current.isVoter(one));
    }

    /** Without a healthy majority of the remaining voters, the group could not even undo the removal. */
    private static boolean keepsQuorumWithout(
            ReplicaId voter, Configuration current, ReplicaId self, Predicate<ReplicaId> isCaughtUp) {
        List<ReplicaId> remaining = without(current.voters(), voter);
        long healthy = remaining.stream()
                .filter(one -> one.equals(self) || isCaughtUp.test(one))
                .count();
        return healthy > remaining.size() / 2;
    }

    static List<ReplicaId> with(List<ReplicaId> replicas, ReplicaId added) {
        List<ReplicaId> result = new ArrayList<>(replicas);
        result.add(added);
        return result;
    }

    static List<ReplicaId> without(List<ReplicaId> replicas, ReplicaId removed) {
        return replicas.stream().filter(replica -> !replica.equals(removed)).toList();
    }
}
