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
        long durationMs = Math.min(durationMs(kind), options.durationMs() - atMs);
        Fault fault = fault(kind);
        Target target = target(kind);
        if (atMs < quietUntilMs || (kind.isExclusive() && atMs < busyUntilMs + options.settleMs())) {
            return;
        }
        if (kind.corruptsDisk()) {
            if (atMs < repairedAtMs) {
                return;
            }
            repairedAtMs = atMs + durationMs + options.repairMs();
        }
        if (kind.isExclusive()) {
            quietUntilMs = atMs + durationMs + options.settleMs();
        }
        busyUntilMs = Math.max(busyUntilMs, atMs + durationMs);
        faults.add(new PlannedFault(faults.size() + 1, atMs, durationMs, fault, target));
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
            case KILL,
                    PAUSE,
                    RESTART,
                    ROLLING_RESTART,
                    CUT,
                    ONE_WAY_CUT,
                    BRIDGE,
                    ISOLATE,
                    POWER_CUT,
                    DISK_FULL,
                    DISK_ERROR,
                    SYNC_ERROR,
                    SLOW_SYNC,
                    LYING_SYNC,
                    BIT_FLIP,
                    TRUNCATE,
                    WIPE_DISK,
                    RESTORE_OLD_DISK,
                    WIPE_TWO_DISKS,
                    WIPE_WITH_WRONG_VOTERS,
                    RESTORE_WHILE_LAGGING,
                    RESTORE_WITHOUT_WITNESS,
                    DELETE_STATE,
                    SWAPPED_VOTERS,
                    UNREACHABLE_VOTERS,
                    WRONG_ADVERTISED_ADDRESS,
                    WRONG_CLOCK,
                    METADATA_CUT,
                    CONTROLLER_CUT,
                    STRAY_COPY -> between(500, 4_000);
        };
    }

    private int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    private Fault fault(FaultKind kind) {
        return switch (kind) {
            case KILL -> new Fault.Kill();
            case PAUSE -> new Fault.Pause();
            case RESTART -> new Fault.Restart();
            case ROLLING_RESTART -> new Fault.RollingRestart();
            case CUT -> new Fault.Cut();
            case ONE_WAY_CUT -> new Fault.OneWayCut(random.nextBoolean());
            case BRIDGE -> new Fault.Bridge();
            case ISOLATE -> new Fault.Isolate();
            case LOSS -> new Fault.Loss(between(1, 30));
            case DUPLICATE -> new Fault.Duplicate(between(5, 50));
            case DELAY -> new Fault.Delay(between(10, 300), between(0, 100));
            case REORDER -> new Fault.Reorder(between(5, 50));
            case BANDWIDTH -> new Fault.Bandwidth(between(200, 8_000));
            case RESET -> new Fault.Reset();
            case POWER_CUT -> new Fault.PowerCut();
            case DISK_FULL -> new Fault.DiskFull();
            case DISK_ERROR -> new Fault.DiskError();
            case SYNC_ERROR -> new Fault.SyncError();
            case SLOW_SYNC -> new Fault.SlowSync(between(50, 1_000));
            case LYING_SYNC -> new Fault.LyingSync();
            case BIT_FLIP -> new Fault.BitFlip(between(1, 16));
            case TRUNCATE -> new Fault.Truncate(between(1, 65_536));
            case WIPE_DISK,
                    RESTORE_OLD_DISK,
                    WIPE_TWO_DISKS,
                    WIPE_WITH_WRONG_VOTERS,
                    RESTORE_WHILE_LAGGING,
                    RESTORE_WITHOUT_WITNESS,
                    DELETE_STATE,
                    SWAPPED_VOTERS,
                    UNREACHABLE_VOTERS,
                    WRONG_ADVERTISED_ADDRESS -> new Fault.Operator(kind);
            case BOOTSTRAP_CRASH -> new Fault.BootstrapCrash(between(1, OperatorPlan.BOOTSTRAP_STEPS));
            case CLOCK_JUMP -> new Fault.ClockJump(between(-3_600_000, 3_600_000));
            case CLOCK_DRIFT -> new Fault.ClockDrift(random.nextBoolean() ? 200 : 50);
            case MEMORY_LIMIT -> new Fault.MemoryLimit(between(512, 1_024));
            case CPU_LIMIT -> new Fault.CpuLimit(between(10, 50));
            case CRASH_CLIENT -> new Fault.CrashClient();
            case WRONG_CLOCK, METADATA_CUT, CONTROLLER_CUT, STRAY_COPY ->
                throw new IllegalArgumentException(kind.text() + " is drawn by SwarmPlan");
        };
    }

    private Target target(FaultKind kind) {
        if (kind == FaultKind.BOOTSTRAP_CRASH) {
            return new Target.One(pick());
        }
        return switch (kind.scope()) {
            case CLIENT -> new Target.Client(pick());
            case ALL_BROKERS -> new Target.All();
            case SINGLE, ONE_DISK, EXCLUSIVE, OPERATOR, SIMULATED, CONTROL -> single();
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
