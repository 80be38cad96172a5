package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.retention.RemoteLog;
import dev.balsa.log.entry.StoredEntry;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The records of a partition that are in the object store. They start at or before the local log, without a gap. Never
 * blocks. Event loop only, unless noted.
 */
public interface RemoteRecords extends RemoteLog {
    /** @param download null if there are entries; otherwise the read should be repeated once it completes */
    record Read(List<StoredEntry> entries, @Nullable CompletableFuture<?> download) {}

    /**
     * One step of a search by time.
     *
     * @param offset where the step starts
     * @param progress completes on any thread
     * @param failure turns the exception of {@code progress} into the error for the client, and reports it to health
     */
    record Search(
            long offset, CompletableFuture<TimestampScan.Progress> progress, Function<Throwable, Failure> failure) {}

    /** For a replica that has no component with remote records. */
    RemoteRecords NONE = new RemoteRecords() {};

    /** The offset after the last remote record, or 0. */
    default long endOffset() {
        return 0;
    }

    /** The largest record timestamp, or -1. */
    default long maxTimestampMs() {
        return -1;
    }

    /** Estimates the append time of a record without reading it. Empty if its segment is unknown. */
    default OptionalLong appendTimeMs(long offset) {
        return OptionalLong.empty();
    }

    /**
     * Reads batches from an offset below {@link #endOffset}, if they are cached, and otherwise starts their download.
     *
     * @param localOffset the start of the local log, where read-ahead stops
     */
    default Read read(ReadRequest request, int maxBytes, long localOffset) throws FailureException {
        throw new IllegalStateException("no record is remote");
    }

    /**
     * Scans the next block before {@code localOffset} that may have a match. Empty if there is none.
     *
     * @param onDownload called, on any thread, if the scan has to wait for the store
     */
    default Optional<Search> search(TimestampScan scan, long localOffset, Runnable onDownload) throws FailureException {
        return Optional.empty();
    }

    /** Thread-safe, and may be stale. */
    default TieringStatus status() {
        return TieringStatus.NONE;
    }

    /** Deletes the local copies of remote records before a committed offset whose entry this replica lacks. */
    default void releaseLocalBefore(long localStartOffset) {}
}
