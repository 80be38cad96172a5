package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;

/**
 * Generates a plan deterministically from a seed and options. Each plan omits a random half of the fault kinds, which
 * exposes bugs that other faults would mask (swarm testing; Groce et al., ISSTA 2012).
 */
public final class PlanGenerator {
    /** Percentages of periods without faults, and of faults that hit more than a minority. */
    private static final int EMPTY_PERIOD_PERCENT = 25;

    private static final int WIDE_TARGET_PERCENT = 20;
    private static final int MAX_KINDS_PER_PERIOD = 4;
    private static final int PICKS = 1000;

    private final long seed;
    private final PlanOptions options;
    private final SplittableRandom random;
    private final List<PlannedFault> faults = new ArrayList<>();
    /** End of the current disk repair. At most a minority of disks may be lost at a time. */
    private long repairedAtMs;
    /** No fault may start before this time, because an exclusive fault is active or settling. */
    private long quietUntilMs;

    private long busyUntilMs;

    PlanGenerator(long seed, PlanOptions options) {
        this.seed = seed;
        this.options = options;
        this.random = new SplittableRandom(seed);
    }

    public static Plan generate(long seed, PlanOptions options) {
        PlanGenerator generator = new PlanGenerator(seed, options);
        return generator.generate(generator.half(List.copyOf(options.kinds())));
    }

    /** Generates a plan that omits no fault kind. Each period still uses only a few. */
    public static Plan generateWithAllKinds(long seed, PlanOptions options) {
        return new PlanGenerator(seed, options).generate(List.copyOf(options.kinds()));
    }

    private Plan generate(List<FaultKind> mix) {
        for (long beginMs = 0; beginMs < options.durationMs(); beginMs += options.periodMs()) {
            boolean isEmpty = random.nextInt(100) < EMPTY_PERIOD_PERCENT;
            // The first period always has faults, or a short run would be inconclusive.
            if (!isEmpty || beginMs == 0) {
                period(beginMs, Math.min(beginMs + options.periodMs(), options.durationMs()), mix);
            }
        }
        return new Plan(seed, options.durationMs(), faults);
    }

    private List<FaultKind> half(List<FaultKind> kinds) {
        return sample(kinds, (kinds.size() + 1) / 2);
    }

    private List<FaultKind> sample(List<FaultKind> kinds, int count) {
        List<FaultKind> left = new ArrayList<>(kinds);
        List<FaultKind> chosen = new ArrayList<>();
        while (chosen.size() < count && !left.isEmpty()) {
            chosen.add(left.remove(random.nextInt(left.size())));
        }
        return chosen;
    }

    private void period(long beginMs, long endMs, List<FaultKind> mix) {
        List<FaultKind> kinds = sample(mix, 1 + random.nextInt(Math.min(MAX_KINDS_PER_PERIOD, mix.size())));
        long atMs = beginMs + gapMs() / 2;
        while (atMs < endMs) {
            add(atMs, kinds.get(random.nextInt(kinds.size())));
            atMs += gapMs();
        }
    }

    private long gapMs() {
        return options.gapMinMs() + random.nextLong(options.gapMaxMs() - options.gapMinMs() + 1);
    }

    private void add(long atMs, FaultKind kind) {
        PlannedFault planned = draw(faults.size() + 1, atMs, kind);
        if (atMs < quietUntilMs || (kind.isExclusive() && atMs < busyUntilMs + options.settleMs())) {
            return;
        }
        if (kind.corruptsDisk()) {
            if (atMs < repairedAtMs) {
                return;
            }
            repairedAtMs = planned.endMs() + options.repairMs();
        }
        if (kind.isExclusive()) {
            quietUntilMs = planned.endMs() + options.settleMs();
        }
        busyUntilMs = Math.max(busyUntilMs, planned.endMs());
        faults.add(planned);
    }

    /** Draws the parameters, duration and target of one fault. */
    PlannedFault draw(int id, long atMs, FaultKind kind) {
        return new PlannedFault(
                id, atMs, Math.min(durationMs(kind), options.durationMs() - atMs), fault(kind), target(kind));
    }

