package dev.balsa.chaos.coverage;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Counts what a run has exercised, so that a check that never applied shows. Thread-safe. */
public final class Coverage {
    public enum Event implements Counter {
        SEGMENTS_UPLOADED,
        REMOTE_READS,
        OBJECTS_DELETED,
        ORPHANED_TOPICS_DELETED,
        STORE_FAULTS,
        LOGS_TRIMMED,
        TIERING_SWITCHES,
        BACKUPS,
        SCHEDULED_BACKUPS,
        BACKUPS_DELETED,
        BACKUPS_VERIFIED,
        OBJECTS_MARKED_CORRUPT,
        JOBS_FAILED,
        PARTIAL_JOBS,
        TOPIC_RESTORES,
        CLUSTER_RESTORES,
        CRASHES_IN_RESTORES,
        RECORDS_RESTORED,
        TRANSACTIONS_RESTORED,
        TRANSACTIONS_CUT,
        OFFSETS_RESTORED,
        QUEUE_DELIVERIES,
        POISONED_RESPONSES,
        RECORDS_GIVEN_BACK,
        RECORDS_RUN_ALONE,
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
        FORGED_DEAD_LETTERS,
        QUEUE_RESETS,
        QUEUES_RECREATED,
        QUIESCENT_QUEUES,
        DELIVERIES_AFTER_RESTORES,
        ELECTIONS,
        APPENDS_DEFERRED,
        DEFERRALS_ENDED_BY_LATE_COMMITS,
        FLOOD_RECORDS_OFFERED,
        FLOOD_RECORDS_WRITTEN,
        PRODUCERS_EXPIRED,
        TRANSACTIONAL_IDS_EXPIRED,
        OFFSETS_EXPIRED,
        GROUP_UPGRADES,
        GROUP_DOWNGRADES,
        WORKER_PAUSES,
        DIRECT_IO_BYTES,
        SHUTDOWNS_COMPLETED,
        SHUTDOWNS_INTERRUPTED,
        BITS_FLIPPED,
        TERM_STARTS_CORRUPTED,
        FILES_TRUNCATED,
        CORRUPTIONS_WHILE_RUNNING,
        RANGES_REPAIRED,
        CORRUPT_DISKS_REPLACED,
        HALTS_FOR_LOST_STATE,
        HALTS_FOR_DELETED_ENTRIES,
        HALTS_INJECTED,
        REPLICAS_REBUILT,
        REBUILDS_REJECTED,
        SETS_MOVED,
        SETS_MOVED_BACK,
        MOVES_CANCELLED,
        REPLICATION_FACTORS_CHANGED,
        COPIES_INTERRUPTED,
        PARTITIONS_WITHOUT_MAJORITY,
        HUNG_CALLS,
        FULL_STORE_POOLS,
        OBJECTS_CORRUPTED,
        CORRUPT_OBJECTS_READ,
        MIRRORS_KILLED,
        MIRRORS_RESTORED,
        MIRRORED_DELIVERIES,
        PROMOTIONS,
        FORCED_PROMOTIONS
    }

    private final Map<Counter, Long> counts = new HashMap<>();

    public void count(Counter counter) {
        count(counter, 1);
    }

    public synchronized void count(Counter counter, long times) {
        counts.merge(counter, times, Long::sum);
    }

    /** Counts one use of the allowance if it applies, and returns whether it does. */
    public boolean allows(Allowance allowance, boolean applies) {
        count(allowance, applies ? 1 : 0);
        return applies;
    }

    public synchronized long get(Counter counter) {
        return counts.getOrDefault(counter, 0L);
    }

    /** Adds the counts of another run. */
    public void add(Coverage other) {
        other.snapshot().forEach(this::count);
    }

    private synchronized Map<Counter, Long> snapshot() {
        return Map.copyOf(counts);
    }

    /** Lists the events and allowances that have occurred. */
    @Override
    public String toString() {
        return Stream.<Counter>concat(Arrays.stream(Event.values()), Arrays.stream(Allowance.values()))
                .filter(counter -> get(counter) > 0)
                .map(counter -> get(counter) + " " + counter.text())
                .collect(Collectors.joining(", "));
    }
}
