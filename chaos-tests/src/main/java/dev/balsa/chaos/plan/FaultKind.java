package dev.balsa.chaos.plan;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The fault kinds, with their parameters and the constraints that keep a plan within Balsa's fault model.
 * {@link OperatorScript} describes the faults of operators.
 */
public enum FaultKind {
    /** SIGKILL, followed by a restart. */
    KILL(Scope.ANY),
    /** SIGSTOP until SIGCONT. */
    PAUSE(Scope.ANY),
    /** A graceful shutdown, followed by a restart. */
    RESTART(Scope.ANY),
    /** Restarts the target brokers in turn, waiting for each to catch up. */
    ROLLING_RESTART(Scope.ALL_BROKERS),
    /** Partitions the target from the other brokers. Clients still reach all brokers. */
    CUT(Scope.ANY),
    ONE_WAY_CUT(Scope.ANY, Parameter.INBOUND),
    /** The other brokers are split in two halves that both see the target, but not each other. */
    BRIDGE(Scope.SINGLE),
    /** Partitions the target from all brokers and clients. */
    ISOLATE(Scope.ANY),
    LOSS(Scope.ANY, Parameter.PERCENT),
    DUPLICATE(Scope.ANY, Parameter.PERCENT),
    DELAY(Scope.ANY, Parameter.DELAY_MS, Parameter.JITTER_MS),
    REORDER(Scope.ANY, Parameter.PERCENT),
    BANDWIDTH(Scope.ANY, Parameter.KILOBITS_PER_SECOND),
    /** Every connection of the target is reset, once. */
    RESET(Scope.ANY),
    /** Kills the process and discards all data that was not fsynced. */
    POWER_CUT(Scope.ANY),
    DISK_FULL(Scope.ANY),
    /** Reads and writes in the data directory fail with EIO. */
    DISK_ERROR(Scope.SINGLE),
    /** Every fsync fails with EIO. */
    SYNC_ERROR(Scope.SINGLE),
    SLOW_SYNC(Scope.ANY, Parameter.DELAY_MS),
    /** Every fsync succeeds without persisting data. No guarantee holds if a majority does this and loses power. */
    LYING_SYNC(Scope.CONTROL),
    /** Stops the broker and flips bits in its files. */
    BIT_FLIP(Scope.ONE_DISK, Parameter.FLIPS),
    /** Stops the broker and removes bytes from the end of its newest file. */
    TRUNCATE(Scope.ONE_DISK, Parameter.SIZE_BYTES),
    WIPE_DISK(Scope.ONE_DISK),
    RESTORE_OLD_DISK(Scope.EXCLUSIVE),
    CLOCK_JUMP(Scope.ANY, Parameter.JUMP_MS),
    CLOCK_DRIFT(Scope.ANY, Parameter.SPEED_PERCENT),
    MEMORY_LIMIT(Scope.SINGLE, Parameter.SIZE_MEBIBYTES),
    CPU_LIMIT(Scope.ANY, Parameter.SPEED_PERCENT),
    /** A producer offers records to a topic of its own, whatever the target. */
    FLOOD(Scope.ADDED, Parameter.RECORDS_PER_SECOND),
    /** Abandons a client without closing it and starts a replacement. */
    CRASH_CLIENT(Scope.CLIENT),
    WIPE_TWO_DISKS(Scope.OPERATOR),
    WIPE_WITH_WRONG_VOTERS(Scope.OPERATOR),
    RESTORE_WHILE_LAGGING(Scope.OPERATOR),
    RESTORE_WITHOUT_WITNESS(Scope.OPERATOR),
    DELETE_STATE(Scope.OPERATOR),
    SWAPPED_VOTERS(Scope.OPERATOR),
    UNREACHABLE_VOTERS(Scope.OPERATOR),
    WRONG_ADVERTISED_ADDRESS(Scope.OPERATOR),
    /** A crash and restart while the cluster is first created, whatever the planned time. */
    BOOTSTRAP_CRASH(Scope.OPERATOR, Parameter.STEP),
    WRONG_CLOCK(Scope.SIMULATED, Parameter.ERROR_SECONDS, Parameter.AT_BOOT, Parameter.CORRECTED),
    /** Drops the metadata log's Raft messages from and to the target, whose partitions keep their majorities. */
    METADATA_CUT(Scope.SIMULATED),
    /** Cuts the link between the target and the active controller, or the next broker if that is the target. */
    CONTROLLER_CUT(Scope.SIMULATED),
    /** Wipes two disks while the target lags behind them, and recovers the cluster by force. */
    WIPE_WHILE_LAGGING(Scope.SIMULATED),
    /** Recovers a copy of the target's disk by force on another machine, then lets it reach the cluster. */
    STRAY_COPY(Scope.SIMULATED),
    /** Halts a few of the target's replicas, until they have recovered by themselves. */
    HALT(Scope.SIMULATED, Parameter.PERSISTENT),
    /** Waits until the target copies a log, then kills or cuts off the leader or all learners of that partition. */
    INTERRUPT_COPY(Scope.SIMULATED, Parameter.HITS_LEADER, Parameter.KILLS),
    /** Stops the target's brokers in turn. They stay down until every partition with a majority has served. */
    LASTING_OUTAGE(Scope.SIMULATED),
    /** The object store fails every call. With real processes it does so for all brokers, whatever the target. */
    STORE_OUTAGE(Scope.ADDED),
    /** Work on the object store takes up to this long. */
    STORE_DELAY(Scope.SIMULATED, Parameter.DELAY_MS),
    /** Calls of the object store fail: without effect, after their effect, or seconds before it. */
    STORE_ERRORS(Scope.SIMULATED, Parameter.PERCENT),
    /** The object store silently truncates new objects and responses, or flips a bit in them. */
    STORE_CORRUPTION(Scope.SIMULATED, Parameter.PERCENT),
    /** Listings of the object store end early and claim to be complete, as behind many delete markers. */
    STORE_SHORT_LISTINGS(Scope.SIMULATED, Parameter.PERCENT),
    /** The object store rejects this share of the deletions, as a bucket policy does. */
    STORE_DENIED_DELETES(Scope.SIMULATED, Parameter.PERCENT),
    /** Calls of the object store block, for seconds or until the fault ends. A write may still take effect. */
    STORE_HANG(Scope.SIMULATED, Parameter.PERCENT),
    /** This share of the existing objects is corrupt until they are repaired or put back, whatever the target. */
    OBJECT_CORRUPTION(Scope.SIMULATED, Parameter.PERCENT),
    /** Likewise, but the objects are missing. */
    OBJECT_LOSS(Scope.SIMULATED, Parameter.PERCENT),
    /** This share of the existing objects and markers is missing, and returns by itself. */
    OBJECT_HIDING(Scope.SIMULATED, Parameter.PERCENT),
    /** The brokers move to a copy of the object store one by one, whatever the target. */
    STORE_FORK(Scope.SIMULATED),
    /** Partitions the target from the clients. It still reaches the other brokers. */
    CLIENT_CUT(Scope.WRITTEN),
    /** A firewall silently drops the packets of the clients' present connections to the target. New ones work. */
    FORGET_CONNECTIONS(Scope.WRITTEN);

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
        /** Generated only by {@link StorePlan} or {@link OverloadPlan}. */
        ADDED,
        /** Only in written plans, on real processes. */
        WRITTEN,
        /** Deliberately violates the guarantees to test the checkers. Never generated. */
        CONTROL
    }

    private final Scope scope;

    @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
    private final List<Parameter> parameters;

    FaultKind(Scope scope, Parameter... parameters) {
        this.scope = scope;
        this.parameters = List.of(parameters);
    }

    /** The name in plans, histories and on command lines. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    List<Parameter> parameters() {
        return parameters;
    }

    Scope scope() {
        return scope;
    }

    /** Whether {@link PlanGenerator} may choose it. */
    public boolean isGenerated() {
        return switch (scope) {
            case CONTROL, OPERATOR, SIMULATED, ADDED, WRITTEN -> false;
            default -> true;
        };
    }

    /** Whether it is a fault of the network between real processes. Every client is tested under each of these. */
    public boolean isNetwork() {
        return switch (this) {
            case CUT, ONE_WAY_CUT, BRIDGE, ISOLATE, CLIENT_CUT -> true;
            case LOSS, DUPLICATE, DELAY, REORDER, BANDWIDTH, RESET, FORGET_CONNECTIONS -> true;
            default -> false;
        };
    }

    /** Whether the target's data is corrupted or lost and must be repaired from other replicas. */
    public boolean corruptsDisk() {
        return scope == Scope.ONE_DISK || this == WIPE_WITH_WRONG_VOTERS || isExclusive();
    }

    /** Whether it changes bytes of a file, which the broker may not notice until it reads them. */
    boolean corruptsSilently() {
        return this == BIT_FLIP || this == TRUNCATE;
    }

    /** Whether it discards the disks of two brokers, so that one replica may have the only copy of a partition. */
    boolean leavesSoleCopy() {
        return this == WIPE_TWO_DISKS || rollsBack();
    }

    /** Whether no other fault may be active at the same time. */
    public boolean isExclusive() {
        return scope == Scope.EXCLUSIVE
                || this == WIPE_TWO_DISKS
                || this == WIPE_WHILE_LAGGING
                || this == RESTORE_WHILE_LAGGING
                || this == RESTORE_WITHOUT_WITNESS;
    }

    /**
     * Whether the plan is suspended before this fault until {@code cluster health} succeeds, as an operator would wait.
     */
    public boolean awaitsHealth() {
        return corruptsDisk() && OperatorScript.KINDS.contains(this);
    }

    /** Whether the cluster may lose what it acknowledges during the fault. */
    public boolean rollsBack() {
        return this == RESTORE_WITHOUT_WITNESS || this == WIPE_WHILE_LAGGING;
    }

    /** Whether operations in flight may never complete. After a rollback, the operator restarts the clients. */
    public boolean crashesClients() {
        return this == CRASH_CLIENT || rollsBack();
    }

    /** Whether the target may lose fsynced data. */
    public boolean losesSyncedData() {
        return corruptsDisk() || this == LYING_SYNC;
    }

    public static Optional<FaultKind> ofText(String text) {
        return Arrays.stream(values()).filter(kind -> kind.text().equals(text)).findFirst();
    }
}
