package dev.balsa.chaos.plan;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Parameters for plan generation.
 *
 * @param durationMs length of the fault phase
 * @param gapMinMs minimum time between the starts of two faults
 * @param gapMaxMs maximum time between the starts of two faults
 * @param periodMs length of a period with one mix of fault kinds; a quarter of the periods have no faults, so that the
 *     cluster can recover
 * @param repairMs time allowed to repair a disk before another is corrupted
 * @param settleMs fault-free time before and after an exclusive fault
 * @param kinds the fault kinds to choose from
 * @param partitions partitions whose leaders and followers may be targeted
 * @param groups groups whose coordinators may be targeted
 * @param transactionalIds ids whose transaction coordinators may be targeted
 */
public record PlanOptions(
        long durationMs,
        long gapMinMs,
        long gapMaxMs,
        long periodMs,
        long repairMs,
        long settleMs,
        Set<FaultKind> kinds,
        List<String> partitions,
        List<String> groups,
        List<String> transactionalIds) {
    public PlanOptions {
        if (durationMs <= 0 || gapMinMs <= 0 || gapMaxMs < gapMinMs || periodMs <= 0 || repairMs < 0 || settleMs < 0) {
            throw new IllegalArgumentException(
                    "times have to be positive, and the longest gap not shorter than the shortest");
        }
        if (kinds.isEmpty()) {
            throw new IllegalArgumentException("a plan needs at least one kind of fault");
        }
        for (FaultKind kind : kinds) {
            if (!kind.isGenerated()) {
                throw new IllegalArgumentException(kind.text() + " is not generated at random; plan it by hand");
            }
        }
        kinds = EnumSet.copyOf(kinds);
        partitions = List.copyOf(partitions);
        groups = List.copyOf(groups);
        transactionalIds = List.copyOf(transactionalIds);
    }

    public PlanOptions withTransactionalIds(List<String> ids) {
        return new PlanOptions(
                durationMs, gapMinMs, gapMaxMs, periodMs, repairMs, settleMs, kinds, partitions, groups, ids);
    }

    /** A fault every two to four seconds, kinds changing every 20 s, 30 s to repair a disk, 5 s to settle. */
    public static PlanOptions of(long durationMs, Set<FaultKind> kinds, List<String> partitions, List<String> groups) {
        return new PlanOptions(durationMs, 2_000, 4_000, 20_000, 30_000, 5_000, kinds, partitions, groups, List.of());
    }
}
