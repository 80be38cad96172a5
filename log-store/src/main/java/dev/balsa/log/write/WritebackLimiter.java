package dev.balsa.log.write;

import dev.balsa.log.replica.ReplicaLog;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Bounds dirty segment data in the page cache by starting asynchronous writeback of the longest-waiting group.
 * Otherwise a checkpoint of a thousand partitions writes a burst of hundreds of megabytes, which delays each journal
 * fsync by a third of a second. Provides no durability.
 *
 * <p>Background thread only, except that parallel fsyncs call {@link #forget}.
 */
final class WritebackLimiter {
    private final long maxBytes;
    /** Bytes per group for which neither fsync nor writeback has started, oldest first. */
    private final Map<ReplicaLog, Long> dirtyBytes = new LinkedHashMap<>();

    private long bytes;

    WritebackLimiter(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    synchronized void onStored(ReplicaLog group, long moreBytes) {
        dirtyBytes.merge(group, moreBytes, Long::sum);
        bytes += moreBytes;
        while (bytes > maxBytes) {
            ReplicaLog oldest = dirtyBytes.keySet().iterator().next();
            forget(oldest);
            oldest.segments().startWriteback();
        }
    }

    /** Stops tracking a group whose segments were synced or discarded. */
    synchronized void forget(ReplicaLog group) {
        Long groupBytes = dirtyBytes.remove(group);
        bytes -= groupBytes == null ? 0 : groupBytes;
    }
}
