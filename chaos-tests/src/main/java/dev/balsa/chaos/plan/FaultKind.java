package dev.balsa.chaos.plan;

import java.util.Optional;

/** The fault kinds, with the constraints that keep a plan within Balsa's fault model. */
public enum FaultKind {
    KILL("kill", Scope.ANY),
    PAUSE("pause", Scope.ANY),
    RESTART("restart", Scope.ANY),
    ROLLING_RESTART("rolling-restart", Scope.ALL_BROKERS),
    CUT("cut", Scope.ANY),
    ONE_WAY_CUT("one-way-cut", Scope.ANY),
    BRIDGE("bridge", Scope.SINGLE),
    ISOLATE("isolate", Scope.ANY),
    LOSS("loss", Scope.ANY),
    DUPLICATE("duplicate", Scope.ANY),
    DELAY("delay", Scope.ANY),
    REORDER("reorder", Scope.ANY),
    BANDWIDTH("bandwidth", Scope.ANY),
    RESET("reset", Scope.ANY),
    POWER_CUT("power-cut", Scope.ANY),
    DISK_FULL("disk-full", Scope.ANY),
    DISK_ERROR("disk-error", Scope.SINGLE),
    SYNC_ERROR("sync-error", Scope.SINGLE),
    SLOW_SYNC("slow-sync", Scope.ANY),
    LYING_SYNC("lying-sync", Scope.CONTROL),
    BIT_FLIP("bit-flip", Scope.ONE_DISK),
    TRUNCATE("truncate", Scope.ONE_DISK),
    WIPE_DISK("wipe-disk", Scope.ONE_DISK),
    RESTORE_OLD_DISK("restore-old-disk", Scope.EXCLUSIVE),
    CLOCK_JUMP("clock-jump", Scope.ANY),
    CLOCK_DRIFT("clock-drift", Scope.ANY),
    MEMORY_LIMIT("memory-limit", Scope.SINGLE),
    CPU_LIMIT("cpu-limit", Scope.ANY),
    CRASH_CLIENT("crash-client", Scope.CLIENT),
    WIPE_TWO_DISKS("wipe-two-disks", Scope.OPERATOR),
    WIPE_WITH_WRONG_VOTERS("wipe-with-wrong-voters", Scope.OPERATOR),
    RESTORE_WHILE_LAGGING("restore-while-lagging", Scope.OPERATOR),
    RESTORE_WITHOUT_WITNESS("restore-without-witness", Scope.OPERATOR),
    DELETE_STATE("delete-state", Scope.OPERATOR),
    SWAPPED_VOTERS("swapped-voters", Scope.OPERATOR),
    UNREACHABLE_VOTERS("unreachable-voters", Scope.OPERATOR),
    WRONG_ADVERTISED_ADDRESS("wrong-advertised-address", Scope.OPERATOR),
    BOOTSTRAP_CRASH("bootstrap-crash", Scope.OPERATOR),
    WRONG_CLOCK("wrong-clock", Scope.SIMULATED),
    METADATA_CUT("metadata-cut", Scope.SIMULATED),
    CONTROLLER_CUT("controller-cut", Scope.SIMULATED),
    STRAY_COPY("stray-copy", Scope.SIMULATED);

    /** The targets that a generated plan may choose. */
    enum Scope {
        /** From one broker to all of them. */
        ANY,
        /** One broker at a time; a majority is outside the fault model. */
        SINGLE,
        /** One broker loses data and must be repaired before another does. */
        ONE_DISK,
        /**
         * One broker silently loses data. All others must stay complete from before the fault until it has caught up.
         */
        EXCLUSIVE,
        ALL_BROKERS,
        CLIENT,
        /** Generated only by {@link OperatorPlan}. */
        OPERATOR,
        /** Generated only by {@link SwarmPlan}, for the simulator. */
        SIMULATED,
        /** Deliberately violates the guarantees to test the checkers. Never generated. */
        CONTROL
    }

    private final String text;
    private final Scope scope;

    FaultKind(String text, Scope scope) {
        this.text = text;
        this.scope = scope;
    }

    /** The name in plans, histories and on command lines. */
    public String text() {
        return text;
    }

    Scope scope() {
        return scope;
    }

    /** Whether {@link PlanGenerator} may choose it. */
    public boolean isGenerated() {
        return scope != Scope.CONTROL && scope != Scope.OPERATOR && scope != Scope.SIMULATED;
    }

    /** Whether the target's data is corrupted or lost and must be repaired from other replicas. */
    public boolean corruptsDisk() {
        return scope == Scope.ONE_DISK || this == WIPE_WITH_WRONG_VOTERS || isExclusive();
    }

    /** Whether no other fault may be active at the same time. */
    public boolean isExclusive() {
        return scope == Scope.EXCLUSIVE
                || this == WIPE_TWO_DISKS
                || this == RESTORE_WHILE_LAGGING
                || this == RESTORE_WITHOUT_WITNESS;
    }

    /**
     * Whether the plan is suspended before this fault until {@code cluster health} succeeds, as an operator would wait.
     */
    public boolean awaitsHealth() {
        return corruptsDisk() && OperatorScript.KINDS.contains(this);
    }

    /** Whether the target may lose fsynced data. */
    public boolean losesSyncedData() {
        return corruptsDisk() || this == LYING_SYNC;
    }

    public static Optional<FaultKind> ofText(String text) {
        for (FaultKind kind : values()) {
            if (kind.text.equals(text)) {
                return Optional.of(kind);
            }
        }
        return Optional.empty();
    }
}
