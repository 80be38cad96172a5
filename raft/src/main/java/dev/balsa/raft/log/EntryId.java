package dev.balsa.raft.log;

/**
 * An entry's index and term. Two logs that contain the same id are identical up to it (Log Matching). {@code (0, 0)}
 * precedes the first entry.
 */
public record EntryId(long index, int term) {
    public static final EntryId ZERO = new EntryId(0, 0);

    /**
     * In a list of the first entries of terms, starts a range of corrupt entries whose terms are unknown. The range
     * ends before the next element. No entry has this term.
     */
    public static final int UNKNOWN_TERM = 0;

    @Override
    public String toString() {
        return index + "@" + term;
    }
}
