package dev.balsa.client.producer;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.ClientClock;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests allocation while batches are filled. */
final class BatchGrowthTest {
    private static final int BATCH_BYTES = 64 << 10;
    private static final int BATCHES = 200;
    private static final double MAX_ALLOCATION_RATIO = 1.9;

    /** Batch sizes vary slightly, as in real workloads. */
    @Test
    void batchesAreRarelyResized() {
        long seed = Long.getLong("seed", 1);
        System.out.println("-Dseed=" + seed);
        // The first run also allocates for loading classes.
        allocationRatio(seed);
        double allocated = allocationRatio(seed);
        assertTrue(
                allocated < MAX_ALLOCATION_RATIO,
                "seed " + seed + ": " + allocated + " bytes were allocated for each byte in a batch");
    }

    private static double allocationRatio(long seed) {
        Random random = new Random(seed);
        byte[][] values = new byte[100][];
        for (int i = 0; i < values.length; i++) {
            values[i] = new byte[900 + random.nextInt(200)];
        }
        PartitionBuffer buffer = new PartitionBuffer(
                new TopicPartition("t", 0), new BatchSize(BATCH_BYTES, 1 << 20), new BatchArrayPool(0));
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        long batchBytes = 0;
        for (int batch = 0; batch < BATCHES; batch++) {
            // Most batches are drained before they are full.
            int records = 40 + random.nextInt(8);
            for (int i = 0; i < records; i++) {
                byte[] value = values[random.nextInt(values.length)];
                buffer.append(new OutgoingRecord(0, null, value, List.of(), null), ClientClock.SYSTEM, outcome -> {});
            }
            for (ProducerBatch taken = buffer.take(); taken != null; taken = buffer.take()) {
                batchBytes += taken.openSizeBytes();
            }
        }
        return (double) (threads.getCurrentThreadAllocatedBytes() - before) / batchBytes;
    }
}
