package dev.balsa.broker.cluster.health;

import dev.balsa.broker.controller.QuorumSurvey;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.raft.ReplicaId;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The replication state of one partition, or of the metadata log. Numbers that are not known are
 * {@link BrokerReport#UNKNOWN}.
 *
 * @param leaderId the reachable leader that is in contact with a majority of the voters
 * @param availability whether it serves requests, and if not, why
 * @param term the highest term among the reachable replicas
 * @param tiering at the leader, or else at the most complete reachable replica
 * @param replicas the assigned replicas in order of preference, then voters that are being removed
 */
public record PartitionHealth(
        PartitionId id,
        int leaderId,
        Availability availability,
        int term,
        long logStartOffset,
        long highWatermark,
        TieringStatus tiering,
        List<Replica> replicas) {
    /** Whether a partition serves requests. Each cause of an outage has a different remedy. */
    public enum Availability {
        SERVING,
        /** It has a leader, whose coordinator does not execute requests. */
        COORDINATOR_WAITING,
        /** It has no leader, although a majority of its voters is running or being created. */
        ELECTING,
        /** Like {@link #ELECTING}, but a running broker that sent no report may be its leader. */
        LEADER_UNKNOWN,
        /** It has no leader, and a majority needs voters that have halted or whose running broker sent no report. */
        MAJORITY_IMPAIRED,
        /** It has no leader, and a majority needs voters on failed or replaced disks, or on unreachable brokers. */
        MAJORITY_GONE;

        /** Whether this state normally ends within an election timeout or two. */
        boolean isTransient() {
            return this == COORDINATOR_WAITING || this == ELECTING || this == LEADER_UNKNOWN;
        }
    }

    /** The condition of a replica. The names are part of the public API. */
    public enum State {
        /** A voter that has stored everything the leader had when the check started. */
        IN_SYNC,
        /** A voter that responds to the leader but did not catch up during the check. */
        LAGGING,
        /** Assigned to the partition, but not yet a voter. */
        LEARNER,
        /** Its broker sent no report, or it does not respond to the leader. */
        UNREACHABLE,
        /** Stopped by an error while its broker keeps running. */
        HALTED,
        /** Its broker does not host it. */
        MISSING,
        /** Its broker now runs with a different data directory. */
        REPLACED,
        /** Running, but there is no leader to compare it with. */
        NO_LEADER
    }

    /**
     * One replica.
     *
     * @param lagEntries committed Raft entries that it lacks
     * @param lastContactMs milliseconds since the leader last received a response from it
     * @param haltReason null unless it has halted
     */
    public record Replica(
            ReplicaId id,
            State state,
            boolean voter,
            long matchIndex,
            long lagEntries,
            long lastContactMs,
            @Nullable String haltReason,
            long sizeBytes) {}

    /** Returns the size of the largest replica that reported one. */
    public long sizeBytes() {
        return replicas.stream().mapToLong(Replica::sizeBytes).max().orElse(BrokerReport.UNKNOWN);
    }

    public boolean hasLeader() {
        return leaderId != BrokerReport.UNKNOWN;
    }

    public boolean isUnderReplicated() {
        return replicas.stream().anyMatch(replica -> replica.state() != State.IN_SYNC);
    }

    /** Returns the share of the leader's Raft indexes that the slowest learner has reached, if that is known. */
    public OptionalInt percentCopied() {
        return replicas.stream()
                .filter(replica -> replica.state() == State.LEARNER && replica.matchIndex() >= 0)
                .mapToInt(replica ->
                        (int) (100 * replica.matchIndex() / Math.max(1, replica.matchIndex() + replica.lagEntries())))
                .min();
    }

    QuorumSurvey.Quorum quorum() {
        return new QuorumSurvey.Quorum(
                id,
                replicas.stream()
                        .filter(Replica::voter)
                        .map(replica -> replica.id().brokerId())
                        .toList(),
                replicas.stream()
                        .filter(replica -> replica.state() == State.IN_SYNC)
                        .map(replica -> replica.id().brokerId())
                        .collect(Collectors.toSet()));
    }
}
