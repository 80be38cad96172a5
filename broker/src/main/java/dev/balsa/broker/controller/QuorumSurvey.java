package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The state of all quorums at one health check. Membership changes are validated against it, because the metadata log
 * records neither liveness nor replication progress.
 *
 * @param alive ids of the brokers that responded
 * @param partitions of all topics
 * @param unreachable by broker, the others to which it has no direct connection
 */
public record QuorumSurvey(
        Set<Integer> alive, Quorum controllers, List<Quorum> partitions, Map<Integer, List<Integer>> unreachable) {

    /** For changes that cannot cost a quorum. */
    public static final QuorumSurvey NONE = new QuorumSurvey(
            Set.of(), new Quorum(new PartitionId(MetadataGroup.TOPIC, 0), List.of(), Set.of()), List.of(), Map.of());

    /**
     * One Raft group.
     *
     * @param voters broker ids; an id appears twice while that broker's disk is being replaced
     * @param inSync ids of the brokers whose voter has caught up with a leader; empty without a leader
     */
    public record Quorum(PartitionId id, List<Integer> voters, Set<Integer> inSync) {

        boolean hasMajorityInOneOf(List<Set<Integer>> components) {
            return components.stream()
                    .anyMatch(
                            brokers -> inSync.stream().filter(brokers::contains).count() > voters.size() / 2);
        }
    }

    /**
     * Returns the Raft groups that have a voter on these brokers and no majority of in-sync voters on the others. A
     * broker that did not respond counts too: it may be slow, or cut off only from the broker that checked, and still
     * be part of a quorum. So does a broker through which the voters reach each other around a broken link.
     */
    public List<PartitionId> atRiskWithout(Collection<Integer> brokers) {
        List<Set<Integer>> before = componentsWithout(Set.of());
        List<Set<Integer>> after = componentsWithout(brokers);
        return quorums()
                .filter(quorum ->
                        quorum.voters().stream().anyMatch(brokers::contains) || quorum.hasMajorityInOneOf(before))
                .filter(quorum -> !quorum.hasMajorityInOneOf(after))
                .map(Quorum::id)
                .toList();
    }

    private Stream<Quorum> quorums() {
        return Stream.concat(Stream.of(controllers), partitions.stream());
    }

    /** Groups the other brokers into those that reach each other, directly or on detours. */
    private List<Set<Integer>> componentsWithout(Collection<Integer> stopped) {
        NavigableSet<Integer> remaining = new TreeSet<>(alive);
        quorums().forEach(quorum -> remaining.addAll(quorum.inSync()));
        remaining.removeAll(stopped);
        List<Set<Integer>> components = new ArrayList<>();
        while (!remaining.isEmpty()) {
            List<Integer> members = new ArrayList<>(List.of(remaining.removeFirst()));
            for (int i = 0; i < members.size(); i++) {
                int member = members.get(i);
                members.addAll(remaining.stream()
                        .filter(other -> reaches(member, other) && reaches(other, member))
                        .toList());
                members.forEach(remaining::remove);
            }
            components.add(Set.copyOf(members));
        }
        return components;
    }

    private boolean reaches(int from, int to) {
        return !unreachable.getOrDefault(from, List.of()).contains(to);
    }

    /** Returns the partitions that cannot change their replicas, because they have no leader. */
    List<PartitionId> leaderless() {
        return partitions.stream()
                .filter(quorum -> quorum.inSync().isEmpty())
                .map(Quorum::id)
                .toList();
    }
}
