package dev.balsa.simulation.fault;

import dev.balsa.raft.log.DiskState;

/** Describes a fault. {@link FaultInjector} injects and heals it. */
public sealed interface Fault {
    /** @param connectionsReset true for a killed process, false for a machine that fails silently */
    record Crash(Target target, boolean connectionsReset) implements Fault {}

    /**
     * Crashes the next node that reaches the trigger.
     *
     * @param delayUs time from the trigger to the crash
     * @param downUs time from the crash to the restart
     */
    record TriggeredCrash(Trigger trigger, long delayUs, long downUs, boolean connectionsReset) implements Fault {
        /** Protocol events that are critical for durability. */
        public enum Trigger {
            WRITES_HARD_STATE,
            WRITES_HARD_STATE_AND_ENTRIES,
            WRITES_ENTRIES,
            TRUNCATES,
            WRITES_CONFIGURATION,
            GRANTS_VOTE,
            ACKNOWLEDGES,
            BECOMES_LEADER,
            COMMITS_AS_LEADER
        }
    }

    /** Crashes all nodes simultaneously. */
    record PowerCut() implements Fault {}

    /** Pauses the process. Its submitted writes still complete. */
    record Pause(Target target) implements Fault {}

    /**
     * @param connectionsReset whether peers see a connection reset, as after a crash, rather than silent message loss
     */
    record Isolate(Target target, boolean connectionsReset) implements Fault {}

    /** @param inbound true to drop messages to the target, false to drop messages from it */
    record OneWay(Target target, boolean inbound) implements Fault {}

    /** @param side bit i selects node i's side of the partition */
    record Split(int side) implements Fault {}

    /** A partition in which only one node reaches both sides. */
    record Bridge(Target bridge, int side) implements Fault {}

    record CutLink(int from, int to, boolean bothWays) implements Fault {}

    record Loss(double probability) implements Fault {}

    record Duplication(double probability) implements Fault {}

    /** Redelivers old messages along with new ones of the same type. */
    record Replay(double probability) implements Fault {}

    record Reordering(long maxDelayUs) implements Fault {}

    record SlowNetwork(Target target, long byUs) implements Fault {}

    record SlowDisk(Target target, long byUs) implements Fault {}

    record DiskStall(Target target) implements Fault {}

    /** Fails the next fsync. The process restarts when the fault ends. */
    record DiskFailure(Target target) implements Fault {}

    /** The disk reports this state but still accepts writes. */
    record DegradedDisk(Target target, DiskState state) implements Fault {}

    /** @param factor ticks take this many times as long */
    record Clock(Target target, double factor) implements Fault {}

    /** Asks the target to step down. */
    record Resign(Target target) implements Fault {}

    /** The target's transport wrongly reports a peer as down. */
    record SpuriousDisconnect(Target target, int peer, boolean refused) implements Fault {}

    /** Wipes the disk, so that the host returns as a new replica. Injected only if Raft must tolerate the loss. */
    record DiskLoss(Target target) implements Fault {}

    /** A series of random membership changes. */
    record Churn() implements Fault {}

    /** Requests a leadership transfer to the target or to any voter. */
    record Transfer(int target, boolean toAnyVoter) implements Fault {}

    /** Delivers a TimeoutNow from the target's leader, as if it had been delayed for a long time. */
    record StaleTimeoutNow(Target target) implements Fault {}

    /** Periodically trims every node's log to about {@code keptEntries} entries. */
    record Retention(int keptEntries, long everyUs) implements Fault {}

    record SlowSegments(Target target, long byUs) implements Fault {}
}
