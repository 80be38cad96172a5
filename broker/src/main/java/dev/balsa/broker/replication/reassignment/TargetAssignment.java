package dev.balsa.broker.replication.reassignment;

import dev.balsa.raft.ReplicaId;
import java.util.List;

/** Supplies the intended voters of one Raft group. Thread-safe and non-blocking. */
public interface TargetAssignment {
    /**
     * @param assignmentEpoch the version of this assignment in the metadata
     * @param replicas in order of leader preference; empty if unknown
     */
    record Target(int assignmentEpoch, List<ReplicaId> replicas) {
        public static final Target NONE = new Target(0, List.of());

        public Target {
            replicas = List.copyOf(replicas);
        }
    }

    Target target();

    default LeaderPreference leaderPreference() {
        return LeaderPreference.NONE;
    }

    /** Whether the metadata shows that the target was reached, so that {@link #onReached} need not be repeated. */
    default boolean isRecorded(Target target) {
        return true;
    }

    /** Called repeatedly while the group's voters match the target. */
    void onReached(Target target);
}
