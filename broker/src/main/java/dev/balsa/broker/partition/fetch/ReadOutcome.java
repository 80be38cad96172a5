package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.log.entry.FileBatch;
import dev.balsa.log.entry.StoredEntries;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The result of a partition read. */
public sealed interface ReadOutcome {
    /**
     * @param batches whole batches in offset order, shared with the store and not to be modified; the first may start
     *     before the requested offset
     * @param fileBatches take the place of {@code batches}, which is then empty, if the request accepts files
     * @param nextOffset the offset for the next read; it also passes aborted batches
     * @param discardedBytes the bytes examined but not returned, if the read filters transactions or met a large batch
     * @param highWatermark every batch ends at or below it
     * @param preferredReplica the broker from which the client should read instead; there are no batches then
     * @param memory backs the batches; close it after sending, or it is left to the garbage collector
     * @param download not null if the records have yet to arrive from the object store. There are no batches then; read
     *     again when it completes, which it does only if the request allowed the download
     */
    record Found(
            List<ByteBuffer> batches,
            List<FileBatch> fileBatches,
            long sizeBytes,
            long nextOffset,
            long discardedBytes,
            long highWatermark,
            long lastStableOffset,
            long logStartOffset,
            int leaderEpoch,
            OptionalInt preferredReplica,
            StoredEntries memory,
            @Nullable CompletableFuture<?> download)
            implements ReadOutcome {
        /** Returns a copy without batches, for when they exceed the response budget. */
        public Found withoutBatches(long offset) {
            return new Found(
                    List.of(),
                    List.of(),
                    0,
                    offset,
                    0,
                    highWatermark,
                    lastStableOffset,
                    logStartOffset,
                    leaderEpoch,
                    preferredReplica,
                    StoredEntries.NONE,
                    download);
        }

        /** Whether there are batches, in memory or in files. */
        public boolean hasBatches() {
            return !batches.isEmpty() || !fileBatches.isEmpty();
        }

        /** Returns the offset at which reads stop. */
        public long endOffset(Isolation isolation) {
            return isolation.endOffset(highWatermark, lastStableOffset);
        }

        /**
         * Whether waiting for more records is pointless: a size limit has truncated the read, or it has passed only
         * aborted records, which the reader must learn to reach the end of the partition, or the reader should move
         * to a follower.
         */
        public boolean endsLongPoll(long requestedOffset, Isolation isolation) {
            return preferredReplica.isPresent()
                    || (nextOffset < endOffset(isolation) && download == null)
                    || (!hasBatches() && nextOffset > requestedOffset);
        }
    }

    record Failed(Failure failure) implements ReadOutcome {}
}
