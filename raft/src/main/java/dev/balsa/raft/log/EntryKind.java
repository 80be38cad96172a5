package dev.balsa.raft.log;

/**
 * The type of a log entry. Only {@link #DATA} entries hold records and consume offsets. The codes are part of the disk
 * and wire formats.
 */
public enum EntryKind {
    DATA(1),
    NOOP(2),
    CONFIGURATION(3),
    ROLL(4),
    LOG_START(5),
    MARKER(6),
    COMPACT(7),
    TIERED(8),
    SHARE(9);

    private final int code;

    EntryKind(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    /** Whether clients can cause any number of these entries, so that they must not use the reserves for the others. */
    public boolean isClientLoad() {
        return this == DATA || this == SHARE;
    }

    /** @throws IllegalArgumentException if no kind has this code */
    public static EntryKind ofCode(int code) {
        return switch (code) {
            case 1 -> DATA;
            case 2 -> NOOP;
            case 3 -> CONFIGURATION;
            case 4 -> ROLL;
            case 5 -> LOG_START;
            case 6 -> MARKER;
            case 7 -> COMPACT;
            case 8 -> TIERED;
            case 9 -> SHARE;
            default -> throw new IllegalArgumentException("unknown entry kind " + code);
        };
    }
}
