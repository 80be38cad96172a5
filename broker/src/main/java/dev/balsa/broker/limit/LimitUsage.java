package dev.balsa.broker.limit;

/**
 * How much of a resource one broker uses, in the unit of its limit.
 *
 * @param used may exceed {@code max}, because established clients may go on
 * @param rejections the requests that the limit has rejected since the broker started
 */
public record LimitUsage(Limit limit, long used, long max, long rejections) {
    private static final double WARNING_RATIO = 0.8;

    public enum Level {
        OK,
        WARNING,
        EXHAUSTED
    }

    public Level level() {
        if (limit.effect() == Limit.Effect.BACKPRESSURE || used < WARNING_RATIO * max) {
            return Level.OK;
        }
        return limit.effect() == Limit.Effect.REJECTION && used >= max ? Level.EXHAUSTED : Level.WARNING;
    }

    /** Returns the use of this limit's row in the heap budget instead, if that is nearer to rejecting. */
    public LimitUsage orFuller(HeapAccount row) {
        var shared = new LimitUsage(limit, row.usedBytes(), row.limitBytes(), rejections);
        return (double) shared.used * max > (double) used * shared.max ? shared : this;
    }

    /** Returns the state and the remedy, as a predicate whose subject is the broker. */
    public String describe() {
        String amounts = used + " of " + max + (limit.unit() == Limit.Unit.BYTES ? " bytes" : "");
        String state = level() == Level.EXHAUSTED
                ? "has reached its limit " + limit.id() + " (" + amounts + ") and rejects new use"
                : "uses " + (int) (100.0 * used / Math.max(1, max)) + " % of its limit " + limit.id() + " (" + amounts
                        + ")";
        return state + "; " + limit.remedy();
    }
}
