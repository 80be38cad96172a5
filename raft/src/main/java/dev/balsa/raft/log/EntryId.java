package dev.balsa.raft.log;

/**
 * An entry's index and term. Two logs that contain the same id are identical up to it (Log Matching). {@code (0, 0)}
 * precedes the first entry.
 */
public record EntryId(long index, int term) {
    public static final EntryId ZERO = new EntryId(0, 0);

    @Override
    public String toString() {
        return index + "@" + term;
    }
}
