package dev.balsa.broker.partition.queuestate;

/** The status of an unfinished record. */
public enum RecordStatus {
    AVAILABLE,
    ACQUIRED,
    DELAYED,
    DEAD_LETTERING
}
