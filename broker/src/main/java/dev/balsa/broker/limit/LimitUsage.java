package dev.balsa.broker.limit;

/**
 * How much of a resource one broker uses, in the unit of its limit.
 *
 * @param used may exceed {@code max}, because established clients may go on
 * @param rejections the requests that the limit has rejected since the broker started
 * @param evictions the calls and connections that were closed for other holders since the broker started
 */
public record LimitUsage(Limit limit, long used, long max, long rejections, long evictions, Holding largest) {
    private static final double WARNING_RATIO = 0.8;

    public enum Level {
        OK,
        WARNING,
        EXHAUSTED
    }

    /** For a resource without holders. */
    public LimitUsage(Limit limit, long used, long max, long rejections) {
        this(limit, used, max, rejections, /* evictions= */ 0, Holding.NONE);
    }

    public LimitUsage heldBy(Holding holding) {
        return new LimitUsage(limit, used, max, rejections, evictions, holding);
    }

    public LimitUsage plusRejections(long more) {
        return new LimitUsage(limit, used, max, rejections + more, evictions, largest);
    }

    public Level level() {
        if (limit.effect() == Limit.Effect.BACKPRESSURE) {
            return Level.OK;
        }
        if (limit.effect() == Limit.Effect.THROTTLING || used < WARNING_RATIO * max) {
            return largest.isNearShare() ? Level.WARNING : Level.OK;
        }
        return limit.effect() == Limit.Effect.REJECTION && used >= max ? Level.EXHAUSTED : Level.WARNING;
    }

    /** Returns the use of this limit's row in the heap budget instead, if that is nearer to rejecting. */
    public LimitUsage orFuller(HeapAccount row) {
        var shared = new LimitUsage(limit, row.usedBytes(), row.limitBytes(), rejections, evictions, largest);
        return (double) shared.used * max > (double) used * shared.max ? shared : this;
    }

    /** Returns the state and the remedy, as a predicate whose subject is the broker. */
    public String describe() {
        String amounts = used + " of " + max + (limit.unit() == Limit.Unit.BYTES ? " bytes" : "");
        String state = level() == Level.EXHAUSTED
                ? "has reached its limit " + limit.id() + " (" + amounts + ") and rejects new use"
                : "uses " + (int) (100.0 * used / Math.max(1, max)) + " % of its limit " + limit.id() + " (" + amounts
                        + ")";
        String holding = largest.holder().isEmpty()
                ? ""
                : "; " + largest.holder() + " holds " + largest.used()
                        + (largest.isNearShare() ? ", which is all or most of its fair share" : "");
        return state + holding + "; " + limit.remedy();
    }
}
