package dev.balsa.broker.error;

import dev.balsa.common.error.ErrorReason;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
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
 * @param recordErrors the records for which a batch was rejected (KIP-467); not sent to other brokers
 */
public record Failure(
        ErrorReason reason,
        String message,
        boolean definitelyNotWritten,
        @Nullable LeaderAndEpoch leader,
        long retryAfterMs,
        Map<String, String> metadata,
        List<RecordErrors> recordErrors) {
    /** @param indexes positions in the batch; not to be modified */
    public record RecordErrors(String message, BitSet indexes) {}

    public Failure {
        if (definitelyNotWritten && !reason.isDefinite()) {
            throw new IllegalArgumentException(reason + " cannot promise that nothing was written");
        }
        metadata = Collections.unmodifiableMap(new LinkedHashMap<>(metadata));
    }

    public Failure(
            ErrorReason reason,
            String message,
            boolean definitelyNotWritten,
            @Nullable LeaderAndEpoch leader,
            long retryAfterMs,
            Map<String, String> metadata) {
        this(reason, message, definitelyNotWritten, leader, retryAfterMs, metadata, List.of());
    }

    public static Failure of(ErrorReason reason, String message) {
        return new Failure(reason, message, reason.isDefinite(), null, 0, Map.of());
    }

    public Failure withLeader(LeaderAndEpoch address) {
        return new Failure(reason, message, definitelyNotWritten, address, retryAfterMs, metadata, recordErrors);
    }

    public Failure withRetryAfterMs(long delayMs) {
        return new Failure(reason, message, definitelyNotWritten, leader, delayMs, metadata, recordErrors);
    }

    public Failure with(String key, String value) {
        Map<String, String> more = new LinkedHashMap<>(metadata);
        more.put(key, value);
        return new Failure(reason, message, definitelyNotWritten, leader, retryAfterMs, more, recordErrors);
    }

    public Failure withRecordErrors(List<RecordErrors> errors) {
        return new Failure(reason, message, definitelyNotWritten, leader, retryAfterMs, metadata, errors);
    }

    /** Returns a copy without the guarantee that nothing was written, by this attempt or an earlier one. */
    public Failure withOutcomeUnknown() {
        return new Failure(reason, message, false, leader, retryAfterMs, metadata, recordErrors);
    }

    public FailureException toException() {
        return new FailureException(this);
    }
}
