package dev.balsa.raft;

/**
 * Invariant checks that also run in production, unlike {@code assert}: a replica that continues after a violation can
 * lose committed entries, so it halts. Messages are built only on failure because the checks run for every entry.
 */
public final class Check {
    private Check() {}

    /** @throws InvariantViolation if the condition does not hold */
    public static void that(boolean condition, String message) {
        if (!condition) {
            throw new InvariantViolation(message);
        }
    }

    /** @throws InvariantViolation if the condition does not hold; the value is appended to the message */
    public static void that(boolean condition, String message, long value) {
        if (!condition) {
            throw new InvariantViolation(message + ": " + value);
        }
    }

    /** @throws InvariantViolation if the condition does not hold; the values are appended to the message */
    public static void that(boolean condition, String message, long first, long second) {
        if (!condition) {
            throw new InvariantViolation(message + ": " + first + ", " + second);
        }
    }
}
