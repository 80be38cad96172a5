package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The periods of a run in which the cluster may lose what it acknowledges. Times are those of {@link
 * ClientProcess#nowMs}. Thread-safe.
 */
public final class Rollbacks {
    private static final long OPEN = Long.MAX_VALUE;

    /** The end of each period by its start. */
    private final NavigableMap<Long, Long> periods = new ConcurrentSkipListMap<>();

    private final Map<TopicPartition, Long> deletedAgain = new ConcurrentHashMap<>();

    /**
     * Reports that an operator repeats a lost deletion of the records below this offset, which may be new ones by now.
     */
    public void onDeletedAgain(TopicPartition partition, long offset) {
        deletedAgain.merge(partition, offset, Math::max);
    }

    public boolean isDeletedAgain(TopicPartition partition, long offset) {
        return offset < deletedAgain.getOrDefault(partition, 0L);
    }

    public void begin(long nowMs) {
        periods.put(nowMs, OPEN);
    }

    public void end(long nowMs) {
        periods.put(periods.lastKey(), nowMs);
    }

    public boolean isActive() {
        return hasBegun() && periods.lastEntry().getValue() == OPEN;
    }

    public boolean hasBegun() {
        return !periods.isEmpty();
    }

    /** Whether the outcome of an operation between these times, both inclusive, may have been lost. */
    public boolean overlaps(long fromMs, long toMs) {
        Map.Entry<Long, Long> period = periods.floorEntry(toMs);
        return period != null && period.getValue() >= fromMs;
    }
}