    private long durationMs(FaultKind kind) {
        return switch (kind) {
            case RESET, CRASH_CLIENT, BOOTSTRAP_CRASH -> 0;
            case CLOCK_JUMP, CLOCK_DRIFT, CPU_LIMIT, MEMORY_LIMIT, BANDWIDTH, LOSS, DUPLICATE, DELAY, REORDER ->
                between(2_000, 8_000);
            default -> between(500, 4_000);
        };
    }

    private int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    private Fault fault(FaultKind kind) {
        return switch (kind) {
            case ONE_WAY_CUT -> Fault.of(kind, random.nextBoolean() ? 1 : 0);
            case LOSS -> Fault.of(kind, between(1, 30));
            case DUPLICATE, REORDER -> Fault.of(kind, between(5, 50));
            case DELAY -> Fault.of(kind, between(10, 300), between(0, 100));
            case BANDWIDTH -> Fault.of(kind, between(200, 8_000));
            case SLOW_SYNC -> Fault.of(kind, between(50, 1_000));
            case BIT_FLIP -> Fault.of(kind, between(1, 16));
            case TRUNCATE -> Fault.of(kind, between(1, 65_536));
            case BOOTSTRAP_CRASH -> Fault.of(kind, between(1, OperatorPlan.BOOTSTRAP_STEPS));
            case CLOCK_JUMP -> Fault.of(kind, between(-3_600_000, 3_600_000));
            case CLOCK_DRIFT -> Fault.of(kind, random.nextBoolean() ? 200 : 50);
            case MEMORY_LIMIT -> Fault.of(kind, between(512, 1_024));
            case CPU_LIMIT -> Fault.of(kind, between(10, 50));
            case FLOOD -> Fault.of(kind, between(10_000, 50_000));
            default -> Fault.of(kind);
        };
    }

    private Target target(FaultKind kind) {
        if (kind == FaultKind.BOOTSTRAP_CRASH) {
            return new Target.One(pick());
        }
        return switch (kind.scope()) {
            case CLIENT -> new Target.Client(pick());
            case ALL_BROKERS, ADDED -> new Target.All();
            case SINGLE, ONE_DISK, EXCLUSIVE, OPERATOR, SIMULATED, CONTROL, WRITTEN -> single();
            case ANY -> random.nextInt(100) < WIDE_TARGET_PERCENT ? wide() : narrow();
        };
    }

    private Target wide() {
        return random.nextBoolean() ? new Target.All() : new Target.Majority(pick());
    }

    private Target narrow() {
        return random.nextInt(5) == 0 ? new Target.Minority(pick()) : single();
    }

    /** Favours brokers with a role, because most bugs are in failover. */
    Target single() {
        List<IntFunction<Target>> choices = new ArrayList<>();
        choices.add(Target.One::new);
        choices.add(pick -> new Target.ControllerLeader());
        if (!options.partitions().isEmpty()) {
            choices.add(pick -> new Target.Leader(ofPick(options.partitions(), pick)));
            choices.add(pick -> new Target.Leader(ofPick(options.partitions(), pick)));
            choices.add(pick -> new Target.Follower(ofPick(options.partitions(), pick), pick));
        }
        if (!options.groups().isEmpty()) {
            choices.add(pick -> new Target.Coordinator(ofPick(options.groups(), pick)));
        }
        for (String id : options.transactionalIds()) {
            choices.add(pick -> new Target.TransactionCoordinator(id));
        }
        return choices.get(random.nextInt(choices.size())).apply(pick());
    }

    private static String ofPick(List<String> names, int pick) {
        return names.get(pick % names.size());
    }

    private int pick() {
        return random.nextInt(PICKS);
    }

    /** The kinds that a plan uses. */
    public static Set<FaultKind> kindsOf(Plan plan) {
        Set<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
        plan.faults().forEach(planned -> kinds.add(planned.fault().kind()));
        return kinds;
    }
}
