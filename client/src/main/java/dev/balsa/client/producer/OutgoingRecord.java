package dev.balsa.client.producer;

import dev.balsa.client.Header;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized record that has not been appended yet. It owns its arrays.
 *
 * @param timestampMs epoch milliseconds
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record OutgoingRecord(
        long timestampMs,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers,
        @Nullable Callback callback) {
    /** Returns an upper bound on the record's encoded size. */
    long reservedBytes() {
        long total = ProducerBatch.RECORD_OVERHEAD_BYTES;
        total += key == null ? 0 : key.length;
        total += value == null ? 0 : value.length;
        for (Header header : headers) {
            byte[] headerValue = header.value();
            // Two lengths of at most five bytes.
            total += 10L + header.key().getBytes(StandardCharsets.UTF_8).length;
            total += headerValue == null ? 0 : headerValue.length;
        }
        return total;
    }
}
