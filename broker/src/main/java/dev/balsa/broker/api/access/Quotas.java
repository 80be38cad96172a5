package dev.balsa.broker.api.access;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Meters the record bytes of each principal at the partitions that this broker leads, with a token bucket per
 * direction. Bytes are charged after the fact; the principal's next request then waits until its rate has paid for
 * them. Thread-safe.
 */
public final class Quotas {
    private static final double NANOS_PER_SECOND = 1e9;

    /** An idle principal saves up this much. */
    private static final double BURST_SECONDS = 1;

    /** A wait notices a changed quota or a cancelled request within this time. */
    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int MIN_SWEEP_SIZE = 1_024;

    /** Runs a task after a delay, or never if the broker stops. */
    public interface Timer {
        void schedule(Runnable task, long delayNanos);
    }

    private record Key(String principal, Quota.Direction direction) {}

    /**
     * Totals rather than a balance, so that a waiting request is not delayed by later ones. Guarded by the enclosing
     * instance.
     */
    private final class Bucket {
        private long chargedBytes;
        private double paidBytes = Double.POSITIVE_INFINITY;
        private long refilledNanos = clock.nanos();

        void refill(long rate) {
            long now = clock.nanos();
            paidBytes = Math.min(
                    chargedBytes + rate * BURST_SECONDS, paidBytes + rate * ((now - refilledNanos) / NANOS_PER_SECOND));
            refilledNanos = now;
        }

        long nanosUntilPaid(long bytes, long rate) {
            refill(rate);
            return rate == 0 ? 0 : (long) Math.max(0, Math.ceil((bytes - paidBytes) / rate * NANOS_PER_SECOND));
        }
    }

    private final MetadataSource metadata;
    private final MonotonicClock clock;
    private final Timer timer;
    private final Map<Key, Bucket> buckets = new HashMap<>();
    private int sweepSize = MIN_SWEEP_SIZE;

    public Quotas(MetadataSource metadata, MonotonicClock clock, Timer timer) {
        this.metadata = metadata;
        this.clock = clock;
        this.timer = timer;
    }

    public Meter meter(RequestContext context, Quota.Direction direction) {
        return new Meter(new Key(context.principal().name(), direction), context);
    }

    private long rateOf(Key key) {
        return metadata.image().security().bytesPerSecond(key.principal(), key.direction());
    }

    private Bucket bucketOf(Key key) {
        if (buckets.size() >= sweepSize) {
            buckets.entrySet()
                    .removeIf(entry ->
                            entry.getValue().nanosUntilPaid(entry.getValue().chargedBytes, rateOf(entry.getKey()))
                                    == 0);
            sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * buckets.size());
        }
        return buckets.computeIfAbsent(key, _ -> new Bucket());
    }

    /** One request's view of its principal's bucket. It takes no lock while the principal has no quota. */
    public final class Meter {
        private final Key key;
        private final RequestContext context;

        private Meter(Key key, RequestContext context) {
            this.key = key;
            this.context = context;
        }

        /** Limits the size of a response to one second's worth, which keeps the pauses short. */
        public int limit(int maxBytes) {
            long rate = rateOf(key);
            return rate == 0 ? maxBytes : (int) Math.min(maxBytes, rate);
        }

        public void charge(long bytes) {
            long rate = rateOf(key);
            if (rate > 0) {
                synchronized (Quotas.this) {
                    Bucket bucket = bucketOf(key);
                    bucket.refill(rate);
                    bucket.chargedBytes += bytes;
                }
            }
        }

        /** The time until all bytes charged so far are paid for; 0 while the principal is within its quota. */
        public long delayNanos() {
            long rate = rateOf(key);
            if (rate == 0) {
                return 0;
            }
            synchronized (Quotas.this) {
                Bucket bucket = bucketOf(key);
                return bucket.nanosUntilPaid(bucket.chargedBytes, rate);
            }
        }

        /**
         * Completes with true once the bytes charged so far are paid for, and with false after the timeout or a
         * cancellation. The future is already complete if the principal is within its quota.
         */
        public CompletableFuture<Boolean> awaitPaid(long timeoutNanos) {
            if (rateOf(key) == 0) {
                return CompletableFuture.completedFuture(true);
            }
            Bucket bucket;
            long bytes;
            synchronized (Quotas.this) {
                bucket = bucketOf(key);
                bytes = bucket.chargedBytes;
            }
            CompletableFuture<Boolean> paid = new CompletableFuture<>();
            poll(bucket, bytes, clock.nanos(), timeoutNanos, paid);
            return paid;
        }

        private void poll(
                Bucket bucket, long bytes, long startNanos, long timeoutNanos, CompletableFuture<Boolean> paid) {
            long delayNanos;
            synchronized (Quotas.this) {
                delayNanos = bucket.nanosUntilPaid(bytes, rateOf(key));
            }
            long leftNanos = timeoutNanos - (clock.nanos() - startNanos);
            if (delayNanos == 0 || leftNanos <= 0 || context.isCancelled()) {
                paid.complete(delayNanos == 0);
            } else {
                timer.schedule(
                        () -> poll(bucket, bytes, startNanos, timeoutNanos, paid),
                        Math.min(Math.min(delayNanos, leftNanos), MAX_STEP_NANOS));
            }
        }
    }
}
