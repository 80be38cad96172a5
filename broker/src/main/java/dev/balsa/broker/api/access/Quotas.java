package dev.balsa.broker.api.access;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Meters the record bytes of clients at the partitions that this broker leads. As in Kafka, the clients that agree in
 * the parts of their quota's entity share a token bucket per direction. Bytes are charged after the fact; the next
 * request then waits until the rate has paid for them. Thread-safe.
 */
public final class Quotas {
    private static final double NANOS_PER_SECOND = 1e9;

    /** An idle principal saves up this much. */
    private static final double BURST_SECONDS = 1;

    /** A wait notices a changed quota or a cancelled request within this time. */
    private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int MIN_SWEEP_SIZE = 1_024;
    /** Clients choose their ids freely. Beyond this many buckets, further ids under one quota and user share one. */
    static final int MAX_BUCKETS = 8_192;
    /** Only this much of a client id counts, which is more than a quota can name. */
    public static final int MAX_CLIENT_ID_CHARS = 256;

    private static final long SWEEP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Runs a task after a delay, or never if the broker stops. */
    public interface Timer {
        void schedule(Runnable task, long delayNanos);
    }

    /** The user and the client id are empty unless the entity has that part. */
    private record Key(QuotaEntity entity, Quota.Direction direction, String user, String clientId) {}

    private record Rate(Key key, long bytesPerSecond) {}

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

        /** Forgetting a bucket before it has saved up its burst would grant its clients another. */
        boolean isAsNew(long rate) {
            refill(rate);
            return rate == 0 || paidBytes >= chargedBytes + rate * BURST_SECONDS;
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
    private long sweptNanos;

    public Quotas(MetadataSource metadata, MonotonicClock clock, Timer timer) {
        this.metadata = metadata;
        this.clock = clock;
        this.timer = timer;
        this.sweptNanos = clock.nanos();
    }

    public Meter meter(RequestContext context, Quota.Direction direction) {
        return new Meter(context, direction);
    }

    private long rateOf(Key key) {
        Quota quota = metadata.image().security().quota(key.entity());
        return quota == null ? 0 : quota.bytesPerSecond(key.direction());
    }

    private Bucket bucketOf(Key key) {
        if (buckets.size() >= MIN_SWEEP_SIZE && clock.nanos() - sweptNanos >= SWEEP_INTERVAL_NANOS) {
            buckets.entrySet().removeIf(entry -> entry.getValue().isAsNew(rateOf(entry.getKey())));
            sweptNanos = clock.nanos();
        }
        boolean hasRoom = buckets.size() < MAX_BUCKETS || buckets.containsKey(key);
        return buckets.computeIfAbsent(
                hasRoom ? key : new Key(key.entity(), key.direction(), key.user(), ""), _ -> new Bucket());
    }

    /** One request's view of its client's bucket. It takes no lock while the client has no quota. */
    public final class Meter {
        private final RequestContext context;
        private final String user;
        private final Quota.Direction direction;

        private Meter(RequestContext context, Quota.Direction direction) {
            this.context = context;
            this.user = context.principal().userName();
            this.direction = direction;
        }

        private @Nullable Rate rate() {
            String fullId = context.clientId();
            String clientId = fullId.substring(0, Math.min(fullId.length(), MAX_CLIENT_ID_CHARS));
            Quota quota = metadata.image().security().applicableQuota(user, clientId, direction);
            if (quota == null) {
                return null;
            }
            QuotaEntity entity = quota.entity();
            return new Rate(
                    new Key(
                            entity,
                            direction,
                            entity.user() == null ? "" : user,
                            entity.clientId() == null ? "" : clientId),
                    quota.bytesPerSecond(direction));
        }

        /** Limits the size of a response to one second's worth, which keeps the pauses short. */
        public int limit(int maxBytes) {
            Rate rate = rate();
            return rate == null ? maxBytes : (int) Math.min(maxBytes, rate.bytesPerSecond());
        }

        public void charge(long bytes) {
            Rate rate = rate();
            if (rate != null) {
                synchronized (Quotas.this) {
                    Bucket bucket = bucketOf(rate.key());
                    bucket.refill(rate.bytesPerSecond());
                    bucket.chargedBytes += bytes;
                }
            }
        }

        /** The time until all bytes charged so far are paid for; 0 while the principal is within its quota. */
        public long delayNanos() {
            Rate rate = rate();
            if (rate == null) {
                return 0;
            }
            synchronized (Quotas.this) {
                Bucket bucket = bucketOf(rate.key());
                return bucket.nanosUntilPaid(bucket.chargedBytes, rate.bytesPerSecond());
            }
        }

        /**
         * Completes with true once the bytes charged so far are paid for, and with false after the timeout or a
         * cancellation. The future is already complete if the principal is within its quota.
         */
        public CompletableFuture<Boolean> awaitPaid(long timeoutNanos) {
            Rate rate = rate();
            if (rate == null) {
                return CompletableFuture.completedFuture(true);
            }
            Bucket bucket;
            long bytes;
            synchronized (Quotas.this) {
                bucket = bucketOf(rate.key());
                bytes = bucket.chargedBytes;
            }
            CompletableFuture<Boolean> paid = new CompletableFuture<>();
            poll(rate.key(), bucket, bytes, clock.nanos(), timeoutNanos, paid);
            return paid;
        }

        private void poll(
                Key key,
                Bucket bucket,
                long bytes,
                long startNanos,
                long timeoutNanos,
                CompletableFuture<Boolean> paid) {
            Rate rate = rate();
            long delayNanos;
            synchronized (Quotas.this) {
                // The wait ends if another quota applies by now.
                delayNanos = rate != null && rate.key().entity().equals(key.entity())
                        ? bucket.nanosUntilPaid(bytes, rate.bytesPerSecond())
                        : 0;
            }
            long leftNanos = timeoutNanos - (clock.nanos() - startNanos);
            if (delayNanos == 0 || leftNanos <= 0 || context.isCancelled()) {
                paid.complete(delayNanos == 0);
            } else {
                timer.schedule(
                        () -> poll(key, bucket, bytes, startNanos, timeoutNanos, paid),
                        Math.min(Math.min(delayNanos, leftNanos), MAX_STEP_NANOS));
            }
        }
    }
}
