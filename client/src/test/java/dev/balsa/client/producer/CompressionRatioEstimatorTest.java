package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.ClientClock;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.PayloadCompressor;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompressionRatioEstimatorTest {
    private static final int BATCH_BYTES = 10_000;
    private static final int MAX_BYTES = 100_000;

    private final CompressionRatioEstimator estimator = new CompressionRatioEstimator();

    @Test
    void initiallyAssumesNoCompression() {
        assertEquals(BATCH_BYTES, estimator.uncompressedLimit(BATCH_BYTES, MAX_BYTES));
    }

    @Test
    void decreasesSlowly() {
        estimator.update(1_000, 250);
        assertTrue(estimator.uncompressedLimit(BATCH_BYTES, MAX_BYTES) < BATCH_BYTES * 1.01);
        for (int i = 0; i < 200; i++) {
            estimator.update(1_000, 250);
        }
        assertEquals(4 * BATCH_BYTES, estimator.uncompressedLimit(BATCH_BYTES, MAX_BYTES), 10);
    }

    /** One incompressible batch must reset the estimate, or the next would be oversized too. */
    @Test
    void increasesImmediately() {
        for (int i = 0; i < 200; i++) {
            estimator.update(1_000, 250);
        }
        estimator.update(1_000, 1_001);
        assertEquals(BATCH_BYTES, estimator.uncompressedLimit(BATCH_BYTES, MAX_BYTES));
    }

    @Test
    void capsUncompressedSize() {
        for (int i = 0; i < 300; i++) {
            estimator.update(1_000_000, 1);
        }
        assertEquals(MAX_BYTES, estimator.uncompressedLimit(BATCH_BYTES, MAX_BYTES));
        assertEquals(
                2 * MAX_BYTES,
                estimator.uncompressedLimit(2 * MAX_BYTES, MAX_BYTES),
                "the limit is never below batch.size");
    }

    /** The codec compresses 4:1, so the uncompressed limit converges to four times the batch size. */
    @Test
    void compressibleBatchesGrowLarger() {
        PartitionBuffer buffer = new PartitionBuffer(
                new TopicPartition("t", 0), new BatchSize(BATCH_BYTES, MAX_BYTES), new BatchArrayPool(0));
        int lastBytes = 0;
        for (int i = 0; i < 300; i++) {
            ProducerBatch batch = fullBatch(buffer);
            lastBytes = batch.openSizeBytes();
            batch.compress(new Quarter());
            buffer.onCompressed(batch);
        }
        assertTrue(lastBytes > 3.9 * BATCH_BYTES && lastBytes <= 4.1 * BATCH_BYTES, lastBytes + " bytes gathered");
    }

    private static ProducerBatch fullBatch(PartitionBuffer buffer) {
        PartitionBuffer.Head first = buffer.first();
        while (first == null || !first.full()) {
            buffer.append(
                    new OutgoingRecord(0, null, new byte[50], List.of(), null), ClientClock.SYSTEM, outcome -> {});
            first = buffer.first();
        }
        ProducerBatch batch = buffer.take();
        for (ProducerBatch rest = buffer.take(); rest != null; rest = buffer.take()) {}
        if (batch == null) {
            throw new IllegalStateException("the buffer is unexpectedly empty");
        }
        return batch;
    }

    private record Quarter() implements PayloadCompressor {
        @Override
        public CompressionType type() {
            return CompressionType.LZ4;
        }

        @Override
        public void compress(byte[] bytes, int start, int lengthBytes, OutputStream out) throws IOException {
            out.write(new byte[lengthBytes / 4]);
        }
    }
}
