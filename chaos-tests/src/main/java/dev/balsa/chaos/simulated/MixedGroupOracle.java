package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.Rollbacks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Checks that no two members of a group consume a partition at once, by what the clients believe. A client does not
 * know when it has been removed, so an overlap counts once the coordinator has accepted a later request of both. Member
 * ids are not used again.
 */
final class MixedGroupOracle {
    private record Overlap(long position, String description, Set<String> unconfirmed) {}

    private final Rollbacks rollbacks;
    private final Coverage coverage;
    private final Map<String, Set<Integer>> holdings = new TreeMap<>();
    private final List<Overlap> overlaps = new ArrayList<>();
    private long position;

    MixedGroupOracle(Rollbacks rollbacks, Coverage coverage) {
        this.rollbacks = rollbacks;
        this.coverage = coverage;
    }

    /** Orders a request that is about to be sent after all changes so far. */
    long position() {
        return position;
    }

    void onHolding(String memberId, Set<Integer> partitions) {
        position++;
        holdings.remove(memberId);
        if (partitions.isEmpty()) {
            return;
        }
        holdings.forEach((otherId, others) -> {
            coverage.count(Invariant.MIXED_GROUP);
            if (!Collections.disjoint(partitions, others)) {
                overlaps.add(new Overlap(
                        position,
                        memberId + " has the partitions " + partitions + " while " + otherId + " has " + others,
                        new HashSet<>(List.of(memberId, otherId))));
            }
        });
        holdings.put(memberId, new TreeSet<>(partitions));
    }

    /** @param sentAt the {@link #position} before the request that the coordinator has accepted */
    void onAccepted(String memberId, long sentAt) {
        if (!coverage.allows(Allowance.ROLLED_BACK_OPERATION, rollbacks.isActive())) {
            overlaps.stream()
                    .filter(overlap -> overlap.position() <= sentAt)
                    .forEach(overlap -> overlap.unconfirmed().remove(memberId));
        }
    }

    /** Whether each partition up to this count has exactly one holder. */
    boolean isCovered(int partitions) {
        return IntStream.range(0, partitions)
                .allMatch(partition -> holdings.values().stream()
                                .filter(held -> held.contains(partition))
                                .count()
                        == 1);
    }

    void verify() {
        for (Overlap overlap : overlaps) {
            if (overlap.unconfirmed().isEmpty()) {
                throw Invariant.MIXED_GROUP.violation(overlap.description());
            }
        }
    }

    @Override
    public String toString() {
        return holdings.toString();
    }
}
