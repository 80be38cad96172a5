package dev.balsa.broker.queue.leader;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.IndexedBatch;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.util.BitSet;
import java.util.UUID;

/**
 * A record to copy to a dead-letter topic. It belongs to no open or aborted transaction.
 *
 * @param topic the dead-letter topic
 * @param originId that of the source's topic
 * @param batch holds the record at {@code offset}
 * @param cause never empty
 */
public record DeadLetter(
        String topic,
        String group,
        PartitionId source,
        UUID originId,
        IndexedBatch batch,
        long offset,
        int deliveryCount,
        String cause) {
    /** The encoded size of the record, uncompressed. */
    public int sizeBytes() {
        return batch.sizeBytes(batch.ceiling(offset));
    }

    /** Copies and decodes the record, which is too slow for an event loop. */
    public BatchRecord decode() throws InvalidBatchException {
        BitSet selected = new BitSet();
        selected.set(batch.ceiling(offset));
        try (RecordReader reader =
                RecordBatch.of(batch.select(selected)).records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)) {
            return reader.next();
        }
    }
}
