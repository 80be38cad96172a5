package dev.balsa.log.segment;

import dev.balsa.log.io.ParallelIo;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/**
 * Bounds the number of logs with unsynced bytes. Each keeps a file open until its fsync, because the kernel may report
 * a writeback error only to a descriptor that was open at the time. Thread-safe, except for {@link #forceExcess}.
 */
final class UnforcedLogs {
    /** The file system merges concurrent fsyncs into one commit, so files are synced in batches. */
    private static final int MAX_BATCH = 256;

    private final long limit;
    /** Least recently written first. */
    private final SequencedSet<SegmentedLog> logs = new LinkedHashSet<>();

    UnforcedLogs(long limit) {
        this.limit = limit;
    }

    long limit() {
        return limit;
    }

    synchronized void onWritten(SegmentedLog log) {
        logs.addLast(log);
    }

    synchronized void forget(SegmentedLog log) {
        logs.remove(log);
    }

    /** Fsyncs the least recently written logs if there are too many. No other thread may be writing to any log. */
    void forceExcess(ParallelIo syncs) throws IOException {
        List<SegmentedLog> batch = excess();
        if (!batch.isEmpty()) {
            batch.forEach(SegmentedLog::startWriteback);
            syncs.map(batch, log -> {
                log.forceOpenFiles();
                return log;
            });
        }
    }

    private synchronized List<SegmentedLog> excess() {
        return logs.size() <= limit
                ? List.of()
                : logs.stream()
                        .limit(logs.size() - limit + Math.min(MAX_BATCH, limit / 4))
                        .toList();
    }
}
