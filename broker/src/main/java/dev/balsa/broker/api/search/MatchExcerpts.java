package dev.balsa.broker.api.search;

import com.google.protobuf.ByteString;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.SearchMatch;
import dev.balsa.proto.v1.TimestampType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Copies the beginning of matching records, so that the size of a response depends only on their number. */
final class MatchExcerpts {
    /** Bounds the serialized size of a match. */
    static final int MAX_BYTES = 2 << 10;

    private static final int MAX_VALUE_BYTES = 1_024;
    private static final int MAX_KEY_BYTES = 256;
    private static final int MAX_HEADER_BYTES = 512;
    private static final int HEADER_OVERHEAD_BYTES = 16;

    private MatchExcerpts() {}

    static SearchMatch of(int partition, BatchRecord record, RecordBatch batch) {
        Record.Builder excerpt = Record.newBuilder()
                .setOffset(record.offset())
                .setTimestampMs(record.timestampMs())
                .setHasKey(record.key() != null)
                .setKey(prefix(record.key(), MAX_KEY_BYTES))
                .setNullValue(record.value() == null)
                .setValue(prefix(record.value(), MAX_VALUE_BYTES));
        if (batch.hasLogAppendTime()) {
            excerpt.setTimestampType(TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME);
        }
        int headerBytes = 0;
        for (BatchRecord.Header header : record.headers()) {
            headerBytes +=
                    HEADER_OVERHEAD_BYTES + header.key().getBytes(StandardCharsets.UTF_8).length + size(header.value());
            if (headerBytes > MAX_HEADER_BYTES) {
                break;
            }
            excerpt.addHeaders(RecordHeader.newBuilder()
                    .setKey(header.key())
                    .setNullValue(header.value() == null)
                    .setValue(prefix(header.value(), MAX_HEADER_BYTES)));
        }
        return SearchMatch.newBuilder()
                .setPartition(partition)
                .setRecord(excerpt)
                .setValueBytes(size(record.value()))
                .setTruncated(headerBytes > MAX_HEADER_BYTES
                        || size(record.key()) > MAX_KEY_BYTES
                        || size(record.value()) > MAX_VALUE_BYTES)
                .build();
    }

    private static int size(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    /** Does not end within a UTF-8 character, which would make text look like binary data. */
    private static ByteString prefix(@Nullable ByteBuffer bytes, int maxBytes) {
        if (bytes == null) {
            return ByteString.EMPTY;
        }
        int length = Math.min(bytes.remaining(), maxBytes);
        while (length < bytes.remaining()
                && length > maxBytes - 3
                && (bytes.get(bytes.position() + length) & 0xc0) == 0x80) {
            length--;
        }
        return ByteString.copyFrom(bytes.duplicate(), length);
    }
}
