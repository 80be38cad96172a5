package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A plan of under 30 seconds with the faults that trigger most bugs: killed, partitioned, paused and isolated leaders,
 * a cluster-wide power cut, and client crashes. Unlike {@link PlanGenerator} it omits no kind; the seed determines
 * order, timing and targets.
 */
public final class SmokePlan {
    private static final long STEP_MS = 3_300;
    private static final long MAX_DELAY_MS = 400;
    private static final long FAULT_MS = 2_300;
    /** Downtime of a killed broker, long enough for a failover. */
    private static final long DOWN_MS = 1_500;

    /** Time for a full cluster restart on a busy machine, so that the next fault hits serving brokers. */
    private static final long START_MS = 3_000;

    private static final int PICKS = 1_000;

    private SmokePlan() {}

    /**
     * @param partitions partitions whose leaders are targeted
     * @param groups groups whose coordinators are targeted; may be empty
     */
    public static Plan of(long seed, List<String> partitions, List<String> groups) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Step> steps = shuffled(
                List.of(
                        new Step(Fault.of(FaultKind.CUT), FAULT_MS, leader(random, partitions)),
                        new Step(Fault.of(FaultKind.CUT), FAULT_MS, leader(random, partitions)),
                        new Step(Fault.of(FaultKind.KILL), DOWN_MS, leader(random, partitions)),
                        new Step(Fault.of(FaultKind.PAUSE), FAULT_MS, leader(random, partitions)),
                        new Step(Fault.of(FaultKind.ISOLATE), FAULT_MS, coordinator(random, partitions, groups))),
                random);
        // Keep the power cut away from the end, so that later traffic exposes any data loss.
        steps.add(random.nextInt(steps.size() - 1), new Step(Fault.of(FaultKind.POWER_CUT), DOWN_MS, new Target.All()));
        List<PlannedFault> faults = new ArrayList<>();
        long beginMs = 0;
        for (int i = 0; i < steps.size(); i++) {
            Step step = steps.get(i);
            long atMs = beginMs + random.nextLong(MAX_DELAY_MS);
            beginMs += STEP_MS + (step.target() instanceof Target.All ? START_MS : 0);
            faults.add(new PlannedFault(2 * i + 1, atMs, step.durationMs(), step.fault(), step.target()));
            faults.add(new PlannedFault(
                    2 * i + 2,
                    atMs + random.nextLong(FAULT_MS),
                    0,
                    Fault.of(FaultKind.CRASH_CLIENT),
                    new Target.Client(random.nextInt(PICKS))));
        }
        return new Plan(seed, beginMs, faults);
    }

    private record Step(Fault fault, long durationMs, Target target) {}

    private static List<Step> shuffled(List<Step> steps, SplittableRandom random) {
        List<Step> left = new ArrayList<>(steps);
        List<Step> shuffled = new ArrayList<>();
        while (!left.isEmpty()) {
            shuffled.add(left.remove(random.nextInt(left.size())));
        }
        return shuffled;
    }

    private static Target leader(SplittableRandom random, List<String> partitions) {
        return new Target.Leader(partitions.get(random.nextInt(partitions.size())));
    }

    private static Target coordinator(SplittableRandom random, List<String> partitions, List<String> groups) {
        return groups.isEmpty()
                ? leader(random, partitions)
                : new Target.Coordinator(groups.get(random.nextInt(groups.size())));
    }
}
