package dev.balsa.broker.queue.state;

/** The status of an unfinished record. */
public enum RecordStatus {
    AVAILABLE,
    ACQUIRED,
    DELAYED,
    DEAD_LETTERING
}
