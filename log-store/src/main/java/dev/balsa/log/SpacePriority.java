package dev.balsa.log;

/** Determines how long a log accepts data entries while its disk fills up. */
public enum SpacePriority {
    /** Stops when the store becomes read-only. */
    NORMAL,
    /** Continues on the reserve, until only the space for a restart and for {@link #ESSENTIAL} logs is left. */
    HIGH,
    /** Continues without any free space, as long as the journal's files have room. For the commands that free space. */
    ESSENTIAL
}
