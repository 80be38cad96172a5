package dev.balsa.testkit.verdict;

/**
 * One line of the timeline.
 *
 * @param id increases with time
 * @param atMs since the last reset
 * @param actor a client, {@link #FAULTS} or {@link #PROGRAM}
 */
public record Event(int id, long atMs, Kind kind, String actor, String text) {
    public static final String FAULTS = "faults";
    public static final String PROGRAM = "program";

    public enum Kind {
        FAULT,
        /** The end of a fault. */
        RECOVERY,
        ACKNOWLEDGED,
        /** The client got an error, or no response. */
        FAILED,
        FETCHED,
        COORDINATED,
        /** A start or an exit of the program under test. */
        PROCESS
    }
}
