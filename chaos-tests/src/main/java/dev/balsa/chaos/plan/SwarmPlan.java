package dev.balsa.chaos.plan;

import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Generates plans in which the faults of the drawn {@link Feature}s overlap a background of ordinary faults. */
public final class SwarmPlan {
    private static final int HOUR_SECONDS = 3_600;
    private static final int YEAR_SECONDS = 365 * 24 * HOUR_SECONDS;

    /** Slightly less than the reopenings of a halted replica take, which precede its rebuild. */
    private static final long REBUILD_DELAY_MS = 12_900;

    private static final List<FaultKind> SINGLE_BROKER_MISTAKES = OperatorScript.KINDS.stream()
            .filter(kind -> kind != FaultKind.WIPE_TWO_DISKS && kind != FaultKind.RESTORE_WITHOUT_WITNESS)
            .toList();

    private final Randomness random;
    private final PlanGenerator generator;
    private final long durationMs;
    private final List<PlannedFault> faults;

    private SwarmPlan(long seed, PlanOptions background) {
        this.random = Randomness.stream(seed, "swarm-plan");
        this.generator = new PlanGenerator(random.nextLong(), background);
        this.durationMs = background.durationMs();
        this.faults = new ArrayList<>(PlanGenerator.generate(seed, background).faults());
    }

    /** @param background the ordinary faults, and the plan's duration */
    public static Plan generate(long seed, PlanOptions background, Set<Feature> features) {
        SwarmPlan plan = new SwarmPlan(seed, background);
        features.forEach(feature -> plan.addFaultsOf(feature, features));
        long lastMs = plan.faults.stream()
                .filter(planned -> planned.fault().kind() == FaultKind.INTERRUPT_COPY)
                .mapToLong(PlannedFault::atMs)
                .reduce(background.durationMs(), Math::max);
        Plan drawn = new Plan(seed, lastMs, plan.faults);
        if (features.contains(Feature.OVERLOAD)) {
            drawn = OverloadPlan.SIMULATED.addTo(drawn, background);
        }
        return features.contains(Feature.STORE_FAULTS) ? StorePlan.addFaults(drawn, background) : drawn;
    }

    private void addFaultsOf(Feature feature, Set<Feature> all) {
        switch (feature) {
            case WRONG_CLOCKS -> addWrongClocks(all.contains(Feature.MEMBERSHIP));
            case METADATA_CUTS ->
                addInTurn(
                        3_000,
                        9_000,
                        () -> random.chance(0.6)
                                ? Fault.of(FaultKind.METADATA_CUT)
                                : Fault.of(FaultKind.CONTROLLER_CUT));
            case DELAYS ->
                addInTurn(
                        1_000,
                        4_000,
                        () -> Fault.of(FaultKind.DELAY, random.between(200, 1_500), random.between(0, 500)));
            case OPERATOR_FAULTS -> {
                addDrawn(0, FaultKind.BOOTSTRAP_CRASH);
                for (int left = random.between(1, 2); left > 0; left--) {
                    addDrawn(anyTimeMs(), random.pick(SINGLE_BROKER_MISTAKES));
                }
            }
            case FORCED_RECOVERY -> addDrawn(anyTimeMs(), FaultKind.WIPE_TWO_DISKS);
            case LOSSY_RECOVERY ->
                add(
                        anyTimeMs(),
                        random.between(1_000, 3_000),
                        Fault.of(FaultKind.WIPE_WHILE_LAGGING),
                        generator.single());
            case UNWITNESSED_ROLLBACK -> addDrawn(anyTimeMs(), FaultKind.RESTORE_WITHOUT_WITNESS);
            case CLOCK_JUMPS -> addClockJumps();
            case STRAY_COPY ->
                add(anyTimeMs(), random.between(2_000, 5_000), Fault.of(FaultKind.STRAY_COPY), generator.single());
            case RESTARTS -> {
                for (int left = random.between(1, 3); left > 0; left--) {
                    addDrawn(anyTimeMs(), random.chance(0.15) ? FaultKind.ROLLING_RESTART : FaultKind.RESTART);
                }
            }
            case CORRUPTION -> {
                for (int left = random.between(1, 2); left > 0; left--) {
                    // Late, so that there are closed segments and compacted files.
                    addDrawn(
                            durationMs / 5 + anyTimeMs(), random.chance(0.7) ? FaultKind.BIT_FLIP : FaultKind.TRUNCATE);
                }
            }
            case HALTS -> {
                for (int left = random.between(1, 3); left > 0; left--) {
                    addHalt(all.contains(Feature.RELOCATIONS));
                }
            }
            case RELOCATIONS -> {
                for (int left = random.between(1, 3); left > 0; left--) {
                    addCopyInterruption(durationMs / 8 + anyTimeMs() * 3 / 4, new Target.All());
                }
            }
            case LASTING_OUTAGE -> {
                int pick = random.between(0, 99);
                Target target = random.chance(0.8) ? new Target.Minority(pick) : new Target.Majority(pick);
                add(anyTimeMs(), random.between(500, 3_000), Fault.of(FaultKind.LASTING_OUTAGE), target);
            }
            case WIPES -> {
                for (int left = random.between(1, 2); left > 0; left--) {
                    addDrawn(anyTimeMs(), FaultKind.WIPE_DISK);
                }
            }
            case STORE_HANGS ->
                addStoreFault(FaultKind.STORE_HANG, random.chance(0.6) ? new Target.All() : generator.single());
            case OBJECT_CORRUPTION -> addStoreFault(FaultKind.OBJECT_CORRUPTION, new Target.All());
            case OBJECT_LOSS ->
                addStoreFault(random.chance(0.65) ? FaultKind.OBJECT_LOSS : FaultKind.OBJECT_HIDING, new Target.All());
            case STORE_FORK ->
                add(anyTimeMs() / 2, random.between(3_000, 7_000), Fault.of(FaultKind.STORE_FORK), new Target.All());
            default -> {}
        }
    }

