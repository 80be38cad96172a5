package dev.balsa.kafka.fetch;

import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.partition.fetch.Isolation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Moves a Kafka consumer past offsets that have no batch, because they were aborted or compacted. A consumer learns its
 * position from batches alone, so without one it would never reach the end of such a partition.
 */
final class SyntheticBatches {
    /** Never issued, so the marker ends no transaction that the consumer tracks. */
    private static final long UNUSED_PRODUCER_ID = 0;

    private static final int NONE = -1;

    private SyntheticBatches() {}

    /** Returns the fetched batches, and one without records if the read has passed further offsets. */
    static List<ByteBuffer> withPosition(FetchedRecords records, long fromOffset, Isolation isolation) {
        if (records.nextOffset() <= records.endOfBatches(fromOffset)) {
            return records.batches();
        }
        long lastOffset = records.nextOffset() - 1;
        List<ByteBuffer> batches = new ArrayList<>(records.batches());
        // Only a marker ends the read of every client, but old clients that read uncommitted show it as a record.
        batches.add(isolation == Isolation.READ_COMMITTED ? abortMarker(lastOffset) : emptyBatch(lastOffset));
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
