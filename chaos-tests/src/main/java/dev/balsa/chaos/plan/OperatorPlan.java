package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates plans in which crashes during bootstrap and operator faults are added to a background of ordinary faults.
 */
public final class OperatorPlan {
    /** An upper bound on the disk operations of a simulated node between its first start and serving clients. */
    public static final int BOOTSTRAP_STEPS = 150;

    private static final int MAX_BOOTSTRAP_CRASHES = 4;

    private OperatorPlan() {}

    /**
     * @param background the ordinary faults, and the plan's duration
     * @param count number of operator faults, which are spread evenly over the duration
     */
    public static Plan generate(long seed, PlanOptions background, int count) {
        SplittableRandom random = new SplittableRandom(seed).split();
        PlanGenerator generator = new PlanGenerator(random.nextLong(), background);
        Plan plan = PlanGenerator.generate(seed, background);
        List<PlannedFault> faults = new ArrayList<>(plan.faults());
        for (int left = 1 + random.nextInt(MAX_BOOTSTRAP_CRASHES); left > 0; left--) {
            faults.add(generator.draw(faults.size() + 1, 0, FaultKind.BOOTSTRAP_CRASH));
        }
        long slotMs = background.durationMs() / count;
        for (int slot = 0; slot < count; slot++) {
            List<FaultKind> kinds = new ArrayList<>(OperatorScript.KINDS);
            // Replacing one disk after another is the most common procedure, so it has triple weight.
            kinds.addAll(List.of(FaultKind.WIPE_DISK, FaultKind.WIPE_DISK));
            if (slot < count - 1) {
                // Some properties cannot be checked after an undetectable rollback, so it comes last.
                kinds.remove(FaultKind.RESTORE_WITHOUT_WITNESS);
            }
            long atMs = slot * slotMs + random.nextLong(slotMs / 2 + 1);
            faults.add(generator.draw(faults.size() + 1, atMs, kinds.get(random.nextInt(kinds.size()))));
        }
        return plan.with(faults);
    }

    /**
     * Removes the silent corruptions that precede a fault which leaves a single copy of a partition. Together they
     * could hit all three copies of a record, which no cluster survives.
     */
    public static Plan keepSoleCopiesIntact(Plan plan) {
        long lastMs = plan.faults().stream()
                .filter(planned -> planned.fault().kind().leavesSoleCopy())
                .mapToLong(PlannedFault::atMs)
                .max()
                .orElse(-1);
        return plan.with(plan.faults().stream()
                .filter(planned ->
                        planned.atMs() > lastMs || !planned.fault().kind().corruptsSilently())
                .toList());
    }
}
