package dev.balsa.log.replica;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sums the sizes of a store's logs by topic, measuring only the logs that have changed since the last query.
 * Thread-safe.
 */
public final class TopicSizes {
    private record Total(int logs, long bytes) {}

    private final Set<ReplicaLog> changed = ConcurrentHashMap.newKeySet();
    private final Map<ReplicaLog, Long> measuredBytes = new HashMap<>();
    private final Map<String, Total> totals = new HashMap<>();

    /** Call it after a log was added or its files have changed. Never waits for a query. */
    public void onChanged(ReplicaLog log) {
        if (!log.isDropped()) {
            changed.add(log);
        }
    }

    synchronized void remove(ReplicaLog log) {
        changed.remove(log);
        Long bytes = measuredBytes.remove(log);
        if (bytes != null) {
            add(log, -1, -bytes);
        }
    }

    /** Returns the bytes of each topic that has a log here. */
    public synchronized Map<String, Long> bytesByTopic() {
        for (Iterator<ReplicaLog> each = changed.iterator(); each.hasNext(); ) {
            ReplicaLog log = each.next();
            // Removed first, so that a concurrent change is measured next time.
            each.remove();
            long bytes = log.sizeBytes();
            Long before = measuredBytes.put(log, bytes);
            add(log, before == null ? 1 : 0, before == null ? bytes : bytes - before);
        }
        Map<String, Long> sizes = new HashMap<>();
        totals.forEach((topic, total) -> sizes.put(topic, total.bytes()));
        return sizes;
    }

    private void add(ReplicaLog log, int logs, long bytes) {
        totals.merge(
                log.descriptor().topic(),
                new Total(logs, bytes),
                (total, _) -> total.logs() + logs == 0 ? null : new Total(total.logs() + logs, total.bytes() + bytes));
    }
}
