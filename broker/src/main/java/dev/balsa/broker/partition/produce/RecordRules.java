package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies a topic's rules to the records of one batch, and collects all that violate one. Not thread-safe. */
final class RecordRules {
    private enum Violation {
        NO_KEY(
                ErrorReason.INVALID_RECORD,
                "has no key, which a compacted topic requires; give every record a key or set cleanup.policy=delete"),
        HEADERS(ErrorReason.INVALID_RECORD, "has too many headers; send at most " + BatchValidator.MAX_HEADERS),
        TOO_LARGE(
                ErrorReason.INVALID_RECORD,
                "is too large once decompressed; send smaller records, or raise the topic option max.decompressed.message.bytes"),
        TOO_OLD(
                ErrorReason.INVALID_TIMESTAMP,
                "has a timestamp too far behind the broker's clock; send milliseconds since 1970, check both clocks, or raise the topic option message.timestamp.before.max.ms"),
        TOO_NEW(
                ErrorReason.INVALID_TIMESTAMP,
                "has a timestamp too far ahead of the broker's clock; send milliseconds since 1970, check both clocks, or raise the topic option message.timestamp.after.max.ms");

        private final ErrorReason reason;
        private final String text;

        Violation(ErrorReason reason, String text) {
            this.reason = reason;
            this.text = text;
        }
    }

    private final ProducePolicy policy;
    private final boolean isCompressed;
    private final long nowMs;
    private final Map<Violation, BitSet> violations = new EnumMap<>(Violation.class);
    private @Nullable Failure failure;

    RecordRules(ProducePolicy policy, boolean isCompressed, long nowMs) {
        this.isCompressed = isCompressed;
        this.policy = policy;
        this.nowMs = Math.max(0, nowMs);
    }

    /** Checks the record that the reader has just passed. */
    void check(int index, RecordReader reader, long timestampMs) {
        Violation violation = violation(reader, timestampMs);
        if (violation == null) {
            return;
        }
        violations.computeIfAbsent(violation, _ -> new BitSet()).set(index);
        // As in Kafka, an invalid timestamp decides the error of the batch.
        boolean isTimestamp = violation.reason == ErrorReason.INVALID_TIMESTAMP;
        if (failure == null || (isTimestamp && failure.reason() != violation.reason)) {
            String times = isTimestamp ? " (timestamp " + timestampMs + ", received at " + nowMs + ")" : "";
            failure = Failure.of(
                            violation.reason,
                            "nothing was written, because record " + index + " of the batch" + times + " "
                                    + violation.text)
                    .with("record_index", Integer.toString(index));
        }
    }

    private @Nullable Violation violation(RecordReader reader, long timestampMs) {
        if (isCompressed && reader.lastSizeBytes() > policy.maxDecompressedBytes()) {
            return Violation.TOO_LARGE;
        }
        if (policy.cleanup().compacts() && !reader.lastHasKey() && !policy.isMirrored()) {
            return Violation.NO_KEY;
        }
        if (reader.lastHeaderCount() > BatchValidator.MAX_HEADERS) {
            return Violation.HEADERS;
        }
        if (policy.isMirrored()
                || policy.timestampType() != TimestampType.CREATE_TIME
                || timestampMs == RecordBatch.NO_TIMESTAMP) {
            return null;
        }
        if (timestampMs > nowMs) {
            return timestampMs - nowMs > policy.maxTimestampAheadMs() ? Violation.TOO_NEW : null;
        }
        return timestampMs < nowMs - policy.maxTimestampBehindMs() ? Violation.TOO_OLD : null;
    }

    void requireNoViolation() throws FailureException {
        if (failure != null) {
            throw failure.withRecordErrors(violations.entrySet().stream()
                            .map(each -> new Failure.RecordErrors("the record " + each.getKey().text, each.getValue()))
                            .toList())
                    .toException();
        }
    }
}
