package dev.balsa.raft.deferral;

/**
 * The limits of {@link DeferredAppends}. All times are fractions of the longest delay.
 *
 * @param maxDelayNanos the longest time for which an append is deferred; positive
 */
public record DeferralLimits(long maxDelayNanos) {
    public static final DeferralLimits DEFAULT = new DeferralLimits(10_000_000);

    /** A larger append is never deferred: its bytes cost more than its frame and its fsync. */
    public static final int MAX_APPEND_BYTES = 8 << 10;

    /** A broker's deferred appends are sent once they are this many. */
    public static final int MAX_BATCH_APPENDS = 256;

    /** A broker's deferred appends are sent once their entries have this size. */
    public static final int MAX_BATCH_BYTES = 128 << 10;

    public DeferralLimits {
        if (maxDelayNanos < 1) {
            throw new IllegalArgumentException("maxDelayNanos must be positive");
        }
    }

    /** The longest time for which an uncommitted entry is deferred. */
    public long maxTimeoutNanos() {
        return maxDelayNanos * 4 / 10;
    }

    long minTimeoutNanos() {
        return maxDelayNanos / 10;
    }

    /** A slower replica would often exceed the longest timeout. */
    long maxLatencyNanos() {
        return maxDelayNanos * 3 / 10;
    }

    /** From this age on, an event loop that runs anyway sends a batch, which saves it a wake-up for the timer. */
    long earlyDelayNanos() {
        return maxDelayNanos * 8 / 10;
    }

    /** Whether a latency is clearly higher than another one, and not just by chance. */
    boolean isSlower(long nanos, long otherNanos) {
        return nanos - otherNanos > otherNanos / 4 + maxDelayNanos / 40;
    }
}
