package dev.balsa.client.producer;

import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Splits a batch that the broker rejected as too large, preserving records and sequence numbers. */
final class BatchSplitter {
    private static final Logger LOG = LoggerFactory.getLogger(BatchSplitter.class);

    private BatchSplitter() {}

    /** Returns the two closed halves, or an empty list if the batch cannot be decoded. */
    static List<ProducerBatch> split(ProducerBatch batch, Optional<PayloadCompressor> compressor) {
        List<BatchRecord> records = new ArrayList<>(batch.recordCount());
        try {
            RecordReader reader =
                    RecordBatch.of(batch.bytes()).records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES);
            while (reader.hasNext()) {
                records.add(reader.next());
            }
        } catch (InvalidBatchException e) {
            LOG.error("Failed to decode a batch for {} in order to split it", batch.partition(), e);
            return List.of();
        }
        ProducerStamp stamp = batch.stamp();
        List<ProducerBatch> parts = batch.split(records);
        for (ProducerBatch part : parts) {
            compressor.ifPresent(part::compress);
            part.close(stamp);
            stamp = stamp.equals(ProducerStamp.NONE) ? stamp : after(stamp, part.recordCount());
        }
        return parts;
    }

    private static ProducerStamp after(ProducerStamp stamp, int records) {
        return new ProducerStamp(
                stamp.producerId(),
                stamp.producerEpoch(),
                ProducerStamp.sequenceAfter(stamp.baseSequence(), records),
                stamp.transactional());
    }
}
