package dev.balsa.broker.queue.api;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds batches of copied records for one partition. A record that the partition might reject for its size gets a
 * batch of its own, so that it fails alone.
 */
record RecordBatcher(BatchLimit limit, long timestampMs) {
    private static final int MAX_SHARED_BYTES = 64 << 10;

    /** More than the format adds to a record or a header. */
    static final int FRAMING_BYTES = 32;

    /** Divides the items into those of one batch each, in order. */
    <T> List<List<T>> divide(List<T> items, ToLongFunction<T> maxBytesOf) {
        // The other half leaves room for the batch header, and for a topic's codec that expands the records.
        int maxBytes = Math.min(MAX_SHARED_BYTES, limit.maxBytes() / 2);
        List<List<T>> batches = new ArrayList<>();
        long freeBytes = 0;
        for (T item : items) {
            long sizeBytes = maxBytesOf.applyAsLong(item);
            if (sizeBytes > freeBytes) {
                batches.add(new ArrayList<>());
                freeBytes = maxBytes;
            }
            batches.getLast().add(item);
            freeBytes -= sizeBytes;
        }
        return batches;
    }

    /** An upper bound of the encoded size. */
    static long maxBytes(BatchRecord record) {
        return FRAMING_BYTES + length(record.key()) + length(record.value()) + maxBytes(record.headers());
    }

    static long maxBytes(List<BatchRecord.Header> headers) {
        return headers.stream()
                .mapToLong(header ->
                        FRAMING_BYTES + header.key().getBytes(StandardCharsets.UTF_8).length + length(header.value()))
                .sum();
    }

    private static long length(@Nullable ByteBuffer field) {
        return field == null ? 0 : field.remaining();
    }

    /**
     * Compresses a batch that exceeds the limit, as the record's producer may have done. Too slow for an event loop.
     *
     * @throws FailureException {@code RECORD_TOO_LARGE} if no topic could take the batch
     */
    ByteBuffer encode(List<BatchRecord> records) throws FailureException {
        var builder = new RecordBatchBuilder(0);
        for (BatchRecord record : records) {
            long sizeBytes = builder.sizeBytesWith(timestampMs, record.key(), record.value(), record.headers());
            if (sizeBytes > RecordBatch.MAX_BYTES) {
                throw BatchLimit.HIGHEST.exceededBy(sizeBytes).toException();
            }
            builder.append(timestampMs, record.key(), record.value(), record.headers());
        }
        try {
            return builder.sizeBytes() <= limit.maxBytes()
                    ? builder.build(ProducerStamp.NONE)
                    : builder.build(
                            ProducerStamp.NONE,
                            Compressors.of(CompressionType.ZSTD, CompressionLevels.DEFAULT)
                                    .orElseThrow());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
