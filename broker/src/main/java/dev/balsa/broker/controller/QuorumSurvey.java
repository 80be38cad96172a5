package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The state of all quorums at one health check. Membership changes are validated against it, because the metadata log
 * records neither liveness nor replication progress.
 *
 * @param alive ids of the brokers that responded
 * @param partitions of all topics
 */
public record QuorumSurvey(Set<Integer> alive, Quorum controllers, List<Quorum> partitions) {

    /** For changes that cannot cost a quorum. */
    public static final QuorumSurvey NONE = new QuorumSurvey(
            Set.of(), new Quorum(new PartitionId(MetadataGroup.TOPIC, 0), List.of(), Set.of()), List.of());

    /**
     * One Raft group.
     *
     * @param voters broker ids; an id appears twice while that broker's disk is being replaced
     * @param inSync ids of the brokers whose voter has caught up with a leader; empty without a leader
     */
    public record Quorum(PartitionId id, List<Integer> voters, Set<Integer> inSync) {

        boolean survivesWithout(Collection<Integer> brokers) {
            return inSync.stream().filter(id -> !brokers.contains(id)).count() > voters.size() / 2;
        }
    }

    /**
     * Returns the Raft groups that have a voter on these brokers and no majority of in-sync voters on the others. A
     * broker that did not respond counts too: it may be slow, or cut off only from the broker that checked, and still
     * be part of a quorum.
     */
    public List<PartitionId> atRiskWithout(Collection<Integer> brokers) {
        return Stream.concat(Stream.of(controllers), partitions.stream())
                .filter(quorum -> quorum.voters().stream().anyMatch(brokers::contains))
                .filter(quorum -> !quorum.survivesWithout(brokers))
                .map(Quorum::id)
                .toList();
    }

    /** Returns the partitions that cannot change their replicas, because they have no leader. */
    List<PartitionId> leaderless() {
        return partitions.stream()
                .filter(quorum -> quorum.inSync().isEmpty())
                .map(Quorum::id)
                .toList();
    }
}
