package dev.balsa.broker.replication.time;

/**
 * One reading of a {@link ClusterClock}, in milliseconds since the Unix epoch. The values differ only while the time is
 * in doubt. Data is then stamped with the latest plausible time and expires by the earliest, so it is kept too long
 * rather than deleted early.
 *
 * @param estimateMs the most likely time, for timestamps that clients see
 * @param stampMs the latest plausible time, from which the age of new data counts
 * @param reachedMs the earliest plausible time
 * @param steadySinceMs {@code stampMs} has followed the majority without a jump since it had this value
 */
public record ClusterTime(long estimateMs, long stampMs, long reachedMs, long steadySinceMs) {
    /** A stored time that is further ahead of the present than this came from a wrong clock. */
    public static final long MAX_AHEAD_MS = 60_000;

    /** Returns a time that is not in doubt. */
    public static ClusterTime of(long timeMs) {
        return new ClusterTime(timeMs, timeMs, timeMs, timeMs);
    }

    /**
     * Returns the time of the next entry of a log. It precedes the previous entry's only if that came from a wrong
     * clock.
     */
    public static long next(long previousMs, long nowMs) {
        return previousMs - nowMs > MAX_AHEAD_MS ? nowMs : Math.max(previousMs, nowMs);
    }

    /**
     * Returns the time by which data expires: whatever was stamped {@code ageMs} or more before the result has that
     * age. A short age can be measured even in doubt, once it has passed without a jump.
     */
    public long expiryMs(long ageMs) {
        return stampMs - steadySinceMs >= ageMs ? stampMs : reachedMs;
    }

    /** Returns the latest stored time that a correct clock can have produced. */
    public long plausibleUntilMs() {
        return stampMs + MAX_AHEAD_MS;
    }
}
