package dev.balsa.broker.partition.fetch;

import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.SendfileReads;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking reads. Consumers that are far behind wait for the disk, so they have threads and a queue of their own.
 * Both executors throw {@link java.util.concurrent.RejectedExecutionException} when full.
 *
 * @param general for reads near the end of a log, and for lookups
 * @param backlog for reads far behind the end
 * @param sendfile for readers that can send batches from their files; null to copy all batches
 */
public record ReadPools(
        Executor general,
        Executor backlog,
        @Nullable SendfileReads sendfile,
        LargeReadPermit largeReads,
        UnchargedReads regularReads) {
    private static final long BACKLOG_BYTES = 4 << 20;

    public ReadPools(Executor general, Executor backlog) {
        this(general, backlog, null);
    }

    public ReadPools(Executor general, Executor backlog, @Nullable SendfileReads sendfile) {
        this(general, backlog, sendfile, new LargeReadPermit(), new UnchargedReads());
    }

    /** Uses one executor for all reads. */
    public static ReadPools of(Executor executor) {
        return new ReadPools(executor, executor);
    }

    /** Estimates the distance from the end by the average record size, since the index may be on disk. */
    Executor forOffset(PartitionLog log, long offset) {
        double fraction = (double) (log.storedOffset() - offset) / Math.max(1, log.storedOffset() - log.startOffset());
        return fraction * (double) log.sizeBytes() > BACKLOG_BYTES ? backlog : general;
    }
}
