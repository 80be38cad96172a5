package dev.balsa.chaos.workload;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Every write to one compacted partition and its outcome, against which reads of the partition are checked.
 * Thread-safe.
 */
final class KeyLedger {
    static final long TOMBSTONE = -1;

    /** A record as a read returned it. */
    record Read(String key, long value, long offset) {}

    /** One record that was sent. Until it is acknowledged or rejected, it may take effect at any time. */
    static final class Write {
        private final String key;
        private final long value;
        private final long invokedMs;
        private long offset = -1;
        private long acknowledgedMs = Long.MAX_VALUE;
        private boolean isRejected;

        private Write(String key, long value, long invokedMs) {
            this.key = key;
            this.value = value;
            this.invokedMs = invokedMs;
        }

        private boolean isUnknown() {
            return offset < 0 && !isRejected;
        }
    }

    private final Map<String, List<Write>> writes = new TreeMap<>();
    private final Deque<Write> recentTombstones = new ArrayDeque<>();

    synchronized Write onInvoked(String key, long value, long nowMs) {
        Write write = new Write(key, value, nowMs);
        writes.computeIfAbsent(key, _ -> new ArrayList<>()).add(write);
        if (value == TOMBSTONE) {
            recentTombstones.add(write);
        }
        return write;
    }

    /** The records are committed, at consecutive offsets. */
    synchronized void onAcknowledged(List<Write> batch, long baseOffset, long nowMs) {
        for (int i = 0; i < batch.size(); i++) {
            batch.get(i).offset = baseOffset + i;
            batch.get(i).acknowledgedMs = nowMs;
        }
    }

    /** The records were not written, or their transaction never commits. */
    synchronized void onRejected(List<Write> batch) {
        batch.forEach(write -> write.isRejected = true);
    }

    /**
     * Describes the tombstones sent since a time that a response omits, although no later record can have superseded
     * them.
     */
    synchronized List<String> missingTombstones(List<Read> response, long fromOffset, long nextOffset, long sinceMs) {
        recentTombstones.removeIf(tombstone -> tombstone.invokedMs < sinceMs);
        return recentTombstones.stream()
                .filter(tombstone -> tombstone.offset >= fromOffset && tombstone.offset < nextOffset)
                .filter(tombstone -> of(tombstone.key).stream()
                        .noneMatch(other -> other.isUnknown() || other.offset > tombstone.offset))
                .filter(tombstone -> !response.contains(new Read(tombstone.key, TOMBSTONE, tombstone.offset)))
                .map(tombstone -> "the tombstone of " + tombstone.key + " at offset " + tombstone.offset)
                .toList();
    }

    /** Describes the committed record at the last offset if a whole read lacks it, which not even a tombstone may. */
    synchronized Optional<String> missingLastRecord(List<Read> records, long endOffset) {
        return writes.values().stream()
                .flatMap(List::stream)
                .filter(write -> write.offset >= 0 && write.offset == endOffset - 1)
                .map(write -> new Read(write.key, write.value, write.offset))
                .filter(last -> !records.contains(last))
                .map(last -> last + " was removed although it is the last record")
                .findFirst();
    }

    /** Describes the keys whose state is wrong in a whole read that began after the last write. */
    List<String> wrongKeys(List<Read> records) {
        return wrongKeys(records, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** The same for a copy that ends at an offset, and must reflect the writes acknowledged before a time. */
    synchronized List<String> wrongKeys(List<Read> records, long beforeMs, long endOffset) {
        Map<String, Read> latest = new TreeMap<>();
        List<String> wrong = new ArrayList<>();
        for (Read record : records) {
            latest.put(record.key(), record);
            if (of(record.key()).stream().noneMatch(write -> explains(write, record))) {
                wrong.add(record + " was never committed");
            }
        }
        writes.forEach((key, all) -> {
            Write last = all.stream()
                    .filter(write -> write.acknowledgedMs < beforeMs)
                    .max(Comparator.comparingLong(write -> write.offset))
                    .orElse(null);
            Read found = latest.get(key);
            if (last == null || (found != null && found.offset() >= last.offset)) {
                return;
            }
            boolean isAbsent = found == null || found.value() == TOMBSTONE;
            boolean mayBeDeleted = last.value == TOMBSTONE
                    || all.stream()
                            .anyMatch(write -> write.value == TOMBSTONE
                                    && (write.isUnknown() || (write.offset > last.offset && write.offset < endOffset)));
            if (!isAbsent || !mayBeDeleted) {
                wrong.add(key + " was " + (last.value == TOMBSTONE ? "deleted" : "set to " + last.value) + " at offset "
                        + last.offset + ", but the read found " + (found == null ? "nothing" : found));
            }
        });
        return wrong;
    }

    private static boolean explains(Write write, Read record) {
        return write.value == record.value() && (write.isUnknown() || write.offset == record.offset());
    }

    private List<Write> of(String key) {
        return writes.getOrDefault(key, List.of());
    }
}
