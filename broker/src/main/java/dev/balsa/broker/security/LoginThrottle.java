package dev.balsa.broker.security;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits failures per host and subject, such as a user, and more loosely per host. The limit of a host applies only to
 * the subjects that have recently failed there, and no subject is ever limited on all hosts. Otherwise any client could
 * lock out another. Thread-safe.
 */
final class LoginThrottle {
    /** Allows {@code burst} failures at once, and then one per interval. */
    private record Rate(int burst, long intervalNanos) {
        long waitNanos(long debtNanos) {
            return Math.max(0, debtNanos - (burst - 1) * intervalNanos);
        }

        long plusFailure(long debtNanos) {
            return Math.min(Math.max(0, debtNanos) + intervalNanos, burst * intervalNanos);
        }
    }

    private record Key(String host, Object subject) {}

    private static final Rate PER_SUBJECT = new Rate(10, TimeUnit.SECONDS.toNanos(1));
    private static final Rate PER_HOST = new Rate(100, TimeUnit.MILLISECONDS.toNanos(100));
    private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier nanos;
    /** Both map to the time at which all failures are forgiven. */
    private final LruMap<Key, Long> subjects;

    private final LruMap<String, Long> hosts;

    private final LruMap<String, Long> limitingHosts;

    LoginThrottle(LongSupplier nanos, int maxKeys) {
        this(nanos, maxKeys, null);
    }

    /** @param model if not null, the subjects of this throttle are limited by the failures of their host in that one */
    LoginThrottle(LongSupplier nanos, int maxKeys, @Nullable LoginThrottle model) {
        this.nanos = nanos;
        subjects = new LruMap<>(maxKeys);
        hosts = new LruMap<>(maxKeys);
        limitingHosts = model == null ? hosts : model.hosts;
    }

    /**
     * Call before checking credentials, so that a throttled client learns nothing about them.
     *
     * @throws FailureException {@code TOO_MANY_FAILED_LOGINS}
     */
    void check(String host, Object subject) throws FailureException {
        long waitNanos = waitNanos(host, subject);
        if (waitNanos > 0) {
            throw Failure.of(
                            ErrorReason.TOO_MANY_FAILED_LOGINS,
                            "too many logins from " + host + " have failed; correct the credentials and wait a second")
                    .withRetryAfterMs(TimeUnit.NANOSECONDS.toMillis(waitNanos) + 1)
                    .toException();
        }
    }

    boolean allows(String host, Object subject) {
        return waitNanos(host, subject) == 0;
    }

    /** Whether the host is within its limit for all subjects together. */
    boolean allows(String host) {
        return PER_HOST.waitNanos(debtNanos(hosts, host)) == 0;
    }

    synchronized void recordFailure(String host, Object subject) {
        var key = new Key(host, subject);
        subjects.put(key, nanos.getAsLong() + PER_SUBJECT.plusFailure(debtNanos(subjects, key)));
        hosts.put(host, nanos.getAsLong() + PER_HOST.plusFailure(debtNanos(hosts, host)));
    }

    private long waitNanos(String host, Object subject) {
        long debtNanos = debtNanos(subjects, new Key(host, subject));
        return debtNanos <= -RECENT_NANOS
                ? 0
                : Math.max(PER_SUBJECT.waitNanos(debtNanos), PER_HOST.waitNanos(debtNanos(limitingHosts, host)));
    }

    /** Negative once all failures are forgiven. */
    private <K> long debtNanos(LruMap<K, Long> forgivenAtNanos, K key) {
        Long forgivenAt = forgivenAtNanos.get(key);
        return forgivenAt == null ? -RECENT_NANOS : forgivenAt - nanos.getAsLong();
    }
}
