package dev.balsa.mirror;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.mirror.Source.Chunk;
import dev.balsa.mirror.Source.SourceRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Turns a chunk into sparse batches that cover its offsets. Each batch is empty or ends with a record. */
final class BatchEncoder {
    /** More than the framing of a record or a header. */
    private static final int FRAMING_BYTES = 32;

    /** @param bytes null if its only record is too large for any batch */
    record Batch(
            long baseOffset,
            long nextOffset,
            int records,
            @Nullable ByteString bytes) {
        int sizeBytes() {
            return bytes == null ? 0 : bytes.size();
        }
    }

    private final Chunk chunk;
    private final int maxBytes;
    private final Optional<PayloadCompressor> compressor;
    private final byte[] scratch;
    private long offset;
    private int index;

    /**
     * @param maxBytes bounds a batch of several records before compression, which never enlarges it
     * @param scratch working memory, to which no batch refers
     */
    BatchEncoder(long offset, Chunk chunk, int maxBytes, CompressionType codec, byte[] scratch) {
        this.offset = offset;
        this.chunk = chunk;
        this.maxBytes = maxBytes;
        this.compressor = Compressors.of(codec, CompressionLevels.DEFAULT);
        this.scratch = scratch;
    }

    /** Estimates the size of a record's key, value and headers. */
    static long payloadBytes(BatchRecord record) {
        long bytes = length(record.key()) + length(record.value());
        for (BatchRecord.Header header : record.headers()) {
            bytes += FRAMING_BYTES + header.key().length() + length(header.value());
        }
        return bytes;
    }

    private static long length(@Nullable ByteBuffer field) {
        return field == null ? 0 : field.remaining();
    }

    boolean hasNext() {
        return offset < chunk.nextOffset();
    }

    Batch next() {
        long baseOffset = offset;
        var builder = new RecordBatchBuilder(scratch);
        List<SourceRecord> records = chunk.records();
        if (index == records.size() || records.get(index).record().offset() - offset >= RecordBatch.MAX_OFFSETS) {
            builder.skipTo((int) Math.min(chunk.nextOffset() - offset, RecordBatch.MAX_OFFSETS));
        } else {
            SourceRecord first = records.get(index);
            if (sizeWith(builder, first.record()) > RecordBatch.MAX_BYTES) {
                offset = first.record().offset() + 1;
                index++;
                return new Batch(baseOffset, offset, 1, null);
            }
            if (first.hasLogAppendTime()) {
                builder.useLogAppendTime(first.record().timestampMs());
            }
            do {
                BatchRecord record = records.get(index++).record();
                builder.skipTo((int) (record.offset() - baseOffset));
                builder.append(record.timestampMs(), record.key(), record.value(), record.headers());
            } while (index < records.size() && fits(builder, first, records.get(index)));
        }
        offset += builder.offsetCount();
        return new Batch(baseOffset, offset, builder.recordCount(), build(builder));
    }

    private boolean fits(RecordBatchBuilder builder, SourceRecord first, SourceRecord next) {
        // A batch has one timestamp type, and one LogAppendTime.
        return next.hasLogAppendTime() == first.hasLogAppendTime()
                && (!first.hasLogAppendTime()
                        || next.record().timestampMs() == first.record().timestampMs())
                && next.record().offset() - offset < RecordBatch.MAX_OFFSETS
                && sizeWith(builder, next.record()) + FRAMING_BYTES <= maxBytes;
    }

    private static long sizeWith(RecordBatchBuilder builder, BatchRecord record) {
        return builder.sizeBytesWith(record.timestampMs(), record.key(), record.value(), record.headers());
    }

    private ByteString build(RecordBatchBuilder builder) {
        try {
            ByteBuffer batch = compressor.isPresent()
                    ? builder.build(ProducerStamp.NONE, compressor.get())
                    : builder.build(ProducerStamp.NONE);
            // The buffer counts the batch's size, so the batch must not keep a much larger array.
            boolean ownsArray = batch.capacity() > scratch.length && batch.remaining() > batch.capacity() / 2;
            return ownsArray ? UnsafeByteOperations.unsafeWrap(batch) : ByteString.copyFrom(batch);
        } catch (IOException e) {
            throw new UncheckedIOException("failed to compress a batch in memory", e);
        }
    }
}
