package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;

/**
 * Limits the record bytes per second that a principal exchanges with each broker. A rate of 0 is unset.
 *
 * @param principal {@code User:NAME}, or {@link Principal#WILDCARD} for the rates of each principal that has none of
 *     its own
 */
public record Quota(String principal, long produceBytesPerSecond, long fetchBytesPerSecond) implements SecurityEntry {
    public static final long MIN_BYTES_PER_SECOND = 1 << 10;
    public static final long MAX_BYTES_PER_SECOND = 1L << 40;
    static final String KEY_PREFIX = "quota/";

    /** Selects one of the rates. */
    public enum Direction {
        PRODUCE,
        FETCH
    }

    @Override
    public String key() {
        return KEY_PREFIX + principal;
    }

    public long bytesPerSecond(Direction direction) {
        return direction == Direction.PRODUCE ? produceBytesPerSecond : fetchBytesPerSecond;
    }

    /** @throws FailureException {@code INVALID_REQUEST} */
    public void validate() throws FailureException {
        Names.checkPrincipal(principal);
        for (Direction direction : Direction.values()) {
            long rate = bytesPerSecond(direction);
            if (rate != 0 && (rate < MIN_BYTES_PER_SECOND || rate > MAX_BYTES_PER_SECOND)) {
                throw Names.invalid("a quota must be " + MIN_BYTES_PER_SECOND + " to " + MAX_BYTES_PER_SECOND
                        + " bytes per second, or 0 to remove it, not " + rate);
            }
        }
    }
}
