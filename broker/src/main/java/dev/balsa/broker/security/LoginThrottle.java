package dev.balsa.broker.security;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits failed logins per host and user, and more loosely per host. A user is never locked out on all hosts, since
 * that would let any client deny service to it. Thread-safe.
 */
public final class LoginThrottle {
    /** Allows {@code burst} failures at once, and then one per interval. */
    private record Limit(int burst, long intervalNanos) {}

    /** @param user null for the limit of the whole host */
    private record Key(String host, @Nullable String user) {
        Limit limit() {
            return user == null ? PER_HOST : PER_USER;
        }
    }

    private static final Limit PER_USER = new Limit(10, TimeUnit.SECONDS.toNanos(1));
    private static final Limit PER_HOST = new Limit(100, TimeUnit.MILLISECONDS.toNanos(100));
    private static final int MAX_KEYS = 10_000;

    private final LongSupplier nanos;
    /** The time at which all failures of a key are forgiven, least recently failed first. */
    private final SequencedMap<Key, Long> forgivenAtNanos = new LinkedHashMap<>();

    LoginThrottle(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /**
     * Call before checking credentials, so that a throttled client learns nothing about them.
     *
     * @throws FailureException {@code TOO_MANY_FAILED_LOGINS}
     */
    public synchronized void check(String host, String user) throws FailureException {
        long waitNanos = Math.max(waitNanos(new Key(host, null)), waitNanos(new Key(host, Printable.of(user))));
        if (waitNanos > 0) {
            throw Failure.of(
                            ErrorReason.TOO_MANY_FAILED_LOGINS,
                            "too many logins from " + host + " have failed; correct the credentials and wait a second")
                    .withRetryAfterMs(TimeUnit.NANOSECONDS.toMillis(waitNanos) + 1)
                    .toException();
        }
    }

    public synchronized void recordFailure(String host, String user) {
        record(new Key(host, null));
        record(new Key(host, Printable.of(user)));
    }

    private long waitNanos(Key key) {
        return debtNanos(key) - (key.limit().burst() - 1) * key.limit().intervalNanos();
    }

    private long debtNanos(Key key) {
        Long forgivenAt = forgivenAtNanos.get(key);
        return forgivenAt == null ? 0 : Math.max(0, forgivenAt - nanos.getAsLong());
    }

    private void record(Key key) {
        forgivenAtNanos.putLast(
                key, nanos.getAsLong() + debtNanos(key) + key.limit().intervalNanos());
        if (forgivenAtNanos.size() > MAX_KEYS) {
            forgivenAtNanos.pollFirstEntry();
        }
    }
}
