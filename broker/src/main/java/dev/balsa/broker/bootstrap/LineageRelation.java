package dev.balsa.broker.bootstrap;

import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.DirectoryStart;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The relation of a presented lineage of a directory to a remembered lineage of the same incarnation. */
sealed interface LineageRelation {
    /** The presented lineage contains everything that is remembered. */
    record Continues() implements LineageRelation {}

    /** The presented lineage ends earlier. Only the directory's owner can tell a delayed message from a rollback. */
    record Behind() implements LineageRelation {}

    /**
     * The presented lineage has a start that began without something that is remembered.
     *
     * @param partners incarnations that could exchange Raft messages with the directory since that start
     * @param partnerNodes the number of distinct node ids of those partners
     * @param hadControllerMajority the directory and those partners have been a majority of the controllers, even if
     *     these have changed since
     * @param later the presented branch is the restored copy: it began after the remembered one, or at a lower journal
     *     position than a remembered one without partners
     */
    record Forked(Set<String> partners, int partnerNodes, boolean hadControllerMajority, boolean later)
            implements LineageRelation {}

    static LineageRelation of(DirectoryLineage remembered, DirectoryLineage presented) {
        DirectoryStart first = remembered.getStarts(0);
        DirectoryStart last = lastStart(remembered);
        for (DirectoryStart start : presented.getStartsList()) {
            if (start.getNumber() >= first.getNumber() && start.getNumber() <= last.getNumber()) {
                DirectoryStart known = remembered.getStarts((int) (start.getNumber() - first.getNumber()));
                if (known.getId() != start.getId()) {
                    // If the original was put back, its start is the latest, but the copy is still what lost writes.
                    boolean lostWrites = !reaches(start.getPositionsList(), known.getPositionsList())
                            && partnersSince(remembered, known).isEmpty();
                    return forkedAt(start, presented, lostWrites || start.getTimeMs() > known.getTimeMs());
                }
            } else if (start.getNumber() == last.getNumber() + 1) {
                return reaches(start.getPositionsList(), remembered.getPositionsList())
                        ? new Continues()
                        : forkedAt(start, presented, true);
            }
        }
        boolean continues = lastStart(presented).getNumber() >= last.getNumber()
                && reaches(presented.getPositionsList(), remembered.getPositionsList());
        return continues ? new Continues() : new Behind();
    }

    static DirectoryStart lastStart(DirectoryLineage lineage) {
        return lineage.getStartsList().getLast();
    }

    /** Returns whether the last start has recorded this incarnation as a partner. */
    static boolean hasPartner(DirectoryLineage lineage, String incarnation) {
        return lineage.getPartnersOrDefault(incarnation, 0)
                == lastStart(lineage).getNumber();
    }

    /** Returns whether every journal is at least at the required position. One not yet added is at 0. */
    static boolean reaches(List<Long> positions, List<Long> required) {
        return IntStream.range(0, required.size())
                .allMatch(i -> (i < positions.size() ? positions.get(i) : 0) >= required.get(i));
    }

    private static Forked forkedAt(DirectoryStart start, DirectoryLineage presented, boolean later) {
        Set<String> partners = partnersSince(presented, start);
        Map<String, Integer> shared = presented.getSharedNodeIdsMap();
        List<Integer> ids =
                partners.stream().filter(shared::containsKey).map(shared::get).toList();
        int nodes = partners.size() - ids.size() + Set.copyOf(ids).size();
        return new Forked(partners, nodes, presented.getControllerMajorityStart() >= start.getNumber(), later);
    }

    private static Set<String> partnersSince(DirectoryLineage lineage, DirectoryStart start) {
        Set<String> partners = new TreeSet<>(lineage.getPartnersMap().keySet());
        partners.removeIf(partner -> lineage.getPartnersOrThrow(partner) < start.getNumber());
        return partners;
    }
}
