package dev.balsa.broker.api.search;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.RecordFilter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Evaluates a {@link RecordFilter}. It finds text with Knuth-Morris-Pratt, so no text takes more than linear time. */
final class RecordMatcher {
    private final @Nullable ByteBuffer key;
    private final long fromTimeMs;
    private final long toTimeMs;
    private final byte[] text;

    /** Maps each byte to the one that it is compared as. */
    private final byte[] folded = new byte[256];

    /** For each prefix of the text, the length of its longest proper suffix that is a prefix too. */
    private final int[] borders;

    RecordMatcher(RecordFilter filter) {
        key = filter.hasKey() ? filter.getKey().asReadOnlyByteBuffer() : null;
        fromTimeMs = filter.hasFromTimeMs() ? filter.getFromTimeMs() : Long.MIN_VALUE;
        toTimeMs = filter.hasToTimeMs() ? filter.getToTimeMs() : Long.MAX_VALUE;
        for (int i = 0; i < folded.length; i++) {
            folded[i] = (byte) (filter.getIgnoreCase() && i >= 'A' && i <= 'Z' ? i - 'A' + 'a' : i);
        }
        text = filter.getTextBytes().toByteArray();
        borders = new int[text.length];
        for (int i = 0; i < text.length; i++) {
            text[i] = folded[text[i] & 0xff];
            borders[i] = i == 0 ? 0 : extend(borders[i - 1], text[i]);
        }
    }

    /** Returns false if the batch need not be decompressed. Its header has no lower bound of the timestamps. */
    boolean mayMatch(RecordBatch batch) {
        return batch.maxTimestampMs() >= fromTimeMs;
    }

    boolean matches(BatchRecord record) {
        if (record.timestampMs() < fromTimeMs
                || record.timestampMs() > toTimeMs
                || (key != null && !key.equals(record.key()))) {
            return false;
        }
        if (text.length == 0 || hasText(record.value()) || hasText(record.key())) {
            return true;
        }
        for (BatchRecord.Header header : record.headers()) {
            if (hasText(header.value()) || hasText(ByteBuffer.wrap(header.key().getBytes(StandardCharsets.UTF_8)))) {
                return true;
            }
        }
        return false;
    }

    private boolean hasText(@Nullable ByteBuffer bytes) {
        if (bytes == null || bytes.remaining() < text.length) {
            return false;
        }
        int matched = 0;
        for (int i = bytes.position(), end = bytes.limit(); i < end; i++) {
            matched = extend(matched, folded[bytes.get(i) & 0xff]);
            if (matched == text.length) {
                return true;
            }
        }
        return false;
    }

    private int extend(int matched, byte next) {
        int length = matched;
        while (length > 0 && text[length] != next) {
            length = borders[length - 1];
        }
        return text[length] == next ? length + 1 : 0;
    }
}
