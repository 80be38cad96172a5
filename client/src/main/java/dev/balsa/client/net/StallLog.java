package dev.balsa.client.net;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Warns when partitions, a group or a queue have had no successful response for 30 s. One line per 30 s stands for all
 * subjects. Thread-safe.
 */
public final class StallLog {
    private static final long INTERVAL_MS = 30_000;
    /** A subject without a report for this long has no work any more. */
    private static final long EXPIRY_MS = 2 * INTERVAL_MS;

    private final Logger log;
    private final Map<Object, Stall> stalls = new ConcurrentHashMap<>();
    private long warnAtMs = Long.MIN_VALUE;
    private long expireAtMs = Long.MIN_VALUE;

    private static final class Stall {
        private final long sinceMs;
        private long reportedAtMs;
        private String error = "no response";
        private volatile boolean logged;

        Stall(long sinceMs) {
            this.sinceMs = sinceMs;
        }
    }

    public StallLog(Logger log) {
        this.log = log;
    }

    /**
     * Reports a failed attempt or a continuing wait.
     *
     * @param endpoint null if no leader is known
     * @param failure null if there is no new error
     */
    public synchronized void onStalled(
            Object subject, @Nullable String endpoint, @Nullable BrokerFailure failure, long nowMs) {
        if (nowMs >= expireAtMs) {
            expireAtMs = nowMs + 1_000;
            stalls.values().removeIf(old -> nowMs - old.reportedAtMs > EXPIRY_MS);
        }
        Stall stall = stalls.computeIfAbsent(subject, key -> new Stall(nowMs));
        stall.reportedAtMs = nowMs;
        if (failure != null) {
            stall.error = failure.reasonName() + ", " + failure.message();
        } else if (endpoint == null) {
            stall.error = "no leader is known";
        }
        if (nowMs - stall.sinceMs >= INTERVAL_MS && nowMs >= warnAtMs) {
            warnAtMs = nowMs + INTERVAL_MS;
            stall.logged = true;
            log.warn(
                    "No progress on {} for {} s; broker {}, last error: {}",
                    stalls.size() > 1 ? subject + " and " + (stalls.size() - 1) + " more" : subject,
                    (nowMs - stall.sinceMs) / 1_000,
                    endpoint == null ? "unknown" : endpoint,
                    stall.error);
        }
    }

    /** Returns a live view of the subjects without progress. */
    public Set<Object> subjects() {
        return Collections.unmodifiableSet(stalls.keySet());
    }

    public void onProgress(Object subject, long nowMs) {
        Stall stall = stalls.isEmpty() ? null : stalls.remove(subject);
        if (stall != null && stall.logged) {
            log.info("Progress on {} resumed after {} s", subject, (nowMs - stall.sinceMs) / 1_000);
        }
    }
}
