package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.PartitionCreated;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The replica assignment of one partition.
 *
 * @param replicas the initial or last reported voters, preferred leader first
 * @param origin where {@code replicas} come from
 * @param target broker ids of an ongoing reassignment, otherwise empty
 * @param leaving replicas that a superseded reassignment may have promoted; kept until the leader reports its voters
 * @param assignmentEpoch incremented whenever a reassignment starts or completes
 * @param truncations the forced recoveries of this partition, at most one per term
 * @param restoreSource the backup from which {@code replicas} build their logs, until a majority has done so
 */
public record PartitionImage(
        int partition,
        RaftGroupId group,
        List<ReplicaId> replicas,
        Origin origin,
        List<Integer> target,
        List<ReplicaId> leaving,
        int assignmentEpoch,
        List<LogTruncation> truncations,
        Optional<RestoreSource> restoreSource) {
    public enum Origin {
        /** The controller has placed them, and their logs start empty. */
        CREATED,
        /** The controller has placed them, and their logs start with a backup. */
        RESTORED,
        /** A leader has reported them, so a broker may have lost its replica and have been assigned again. */
        REPORTED
    }

    public PartitionImage {
        replicas = List.copyOf(replicas);
        target = List.copyOf(target);
        leaving = List.copyOf(leaving);
        truncations = List.copyOf(truncations);
    }

    /** Creates a partition with its initial assignment. */
    public PartitionImage(int partition, RaftGroupId group, List<ReplicaId> replicas) {
        this(partition, group, replicas, Origin.CREATED, List.of(), List.of(), 0, List.of(), Optional.empty());
    }

    public PartitionImage withRestoreSource(RestoreSource source) {
        return new PartitionImage(
                partition,
                group,
                replicas,
                Origin.RESTORED,
                target,
                leaving,
                assignmentEpoch,
                truncations,
                Optional.of(source));
    }

    PartitionImage withoutRestoreSource() {
        return new PartitionImage(
                partition, group, replicas, origin, target, leaving, assignmentEpoch, truncations, Optional.empty());
    }

    /**
     * Whether the replica is an initial voter that has been assigned ever since. A log that its broker creates now is
     * then its first, and takes the vote that the initial configuration gives it.
     */
    public boolean isInitialVoter(ReplicaId replica) {
        return origin != Origin.REPORTED && replicas.contains(replica);
    }

    /** @param placed the current, target and leaving replicas before this change */
    PartitionImage withTarget(List<Integer> brokers, List<ReplicaId> placed) {
        List<ReplicaId> others = new ArrayList<>(placed);
        others.removeAll(replicas);
        return new PartitionImage(
                partition, group, replicas, origin, brokers, others, assignmentEpoch + 1, truncations, restoreSource);
    }

    PartitionImage withReplicas(List<ReplicaId> voters) {
        return new PartitionImage(
                partition,
                group,
                voters,
                Origin.REPORTED,
                List.of(),
                List.of(),
                assignmentEpoch + 1,
                truncations,
                Optional.empty());
    }

    PartitionImage withTruncation(LogTruncation truncation) {
        if (hasTruncation(truncation)) {
            return this;
        }
        List<LogTruncation> all = new ArrayList<>(truncations);
        all.removeIf(known -> known.term() == truncation.term());
        all.add(truncation);
        return new PartitionImage(
                partition, group, replicas, origin, target, leaving, assignmentEpoch, all, restoreSource);
    }

    /** Whether this truncation, or one of the same recovery at a lower offset, is recorded. */
    boolean hasTruncation(LogTruncation truncation) {
        return truncations.stream()
                .anyMatch(known -> known.term() == truncation.term() && known.endOffset() <= truncation.endOffset());
    }

    /** Returns the target brokers during a reassignment, otherwise the current ones, in order of leader preference. */
    public List<Integer> brokers() {
        return isReassigning() ? target : currentBrokers();
    }

    /** Returns the brokers of {@link #replicas}. */
    public List<Integer> currentBrokers() {
        return replicas.stream().map(ReplicaId::brokerId).toList();
    }

    /** Returns {@link #brokers}, and then those that a reassignment removes. */
    public List<Integer> allBrokers() {
        return Stream.concat(brokers().stream(), currentBrokers().stream())
                .distinct()
                .toList();
    }

    /** Whether a reassignment adds or removes brokers. One that is cancelled, or only reorders them, does not. */
    public boolean changesBrokers() {
        return isReassigning() && !Set.copyOf(target).equals(Set.copyOf(currentBrokers()));
    }

    public boolean isReassigning() {
        return !target.isEmpty();
    }

    /**
     * Returns a new replica's initial Raft configuration. It is empty for a replica that joins later, which must learn
     * the voters from the leader, and for a restored one, which gets them with its last entry.
     */
    public Configuration configurationFor(ReplicaId replica) {
        return origin == Origin.CREATED && replicas.contains(replica)
                ? Configuration.ofVoters(replicas)
                : Configuration.EMPTY;
    }

    public static PartitionImage of(PartitionCreated message) {
        StoredObject source = message.getRestoreSource();
        Origin initial = message.getIsRestored() ? Origin.RESTORED : Origin.CREATED;
        return new PartitionImage(
                message.getPartition(),
                new RaftGroupId(message.getGroupId()),
                Ids.replicas(message.getReplicasList()),
                message.getHasReportedReplicas() ? Origin.REPORTED : initial,
                message.getTargetList(),
                Ids.replicas(message.getLeavingList()),
                message.getAssignmentEpoch(),
                message.getTruncationsList().stream().map(LogTruncation::of).toList(),
                message.hasRestoreSource()
                        ? Optional.of(new RestoreSource(source.getKey(), source.getSizeBytes(), source.getChecksum()))
                        : Optional.empty());
    }

    PartitionCreated toMessage(UUID topicId) {
        PartitionCreated.Builder message = PartitionCreated.newBuilder()
                .setTopicId(Ids.toMessage(topicId))
                .setPartition(partition)
                .setGroupId(group.value())
                .addAllReplicas(Ids.toMessages(replicas))
                .setIsRestored(origin == Origin.RESTORED)
                .setHasReportedReplicas(origin == Origin.REPORTED)
                .addAllTarget(target)
                .addAllLeaving(Ids.toMessages(leaving))
                .setAssignmentEpoch(assignmentEpoch);
        truncations.forEach(truncation -> message.addTruncations(truncation.toMessage()));
        restoreSource.ifPresent(source -> message.getRestoreSourceBuilder()
                .setKey(source.key())
                .setSizeBytes(source.sizeBytes())
                .setChecksum(source.checksum()));
        return message.build();
    }
}
