package dev.balsa.broker.bootstrap;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The Raft groups that a restored directory and its partners, together a <em>branch</em>, may have continued without
 * their witnesses.
 *
 * <p>A majority that includes a restored voter can reuse a term, so equal terms and indexes no longer imply equal
 * entries and Raft cannot find the conflict. The possibility of such a majority therefore counts as divergence.
 *
 * @param groups the voters of each such group
 * @param includesMetadataLog whether the metadata log is one of them
 * @param branchSize the nodes of the branch. A partner that has returned with an empty directory counts once.
 */
record Divergence(List<List<ReplicaId>> groups, boolean includesMetadataLog, int branchSize) {
    /**
     * Considers all partitions and not only the local ones, so that every witness reaches the same result.
     *
     * @param restored an incarnation
     */
    static Divergence of(String restored, LineageRelation.Forked fork, RollbackDetector.Host witness) {
        return of(restored, fork, witness.voterSets().stream(), witness);
    }

    /**
     * As a partner sees it. A partition whose voters are all in the branch does not count, since the partner may have
     * its last copy. The metadata log always counts: the restored node may once have been its only voter.
     */
    static Divergence ofPartner(String restored, LineageRelation.Forked fork, RollbackDetector.Host partner) {
        return of(
                restored,
                fork,
                partner.voterSets().stream().filter(voters -> hasVoterOutsideBranch(voters, fork.partners())),
                partner);
    }

    private static Divergence of(
            String restored, LineageRelation.Forked fork, Stream<List<ReplicaId>> local, RollbackDetector.Host host) {
        Set<String> partners = fork.partners();
        if (partners.isEmpty()) {
            return new Divergence(List.of(), false, 1);
        }
        MetadataImage image = host.image();
        Collection<List<ReplicaId>> controllers = host.controllerVoterSets();
        Stream<List<ReplicaId>> sharedWithOthers = image.partitions().values().stream()
                .map(PartitionAssignment::partition)
                .flatMap(partition -> Stream.of(partition.replicas(), image.targetReplicas(partition)))
                .filter(voters -> hasVoterOutsideBranch(voters, partners));
        List<List<ReplicaId>> groups = Stream.concat(controllers.stream(), Stream.concat(local, sharedWithOthers))
                .filter(voters ->
                        count(voters, Set.of(restored)) == 1 && 1 + count(voters, partners) > voters.size() / 2)
                .distinct()
                .toList();
        return new Divergence(groups, controllers.stream().anyMatch(groups::contains), 1 + fork.partnerNodes());
    }

    /** Returns whether the witnesses give way, since they are at most half of the nodes. Otherwise the branch does. */
    boolean branchPrevails(int nodes) {
        return !groups.isEmpty() && 2 * branchSize >= nodes;
    }

    /**
     * Returns whether a directory that has heard from the branch may hold its entries. Every node has the metadata log.
     */
    boolean affects(String incarnation) {
        return includesMetadataLog || groups.stream().anyMatch(voters -> count(voters, Set.of(incarnation)) > 0);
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