    /**
     * The faults do not overlap, so a majority of the clocks is always right.
     *
     * @param controllersChange whether a minority of the brokers may be a majority of the controllers
     */
    private void addWrongClocks(boolean controllersChange) {
        long atMs = random.chance(0.25) ? 0 : random.between(0, durationMs / 3);
        while (atMs < durationMs) {
            long lengthMs = Math.min(random.between(1_000, 8_000), durationMs - atMs);
            // Log-uniform, so that seconds are as likely as months.
            int seconds = (int) StrictMath.pow(YEAR_SECONDS, random.nextDouble());
            boolean isCorrected = random.chance(0.75);
            Fault fault = Fault.of(
                    FaultKind.WRONG_CLOCK,
                    random.chance(0.6) ? seconds : -seconds,
                    atMs == 0 || random.chance(0.5) ? 1 : 0,
                    isCorrected ? 1 : 0);
            Target target = !controllersChange && random.chance(0.3)
                    ? new Target.Minority(random.between(0, 99))
                    : atMs == 0 ? new Target.One(random.between(0, 99)) : generator.single();
            add(atMs, lengthMs, fault, target);
            atMs = isCorrected ? atMs + lengthMs + random.between(100, 4_000) : durationMs;
        }
    }

    private void addHalt(boolean interruptsRebuild) {
        long atMs = anyTimeMs();
        boolean isPersistent = random.chance(0.4);
        Fault halt = Fault.of(FaultKind.HALT, isPersistent ? 1 : 0);
        if (isPersistent && interruptsRebuild) {
            // A role could pass to another broker before the rebuild.
            Target broker = new Target.One(random.between(0, 99));
            add(atMs / 2, 0, halt, broker);
            addCopyInterruption(atMs / 2 + REBUILD_DELAY_MS, broker);
        } else {
            add(atMs, 0, halt, generator.single());
        }
    }

    /** The fault outlasts an election timeout. */
    private void addCopyInterruption(long atMs, Target target) {
        Fault fault = Fault.of(FaultKind.INTERRUPT_COPY, random.chance(0.4) ? 1 : 0, random.chance(0.4) ? 1 : 0);
        add(atMs, random.between(1_500, 3_000), fault, target);
    }

    private void addClockJumps() {
        // Log-uniform, so that the run can often wait for the time to settle.
        int maxMs = (int) (1_000 * StrictMath.pow(HOUR_SECONDS, random.nextDouble()));
        for (int left = random.between(1, 3); left > 0; left--) {
            long atMs = anyTimeMs();
            add(
                    atMs,
                    Math.min(random.between(2_000, 8_000), durationMs - atMs),
                    Fault.of(FaultKind.CLOCK_JUMP, random.between(-maxMs, maxMs)),
                    random.pick(List.of(new Target.All(), new Target.Majority(left), generator.single())));
        }
    }

    private void addStoreFault(FaultKind kind, Target target) {
        long lengthMs = random.between(3_000, 7_000);
        add(
                random.between(0, durationMs - lengthMs),
                lengthMs,
                Fault.of(kind, random.pick(List.of(10, 30, 100))),
                target);
    }

    private void addInTurn(long minMs, long maxMs, Supplier<Fault> fault) {
        for (long atMs = random.between(0, durationMs / 3); atMs + minMs < durationMs; ) {
            long lengthMs = Math.min(random.between(minMs, maxMs), durationMs - atMs);
            add(atMs, lengthMs, fault.get(), generator.single());
            atMs += lengthMs + random.between(500, 5_000);
        }
    }

    private long anyTimeMs() {
        return random.between(0, durationMs * 4 / 5);
    }

    private void add(long atMs, long lengthMs, Fault fault, Target target) {
        faults.add(new PlannedFault(faults.size() + 1, atMs, lengthMs, fault, target));
    }

    private void addDrawn(long atMs, FaultKind kind) {
        faults.add(generator.draw(faults.size() + 1, atMs, kind));
    }
}
