package dev.balsa.broker.replication.reassignment;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reports completed reassignments of locally led groups to the controller. Failed reports need no retry logic, because
 * leaders repeat them until the metadata is updated.
 */
public final class ReassignmentReporter {
    private final MetadataSource metadata;
    private final Optional<Duration> balancingDelay;
    private final Successors successors;
    private final Map<RaftGroupId, TargetAssignment.Target> unsent = new ConcurrentHashMap<>();
    private final Set<RaftGroupId> inFlight = ConcurrentHashMap.newKeySet();

    /** @param balancingDelay see {@link LeaderPreference#delay} */
    public ReassignmentReporter(MetadataSource metadata, Optional<Duration> balancingDelay, Successors successors) {
        this.successors = successors;
        this.balancingDelay = balancingDelay;
        this.metadata = metadata;
    }

    /** Returns a live view of the partition's target assignment. */
    public TargetAssignment of(RaftGroupId group) {
        return new TargetAssignment() {
            @Override
            public Target target() {
                MetadataImage image = metadata.image();
                PartitionAssignment assignment = image.partition(group);
                return assignment == null
                        ? Target.NONE
                        : new Target(
                                assignment.partition().assignmentEpoch(), image.targetReplicas(assignment.partition()));
            }

            @Override
            public LeaderPreference leaderPreference() {
                return successors.preference(metadata.image(), balancingDelay);
            }

            @Override
            public boolean isRecorded(Target target) {
                PartitionAssignment assignment = metadata.image().partition(group);
                return assignment == null || hasVoters(assignment.partition(), target.replicas());
            }

            @Override
            public void onReached(Target target) {
                if (!isRecorded(target)) {
                    unsent.put(group, target);
                }
            }
        };
    }

    private static boolean hasVoters(PartitionImage partition, List<ReplicaId> voters) {
        return partition.target().isEmpty()
                && partition.leaving().isEmpty()
                && partition.replicas().equals(voters);
    }

    /** Sends pending reports. Call it periodically, from one thread. */
    public void report(ControllerLink controller) {
        for (RaftGroupId group : List.copyOf(unsent.keySet())) {
            TargetAssignment.Target target = inFlight.add(group) ? unsent.remove(group) : null;
            if (target != null) {
                var _ = controller
                        .reportReplicas(group, target.assignmentEpoch(), target.replicas())
                        .whenComplete((ignored, thrown) -> inFlight.remove(group));
            }
        }
    }
}
