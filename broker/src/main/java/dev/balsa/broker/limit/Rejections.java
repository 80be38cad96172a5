package dev.balsa.broker.limit;

import dev.balsa.broker.error.Failure;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts the requests that limits have rejected. Thread-safe. */
public final class Rejections {
    private final AtomicLongArray counts = new AtomicLongArray(Limit.values().length);
    private final AtomicLongArray evictions = new AtomicLongArray(Limit.values().length);

    /** Counts the failure if it comes from {@link Limit#failure}, and returns it. */
    public Failure count(Failure failure) {
        String id = failure.metadata().get(Limit.METADATA_KEY);
        if (id != null) {
            Limit.of(id).ifPresent(this::count);
        }
        return failure;
    }

    @SuppressWarnings("EnumOrdinal") // The array never leaves this object.
    public void count(Limit limit) {
        counts.incrementAndGet(limit.ordinal());
    }

    /** Counts a call or a connection that was closed to make room for another. */
    @SuppressWarnings("EnumOrdinal")
    public void countEviction(Limit limit) {
        evictions.incrementAndGet(limit.ordinal());
    }

    @SuppressWarnings("EnumOrdinal")
    public LimitUsage usage(Limit limit, long used, long max) {
        return new LimitUsage(
                limit, used, max, counts.get(limit.ordinal()), evictions.get(limit.ordinal()), Holding.NONE);
    }
}
