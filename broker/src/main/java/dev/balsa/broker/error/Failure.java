package dev.balsa.broker.error;

import dev.balsa.common.error.ErrorReason;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The error of a request or of one of its parts.
 *
 * @param message the cause and a remedy; shown to users, so untrusted text must be escaped
 * @param definitelyNotWritten true only if this attempt will never take effect; implies nothing about earlier attempts
 *     with the same batch
 * @param leader a redirect hint, or null
 * @param retryAfterMs the suggested backoff, or 0
 * @param metadata machine-readable details, such as the valid offset range
 */
public record Failure(
        ErrorReason reason,
        String message,
        boolean definitelyNotWritten,
        @Nullable LeaderAddress leader,
        long retryAfterMs,
        Map<String, String> metadata) {
    public Failure {
        if (definitelyNotWritten && !reason.isDefinite()) {
            throw new IllegalArgumentException(reason + " cannot promise that nothing was written");
        }
        metadata = Collections.unmodifiableMap(new LinkedHashMap<>(metadata));
    }

    public static Failure of(ErrorReason reason, String message) {
        return new Failure(reason, message, reason.isDefinite(), null, 0, Map.of());
    }

    public Failure withLeader(LeaderAddress address) {
        return new Failure(reason, message, definitelyNotWritten, address, retryAfterMs, metadata);
    }

    public Failure withRetryAfterMs(long delayMs) {
        return new Failure(reason, message, definitelyNotWritten, leader, delayMs, metadata);
    }

    public Failure with(String key, String value) {
        Map<String, String> more = new LinkedHashMap<>(metadata);
        more.put(key, value);
        return new Failure(reason, message, definitelyNotWritten, leader, retryAfterMs, more);
    }

    /** Returns a copy without the guarantee that nothing was written, by this attempt or an earlier one. */
    public Failure withOutcomeUnknown() {
        return new Failure(reason, message, false, leader, retryAfterMs, metadata);
    }

    public FailureException toException() {
        return new FailureException(this);
    }
}
