package dev.balsa.common.record;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One record of a batch. The buffers are read-only views that keep the batch in memory and must not be used after its
 * bytes are reused.
 *
 * @param offset the record's offset in its partition
 * @param timestampMs the producer's timestamp or the append time, in epoch milliseconds; -1 if there is none
 * @param key null if absent, which differs from empty
 * @param value null for a tombstone
 */
public record BatchRecord(
        long offset,
        long timestampMs,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value,
        List<Header> headers) {

    /** A record header; keys may repeat. */
    public record Header(String key, @Nullable ByteBuffer value) {}
}
