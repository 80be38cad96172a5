package dev.balsa.chaos.plan;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds floods to a plan, one after another, and leaves its other faults as they are. During each flood, one broker or
 * all are short of CPU or bandwidth.
 *
 * @param maxLengthMs a flood and the gap after it each last between half of this time and all of it
 * @param minCpuPercent a limit is between this value and five times as much, as is that of the bandwidth
 */
public record OverloadPlan(int recordsPerSecond, long maxLengthMs, int minCpuPercent, int minKilobitsPerSecond) {
    public static final OverloadPlan PROCESSES = new OverloadPlan(50_000, 20_000, 10, 2_000);

    /** Weak machines are saturated by few records, which take little real time. */
    static final OverloadPlan SIMULATED = new OverloadPlan(500, 6_000, 1, 100);

    public Plan addTo(Plan plan, PlanOptions options) {
        Randomness random = Randomness.stream(plan.seed(), "overload-plan");
        PlanGenerator targets = new PlanGenerator(random.nextLong(), options);
        List<PlannedFault> faults = new ArrayList<>(plan.faults());
        int id = faults.stream().mapToInt(PlannedFault::id).max().orElse(0);
        for (long atMs = random.between(0, 3_000); atMs < plan.durationMs(); ) {
            long lengthMs = Math.min(random.between(maxLengthMs / 2, maxLengthMs), plan.durationMs() - atMs);
            Fault shortage = random.chance(0.7)
                    ? Fault.of(FaultKind.CPU_LIMIT, minCpuPercent * random.between(1, 5))
                    : Fault.of(FaultKind.BANDWIDTH, minKilobitsPerSecond * random.between(1, 5));
            Target target = random.chance(0.6) ? new Target.All() : targets.single();
            faults.add(new PlannedFault(
                    ++id, atMs, lengthMs, Fault.of(FaultKind.FLOOD, recordsPerSecond), new Target.All()));
            faults.add(new PlannedFault(++id, atMs, lengthMs, shortage, target));
            atMs += lengthMs + random.between(maxLengthMs / 2, maxLengthMs);
        }
        return plan.with(faults);
    }
}
