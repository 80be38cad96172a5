package dev.balsa.raft.membership;

import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A single-server membership change. Any old majority overlaps any new majority, so the change can safely take effect
 * as soon as it is appended (Raft thesis, section 4.1).
 */
public record MembershipChange(Kind kind, ReplicaId replica) {
    public enum Kind {
        ADD_LEARNER,
        REMOVE_LEARNER,
        /** A non-member becomes a voter directly, without catching up as a learner. */
        ADD_VOTER,
        PROMOTE,
        DEMOTE,
        REMOVE_VOTER
    }

    /** Returns null unless the configurations differ in exactly one replica. Member order is ignored. */
    public static @Nullable MembershipChange between(Configuration from, Configuration to) {
        List<ReplicaId> replicas = new ArrayList<>(from.voters());
        replicas.addAll(from.learners());
        for (ReplicaId replica : to.voters()) {
            addIfMissing(replicas, replica);
        }
        for (ReplicaId replica : to.learners()) {
            addIfMissing(replicas, replica);
        }
        MembershipChange only = null;
        for (ReplicaId replica : replicas) {
            Kind kind = kind(from, to, replica);
            if (kind != null) {
                if (only != null) {
                    return null;
                }
                only = new MembershipChange(kind, replica);
            }
        }
        return only;
    }

    private static void addIfMissing(List<ReplicaId> replicas, ReplicaId replica) {
        if (!replicas.contains(replica)) {
            replicas.add(replica);
        }
    }

    private static @Nullable Kind kind(Configuration from, Configuration to, ReplicaId replica) {
        if (from.isVoter(replica)) {
            if (to.isVoter(replica)) {
                return null;
            }
            return to.isMember(replica) ? Kind.DEMOTE : Kind.REMOVE_VOTER;
        }
        if (from.isMember(replica)) {
            if (to.isVoter(replica)) {
                return Kind.PROMOTE;
            }
            return to.isMember(replica) ? null : Kind.REMOVE_LEARNER;
        }
        return to.isVoter(replica) ? Kind.ADD_VOTER : Kind.ADD_LEARNER;
    }
}
