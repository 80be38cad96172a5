package dev.balsa.chaos.workload;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Counts what a run has exercised, so that a check that never applied shows. Thread-safe. */
public final class Coverage {
    public enum Event {
        SEGMENTS_UPLOADED,
        REMOTE_READS,
        OBJECTS_DELETED,
        STORE_FAULTS,
        LOGS_TRIMMED,
        TIERING_SWITCHES,
        BACKUPS,
        SCHEDULED_BACKUPS,
        BACKUPS_DELETED,
        BACKUPS_VERIFIED,
        OBJECTS_MARKED_DAMAGED,
        JOBS_FAILED,
        TOPIC_RESTORES,
        CLUSTER_RESTORES,
        CRASHES_IN_RESTORES,
        RECORDS_RESTORED,
        TRANSACTIONS_RESTORED,
        TRANSACTIONS_CUT,
        OFFSETS_RESTORED,
        QUEUE_DELIVERIES,
        KAFKA_DELIVERIES,
        WORKER_DELIVERIES,
        REDELIVERIES,
        LOCKS_RENEWED,
        STALE_RECEIPTS,
        RECORDS_ACCEPTED,
        DEAD_LETTERS,
        RECORDS_DROPPED,
        RECORDS_EXPIRED_IN_QUEUES,
        REDRIVES,
        QUEUE_RESETS,
        QUEUES_RECREATED,
        QUIESCENT_QUEUES,
        DELIVERIES_AFTER_RESTORES
    }

    private final Map<Event, Long> counts = new EnumMap<>(Event.class);

    public void count(Event event) {
        count(event, 1);
    }

    public synchronized void count(Event event, long times) {
        counts.merge(event, times, Long::sum);
    }

    public synchronized long get(Event event) {
        return counts.getOrDefault(event, 0L);
    }

    public synchronized boolean isEmpty() {
        return counts.isEmpty();
    }

    /** Returns the sums of both counts. */
    public Coverage plus(Coverage other) {
        if (other.isEmpty()) {
            return this;
        }
        Coverage sum = new Coverage();
        Arrays.stream(Event.values()).forEach(event -> sum.count(event, get(event) + other.get(event)));
        return sum;
    }

    @Override
    public synchronized String toString() {
        return counts.keySet().stream()
                .map(event ->
                        get(event) + " " + event.name().toLowerCase(Locale.ROOT).replace('_', ' '))
                .collect(Collectors.joining(", "));
    }
}
