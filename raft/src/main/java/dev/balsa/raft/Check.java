package dev.balsa.raft;

/**
 * Invariant checks that also run in production, unlike {@code assert}: a replica that continues after a violation can
 * lose committed entries, so it halts. A message names the expected and the actual values, each of which replaces one
 * {@code {}} in it. Messages are built only on failure because the checks run for every entry.
 */
public final class Check {
    private Check() {}

    /** @throws InvariantViolation if the condition does not hold */
    public static void that(boolean condition, String message) {
        if (!condition) {
            throw violation(message);
        }
    }

    /** @throws InvariantViolation if the condition does not hold */
    public static void that(boolean condition, String message, long value) {
        if (!condition) {
            throw violation(message, value);
        }
    }

    /** @throws InvariantViolation if the condition does not hold */
    public static void that(boolean condition, String message, long first, long second) {
        if (!condition) {
            throw violation(message, first, second);
        }
    }

    /** @throws InvariantViolation if the condition does not hold */
    public static void that(boolean condition, String message, long first, long second, long third) {
        if (!condition) {
            throw violation(message, first, second, third);
        }
    }

    /** Returns the exception for a failed check whose values are not all numbers. */
    public static InvariantViolation violation(String message, Object... values) {
        return new InvariantViolation(format(message, values), false);
    }

    /** Returns the exception for a leader whose log contradicts an entry that this replica has committed. */
    public static InvariantViolation divergence(String message, Object... values) {
        return new InvariantViolation(format(message, values), true);
    }

    private static String format(String message, Object... values) {
        StringBuilder text = new StringBuilder(message);
        for (Object value : values) {
            int at = text.indexOf("{}");
            if (at < 0) {
                text.append(", ").append(value);
            } else {
                text.replace(at, at + 2, String.valueOf(value));
            }
        }
        return text.toString();
    }
}
