package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.log.entry.StoredEntries;
import java.nio.ByteBuffer;
import java.util.List;

/** The result of a partition read. */
public sealed interface ReadOutcome {
    /**
     * @param batches whole batches in offset order, shared with the store and not to be modified; the first may start
     *     before the requested offset
     * @param nextOffset the offset for the next read
     * @param highWatermark every batch ends at or below it
     * @param memory backs the batches; close it after sending, or it is left to the garbage collector
     */
    record Found(
            List<ByteBuffer> batches,
            long sizeBytes,
            long nextOffset,
            long highWatermark,
            long logStartOffset,
            int leaderEpoch,
            StoredEntries memory)
            implements ReadOutcome {
        /** Returns a copy without batches, for when they exceed the response budget. */
        public Found withoutBatches(long offset) {
            return new Found(List.of(), 0, offset, highWatermark, logStartOffset, leaderEpoch, StoredEntries.NONE);
        }
    }

    record Failed(Failure failure) implements ReadOutcome {}
}
