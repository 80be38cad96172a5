package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Generates narrower, shorter and weaker variants of a planned fault. */
final class Simplifications {
    private static final Set<FaultKind> WEAKER_IF_HALVED = Set.of(
            FaultKind.FLOOD,
            FaultKind.LOSS,
            FaultKind.DUPLICATE,
            FaultKind.REORDER,
            FaultKind.DELAY,
            FaultKind.SLOW_SYNC,
            FaultKind.BIT_FLIP,
            FaultKind.TRUNCATE,
            FaultKind.CLOCK_JUMP);

    private Simplifications() {}

    /** Returns the variants, largest reduction first. */
    static List<PlannedFault> of(PlannedFault planned, long minDurationMs) {
        List<PlannedFault> simpler = new ArrayList<>();
        narrower(planned.target())
                .ifPresent(target -> simpler.add(
                        new PlannedFault(planned.id(), planned.atMs(), planned.durationMs(), planned.fault(), target)));
        if (planned.durationMs() / 2 >= minDurationMs) {
            simpler.add(new PlannedFault(
                    planned.id(), planned.atMs(), planned.durationMs() / 2, planned.fault(), planned.target()));
        }
        weaker(planned.fault())
                .ifPresent(fault -> simpler.add(
                        new PlannedFault(planned.id(), planned.atMs(), planned.durationMs(), fault, planned.target())));
        return simpler;
    }

    private static Optional<Target> narrower(Target target) {
        return switch (target) {
            case Target.All() -> Optional.of(new Target.Majority(0));
            case Target.Majority(int pick) -> Optional.of(new Target.Minority(pick));
            case Target.Minority(int pick) -> Optional.of(new Target.One(pick));
            case Target.Role _, Target.Broker _, Target.One _, Target.Client _ -> Optional.empty();
        };
    }

    private static Optional<Fault> weaker(Fault fault) {
        if (fault.kind() == FaultKind.DELAY && fault.get(Parameter.JITTER_MS) > 0) {
            return Optional.of(Fault.of(FaultKind.DELAY, fault.get(Parameter.DELAY_MS), 0));
        }
        if (!WEAKER_IF_HALVED.contains(fault.kind()) || fault.arguments().getFirst() / 2 == 0) {
            return Optional.empty();
        }
        return Optional.of(new Fault(
                fault.kind(),
                fault.arguments().stream().map(argument -> argument / 2).toList()));
    }
}
