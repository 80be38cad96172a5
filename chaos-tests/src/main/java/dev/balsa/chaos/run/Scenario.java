package dev.balsa.chaos.run;

import dev.balsa.chaos.plan.FaultKind;
import dev.balsa.chaos.plan.OperatorPlan;
import dev.balsa.chaos.plan.OperatorScript;
import dev.balsa.chaos.plan.OverloadPlan;
import dev.balsa.chaos.plan.Plan;
import dev.balsa.chaos.plan.PlanGenerator;
import dev.balsa.chaos.plan.PlanOptions;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A named set of related fault kinds. Each seed omits a random half, except in {@link #FAILOVER}. */
public enum Scenario {
    EVERYTHING("all process, network, disk, clock and resource faults"),
    KILLS("killed, paused and restarted brokers; client crashes"),
    OPERATOR(
            "wiped disks, restored copies, deleted state, wrong addresses and crashes during bootstrap, with kills and pauses"),
    PARTITIONS("network partitions, and packet loss, delay, duplication and reordering"),
    POWER("power cuts of one, some and all brokers, kills, slow disks"),
    FAILOVER("kills, pauses, network partitions, power cuts and client crashes, all with every seed"),
    DISKS("full, slow, failing, corrupted, truncated, wiped or rolled-back disks"),
    SHORTAGE("limited memory, CPU, bandwidth and disk speed"),
    OVERLOAD("floods of writes while CPU or bandwidth is short, with kills and pauses"),
    CLOCKS("wall clock jumps and drift, with killed and isolated brokers"),
    SOAK("the faults of everything and of operator together, for runs with --duration");

    private static final long MS_PER_OPERATOR_FAULT = 10_000;
    /** Most operator faults stop the other faults until a disk has been refilled. */
    private static final long SOAK_MS_PER_OPERATOR_FAULT = 60_000;

    private final String description;

    Scenario(String description) {
        this.description = description;
    }

    /** Returns the command-line name. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public String description() {
        return description;
    }

    /** @param possible the fault kinds that this machine supports */
    public Set<FaultKind> kinds(Set<FaultKind> possible) {
        Set<FaultKind> kinds = wanted();
        kinds.retainAll(possible);
        return kinds;
    }

    /** Returns the faults that {@link #plan} adds to the random mix of {@link #kinds}. */
    private List<FaultKind> addedKinds() {
        return switch (this) {
            case OPERATOR, SOAK ->
                Stream.concat(OperatorScript.KINDS.stream(), Stream.of(FaultKind.BOOTSTRAP_CRASH))
                        .toList();
            case OVERLOAD -> List.of(FaultKind.FLOOD, FaultKind.CPU_LIMIT, FaultKind.BANDWIDTH);
            default -> List.of();
        };
    }

    /** Returns all kinds that its plans can have. */
    public Set<FaultKind> allKinds(Set<FaultKind> possible) {
        Set<FaultKind> kinds = kinds(possible);
        kinds.addAll(addedKinds());
        return kinds;
    }

    /** Generates this scenario's plan for a seed. */
    public Plan plan(long seed, PlanOptions options) {
        return switch (this) {
            case FAILOVER -> PlanGenerator.generateWithAllKinds(seed, options);
            case OPERATOR ->
                OperatorPlan.generate(seed, options, (int) Math.ceilDiv(options.durationMs(), MS_PER_OPERATOR_FAULT));
            case SOAK ->
                OperatorPlan.keepSoleCopiesIntact(OperatorPlan.generate(
                        seed, options, (int) Math.ceilDiv(options.durationMs(), SOAK_MS_PER_OPERATOR_FAULT)));
            case OVERLOAD -> OverloadPlan.PROCESSES.addTo(PlanGenerator.generate(seed, options), options);
            default -> PlanGenerator.generate(seed, options);
        };
    }

    private Set<FaultKind> wanted() {
        return switch (this) {
            case EVERYTHING, SOAK -> EnumSet.allOf(FaultKind.class);
            case KILLS ->
                EnumSet.of(
                        FaultKind.KILL,
                        FaultKind.PAUSE,
                        FaultKind.RESTART,
                        FaultKind.ROLLING_RESTART,
                        FaultKind.CRASH_CLIENT);
            case PARTITIONS ->
                EnumSet.of(
                        FaultKind.CUT,
                        FaultKind.ONE_WAY_CUT,
                        FaultKind.BRIDGE,
                        FaultKind.ISOLATE,
                        FaultKind.LOSS,
                        FaultKind.DUPLICATE,
                        FaultKind.DELAY,
                        FaultKind.REORDER,
                        FaultKind.BANDWIDTH,
                        FaultKind.RESET);
            case OPERATOR, OVERLOAD -> EnumSet.of(FaultKind.KILL, FaultKind.PAUSE, FaultKind.CRASH_CLIENT);
            case FAILOVER ->
                EnumSet.of(
                        FaultKind.KILL,
                        FaultKind.PAUSE,
                        FaultKind.CUT,
                        FaultKind.ONE_WAY_CUT,
                        FaultKind.ISOLATE,
                        FaultKind.POWER_CUT,
                        FaultKind.CRASH_CLIENT);
            case POWER -> EnumSet.of(FaultKind.POWER_CUT, FaultKind.KILL, FaultKind.SLOW_SYNC);
            case DISKS ->
                EnumSet.of(
                        FaultKind.DISK_FULL,
                        FaultKind.DISK_ERROR,
                        FaultKind.SYNC_ERROR,
                        FaultKind.SLOW_SYNC,
                        FaultKind.BIT_FLIP,
                        FaultKind.TRUNCATE,
                        FaultKind.WIPE_DISK,
                        FaultKind.RESTORE_OLD_DISK);
            case SHORTAGE ->
                EnumSet.of(
                        FaultKind.MEMORY_LIMIT,
                        FaultKind.CPU_LIMIT,
                        FaultKind.BANDWIDTH,
                        FaultKind.DELAY,
                        FaultKind.SLOW_SYNC,
                        FaultKind.DISK_FULL);
            case CLOCKS -> EnumSet.of(FaultKind.CLOCK_JUMP, FaultKind.CLOCK_DRIFT, FaultKind.KILL, FaultKind.ISOLATE);
        };
    }

    public static Optional<Scenario> ofText(String text) {
        for (Scenario scenario : values()) {
            if (scenario.text().equals(text)) {
                return Optional.of(scenario);
            }
        }
        return Optional.empty();
    }
}
