package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The plan of one round of a long run: random faults, and <em>trials</em> of the kinds that have had no effect yet. A
 * trial runs alone, so that an observed effect is its own.
 *
 * @param trials the ids of the trials
 */
public record RoundPlan(Plan plan, Set<Integer> trials) {
    /** A round has at least one trial for this much time of its random faults. */
    private static final long MS_PER_TRIAL = 10_000;

    private static final long TRIAL_MS = 3_000;
    private static final long GAP_MS = 2_000;

    public RoundPlan {
        trials = Set.copyOf(trials);
    }

    /**
     * Adds trials before the random faults, and that of a rollback after them.
     *
     * @param options those with which {@code random} was generated
     * @param untried the kinds that have had no effect yet; the others among them are left to later rounds
     * @param trialRounds within how many rounds, this one included, all those kinds must get a trial; at least 1
     * @param isFirst whether the round creates the cluster, so that it can have crashes during bootstrap
     */
    public static RoundPlan of(
            Plan random, PlanOptions options, Set<FaultKind> untried, long trialRounds, boolean isFirst) {
        List<FaultKind> kinds = choose(untried, trialRounds, random);
        long shiftMs = kinds.stream().filter(kind -> !kind.rollsBack()).count() * (TRIAL_MS + GAP_MS);
        List<PlannedFault> faults = new ArrayList<>();
        random.underLoad().forEach(planned -> faults.add(moved(planned, planned.atMs() + shiftMs)));
        List<PlannedFault> trials = new ArrayList<>(isFirst ? random.duringBootstrap() : List.of());
        PlanGenerator generator = new PlanGenerator(~random.seed(), options);
        int id = random.faults().stream().mapToInt(PlannedFault::id).max().orElse(0);
        long atMs = 0;
        long endMs = shiftMs + random.durationMs();
        for (FaultKind kind : kinds) {
            PlannedFault drawn = generator.draw(++id, 0, kind);
            trials.add(new PlannedFault(
                    id, kind.rollsBack() ? endMs : atMs, TRIAL_MS, severe(drawn.fault()), drawn.target()));
            if (kind.rollsBack()) {
                endMs += TRIAL_MS;
            } else {
                atMs += TRIAL_MS + GAP_MS;
            }
        }
        faults.addAll(trials);
        Plan plan = OperatorPlan.keepSoleCopiesIntact(new Plan(random.seed(), endMs, faults));
        return new RoundPlan(
                plan,
                trials.stream()
                        .filter(plan.faults()::contains)
                        .map(PlannedFault::id)
                        .collect(Collectors.toSet()));
    }

    private static List<FaultKind> choose(Set<FaultKind> untried, long trialRounds, Plan random) {
        List<FaultKind> kinds = new ArrayList<>(untried);
        kinds.remove(FaultKind.BOOTSTRAP_CRASH);
        Collections.sort(kinds);
        Collections.shuffle(kinds, new Random(random.seed()));
        return kinds.stream()
                .limit(Math.max(Math.ceilDiv(kinds.size(), trialRounds), random.durationMs() / MS_PER_TRIAL))
                .sorted(Comparator.comparing(FaultKind::corruptsSilently))
                .toList();
    }

    private static PlannedFault moved(PlannedFault planned, long atMs) {
        return new PlannedFault(planned.id(), atMs, planned.durationMs(), planned.fault(), planned.target());
    }

    /** A random limit may be above what a broker uses. */
    private static Fault severe(Fault drawn) {
        return switch (drawn.kind()) {
            case MEMORY_LIMIT -> Fault.of(FaultKind.MEMORY_LIMIT, /* mebibytes */ 96);
            case CPU_LIMIT -> Fault.of(FaultKind.CPU_LIMIT, /* percent */ 5);
            case BANDWIDTH -> Fault.of(FaultKind.BANDWIDTH, /* kilobits per second */ 100);
            default -> drawn;
        };
    }
}
