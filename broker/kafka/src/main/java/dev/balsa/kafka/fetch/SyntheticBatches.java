package dev.balsa.kafka.fetch;

import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.partition.fetch.Isolation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Moves a Kafka consumer past offsets that have no batch, because they were aborted, compacted or skipped by a mirror.
 * A consumer learns its position from batches alone.
 */
final class SyntheticBatches {
    /** Never issued, so the marker ends no transaction that the consumer tracks. */
    private static final long UNUSED_PRODUCER_ID = 0;

    private static final int NONE = -1;

    /** A client that reads uncommitted in an older version may show a marker as a record. */
    private static final int FIRST_VERSION_THAT_HIDES_MARKERS = 11;

    private SyntheticBatches() {}

    /** Returns the batches in memory, and one that yields no record if the read has passed further offsets. */
    static List<ByteBuffer> withPosition(FetchedRecords records, long fromOffset, Isolation isolation, int version) {
        if (records.nextOffset() <= records.endOfBatches(fromOffset)) {
            return records.batches();
        }
        long lastOffset = records.nextOffset() - 1;
        boolean hidesMarkers = isolation == Isolation.READ_COMMITTED || version >= FIRST_VERSION_THAT_HIDES_MARKERS;
        if (!hidesMarkers && !records.hasBatches() && fromOffset > 0) {
            return List.of(passedBatch(fromOffset - 1, lastOffset));
        }
        List<ByteBuffer> batches = new ArrayList<>(records.batches());
        // Prefer the marker, or some clients stall.
        batches.add(hidesMarkers ? abortMarker(lastOffset) : emptyBatch(lastOffset));
        return batches;
    }

    private static ByteBuffer abortMarker(long offset) {
        return MemoryRecords.withEndTransactionMarker(
                        offset,
                        0,
                        NONE,
                        UNUSED_PRODUCER_ID,
                        (short) 0,
                        new EndTransactionMarker(ControlRecordType.ABORT, 0))
                .buffer();
    }

    /** Looks like a compacted batch whose only record precedes the fetch offset, so every consumer skips it. */
    private static ByteBuffer passedBatch(long baseOffset, long lastOffset) {
        ByteBuffer buffer = ByteBuffer.allocate(2 * DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        try (MemoryRecordsBuilder batch =
                MemoryRecords.builder(buffer, Compression.NONE, TimestampType.CREATE_TIME, baseOffset)) {
            batch.append(new SimpleRecord(new byte[0]));
            batch.overrideLastOffset(baseOffset + Math.min(lastOffset - baseOffset, Integer.MAX_VALUE));
            return batch.build().buffer();
        }
    }

    private static ByteBuffer emptyBatch(long offset) {
        ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        DefaultRecordBatch.writeEmptyHeader(
                batch,
                DefaultRecordBatch.MAGIC_VALUE_V2,
                NONE,
                (short) NONE,
                NONE,
                offset,
                offset,
                NONE,
                TimestampType.CREATE_TIME,
                NONE,
                false,
                false);
        return batch.clear();
    }
}
