package dev.balsa.simulation.fault;

/** Kinds of faults a seed switches on or off. */
public enum FaultKind {
    CRASH,
    TRIGGERED_CRASH,
    POWER_CUT,
    PAUSE,
    ISOLATE,
    ONE_WAY,
    SPLIT,
    BRIDGE,
    CUT_LINK,
    LOSS,
    DUPLICATION,
    REPLAY,
    REORDERING,
    SLOW_NETWORK,
    SLOW_DISK,
    DISK_STALL,
    DISK_FAILURE,
    DEGRADED_DISK,
    CLOCK,
    RESIGN,
    SPURIOUS_DISCONNECT,
    SLOW_SEGMENTS,
    DISK_LOSS,
    CHURN,
    TRANSFER,
    STALE_TIMEOUT_NOW,
    RETENTION
}
