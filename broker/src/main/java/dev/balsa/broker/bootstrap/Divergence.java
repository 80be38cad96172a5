package dev.balsa.broker.bootstrap;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Raft groups that a restored directory and its partners, together a <em>branch</em>, may have continued without
 * their witnesses.
 *
 * <p>A majority that includes a restored voter can reuse a term, so equal terms and indexes no longer imply equal
 * entries and Raft cannot find the conflict. The possibility of such a majority therefore counts as divergence.
 *
 * @param groups the voters of each such group
 * @param branchSize the restored directory and its partners
 */
record Divergence(List<List<ReplicaId>> groups, int branchSize) {
    /**
     * Considers all partitions and not only the local ones, so that every witness reaches the same result.
     *
     * @param restored an incarnation, as are the partners
     * @param local the voters of every Raft group that has a log on the witness
     */
    static Divergence of(
            String restored, Set<String> partners, Collection<List<ReplicaId>> local, MetadataImage image) {
        if (partners.isEmpty()) {
            return new Divergence(List.of(), 1);
        }
        Stream<List<ReplicaId>> sharedWithOthers = image.partitions().values().stream()
                .map(PartitionAssignment::partition)
                .flatMap(partition -> Stream.of(partition.replicas(), image.targetReplicas(partition)))
                .filter(voters -> hasVoterOutsideBranch(voters, partners));
        return new Divergence(
                Stream.concat(local.stream(), sharedWithOthers)
                        .filter(voters ->
                                count(voters, Set.of(restored)) == 1 && 1 + count(voters, partners) > voters.size() / 2)
                        .distinct()
                        .toList(),
                1 + partners.size());
    }

    /**
     * As a partner sees it. A partition whose voters are all in the branch does not count, since the partner may have
     * its last copy. The metadata log always counts: the restored node may once have been its only voter.
     *
     * @param local the voters of every Raft group that has a log on the partner
     */
    static Divergence ofPartner(
            String restored,
            Set<String> partners,
            Collection<List<ReplicaId>> local,
            Set<Integer> controllers,
            MetadataImage image) {
        List<List<ReplicaId>> counted = local.stream()
                .filter(voters -> hasVoterOutsideBranch(voters, partners) || isOn(voters, controllers))
                .toList();
        return of(restored, partners, counted, image);
    }

    /**
     * Returns whether the witnesses give way. Otherwise the branch does, so at most half of the nodes are quarantined.
     */
    boolean branchPrevails(int nodes) {
        return !groups.isEmpty() && 2 * branchSize >= nodes;
    }

    /**
     * Returns whether a directory that has heard from the branch may hold its entries. Every node has the metadata log.
     */
    boolean affects(String incarnation, Set<Integer> controllers) {
        return groups.stream().anyMatch(voters -> count(voters, Set.of(incarnation)) > 0 || isOn(voters, controllers));
    }

    private static boolean isOn(List<ReplicaId> voters, Set<Integer> nodeIds) {
        return voters.stream()
                .map(ReplicaId::brokerId)
                .collect(Collectors.toSet())
                .equals(nodeIds);
    }

    /** Assumes that the restored directory is one of the voters. */
    private static boolean hasVoterOutsideBranch(List<ReplicaId> voters, Set<String> partners) {
        return 1 + count(voters, partners) < voters.size();
    }

    private static long count(List<ReplicaId> voters, Set<String> incarnations) {
        return voters.stream()
                .filter(voter -> incarnations.contains(voter.incarnation().toString()))
                .count();
    }
}
