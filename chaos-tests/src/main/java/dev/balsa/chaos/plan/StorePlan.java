package dev.balsa.chaos.plan;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** Adds faults of the object store to a plan, one after another, and leaves its other faults as they are. */
public final class StorePlan {
    private StorePlan() {}

    /** Adds outages for all brokers. */
    public static Plan addOutages(Plan plan) {
        return add(plan, 15_000, _ -> Fault.of(FaultKind.STORE_OUTAGE), Target.All::new);
    }

    /** Adds every kind of fault, for the simulator. */
    static Plan addFaults(Plan plan, PlanOptions options) {
        return add(plan, 3_000, StorePlan::anyFault, new PlanGenerator(~plan.seed(), options)::single);
    }

    private static Fault anyFault(Randomness random) {
        return switch (random.between(0, 5)) {
            case 0 -> Fault.of(FaultKind.STORE_OUTAGE);
            case 1 -> Fault.of(FaultKind.STORE_DELAY, random.pick(List.of(200, 1_000, 4_000)));
            case 2 -> Fault.of(FaultKind.STORE_ERRORS, random.between(3, 30));
            case 3 -> Fault.of(FaultKind.STORE_SHORT_LISTINGS, random.pick(List.of(50, 100)));
            case 4 -> Fault.of(FaultKind.STORE_DENIED_DELETES, random.pick(List.of(40, 100)));
            default -> Fault.of(FaultKind.STORE_CORRUPTION, random.between(3, 30));
        };
    }

    private static Plan add(Plan plan, long maxGapMs, Function<Randomness, Fault> fault, Supplier<Target> narrow) {
        Randomness random = Randomness.stream(plan.seed(), "store-plan");
        List<PlannedFault> faults = new ArrayList<>(plan.faults());
        int id = faults.stream().mapToInt(PlannedFault::id).max().orElse(0);
        for (long atMs = random.between(0, 3_000); atMs < plan.durationMs(); ) {
            long lengthMs = Math.min(random.between(500, 6_000), plan.durationMs() - atMs);
            Target target = random.chance(0.6) ? new Target.All() : narrow.get();
            faults.add(new PlannedFault(++id, atMs, lengthMs, fault.apply(random), target));
            atMs += lengthMs + random.between(0, maxGapMs);
        }
        return plan.with(faults);
    }
}
