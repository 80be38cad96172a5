package dev.balsa.chaos.workload;

import dev.balsa.chaos.workload.QueueAttempt.Position;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.QueueCounts;
import dev.balsa.proto.v1.Record;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A queue without a backlog, with its topic and dead letters, and the rules for how its records have ended. */
final class DrainedQueue {
    private static final String HEADER_PREFIX = "__dlq.errors.";

    private final QueueSpec queue;
    private final QueueCounts counts;
    private final List<PartitionContents> partitions;
    private final Map<Position, List<Record>> deadLettersBySource = new TreeMap<>();

    /** The records of the topic that the queue must have finished. */
    private final Map<Position, Record> records = new TreeMap<>();

    /** @param deadLetters those of all groups */
    DrainedQueue(
            QueueSpec queue, QueueCounts counts, List<PartitionContents> partitions, Collection<Record> deadLetters) {
        this.queue = queue;
        this.counts = counts;
        this.partitions = partitions;
        for (Record deadLetter : deadLetters) {
            if (header(deadLetter, "group").equals(queue.group())) {
                var source = new Position(
                        Integer.parseInt(header(deadLetter, "partition")),
                        Long.parseLong(header(deadLetter, "offset")));
                deadLettersBySource
                        .computeIfAbsent(source, _ -> new ArrayList<>())
                        .add(deadLetter);
            }
        }
        for (int i = 0; i < partitions.size(); i++) {
            PartitionContents log = partitions.get(i);
            for (Record record : (queue.readCommitted() ? log.committed() : log.all())
                    .tailMap(log.start())
                    .values()) {
                records.put(new Position(i, record.getOffset()), record);
            }
        }
    }

    QueueCounts counts() {
        return counts;
    }

    /** Returns the number of dead-letter records that repeat an earlier one. */
    long repeatedDeadLetters() {
        return deadLettersBySource.values().stream()
                .mapToLong(copies -> copies.size() - 1)
                .sum();
    }

    /**
     * Checks only the records that were written after a rollback. The totals also count earlier ones.
     *
     * @param firstOffsets the offset of the first such record, by partition number
     * @param firstDeadLetterOffset the offset of the first dead letter that was written after the rollback
     */
    List<String> violationsOfNewRecords(
            List<QueueAttempt> attempts, IntToLongFunction firstOffsets, long firstDeadLetterOffset) {
        Predicate<Position> isOld = position -> position.offset() < firstOffsets.applyAsLong(position.partition());
        records.keySet().removeIf(isOld);
        deadLettersBySource.keySet().removeIf(isOld);
        deadLettersBySource
                .values()
                .forEach(copies -> copies.removeIf(deadLetter -> deadLetter.getOffset() < firstDeadLetterOffset));
        deadLettersBySource.values().removeIf(List::isEmpty);
        return wrongRecords(attempts.stream()
                .filter(attempt -> !isOld.test(attempt.position()))
                .toList());
    }

    private List<String> wrongRecords(List<QueueAttempt> attempts) {
        List<String> wrong = wrongContents(attempts);
        wrong.addAll(wrongDeadLetters(attempts));
        if (!queue.deadLetterTopic().isEmpty()) {
            var byRecord = QueueAttempt.byRecord(attempts);
            vanished(attempts).stream()
                    .filter(this::isCommitted)
                    .forEach(position ->
                            wrong.add("lost record: " + position + " is neither accepted nor dead-lettered after "
                                    + byRecord.getOrDefault(position, List.of())));
        }
        return wrong;
    }

    /** Returns the records that are neither accepted nor dead-lettered. */
    private Set<Position> vanished(List<QueueAttempt> attempts) {
        Set<Position> vanished = positions(attempts, _ -> true);
        vanished.addAll(records.keySet());
        vanished.removeAll(positions(attempts, QueueAttempt::mayBeAccepted));
        vanished.removeAll(deadLettersBySource.keySet());
        return vanished;
    }

    /** A record that was only returned counts as never delivered, so compaction may remove it without a trace. */
    Set<Position> compactedAfterReturn(List<QueueAttempt> attempts) {
        Set<Position> compacted = vanished(attempts);
        compacted.removeAll(records.keySet());
        compacted.removeAll(positions(attempts, attempt -> attempt.count() > 1 || !attempt.mayBeReturned()));
        return queue.cleanup() == QueueLoad.Cleanup.COMPACTION ? compacted : Set.of();
    }

    /** @param attempts all deliveries since the queue was created */
    List<String> violations(List<QueueAttempt> attempts) {
        List<String> wrong = wrongRecords(attempts);
        Set<Position> mayBeAccepted = positions(attempts, QueueAttempt::mayBeAccepted);
        Set<Position> vanished = vanished(attempts);
        long kept = vanished.stream().filter(records::containsKey).count();
        boolean drops = queue.deadLetterTopic().isEmpty();
        long offsets = partitions.stream().mapToLong(PartitionContents::end).sum();
        long removed = offsets
                - partitions.stream()
                        .mapToLong(log -> log.all().tailMap(log.start()).size())
                        .sum();
        boolean hasGaps = queue.readCommitted() || queue.cleanup() == QueueLoad.Cleanup.COMPACTION;
        long discarded = counts.getDropped() + counts.getExpired();
        Set<Position> rejected = positions(attempts, QueueAttempt::isRejected);
        rejected.removeAll(deadLettersBySource.keySet());
        expect(
                wrong,
                "accepted",
                counts.getAccepted(),
                positions(attempts, QueueAttempt::isAccepted).size(),
                mayBeAccepted.size());
        expect(
                wrong,
                "dead-lettered",
                counts.getDeadLettered(),
                deadLettersBySource.keySet().stream()
                        .filter(records::containsKey)
                        .count(),
                deadLettersBySource.size());
        // With a dead-letter topic, only the records that read_committed no longer returns may be dropped.
        long uncommitted =
                offsets - records.keySet().stream().filter(this::isCommitted).count();
        long mayBeDropped = queue.readCommitted() ? 0 : uncommitted;
        expect(wrong, "dropped", counts.getDropped(), drops ? kept : 0, drops ? offsets : mayBeDropped);
        expect(wrong, "expired", counts.getExpired(), 0, removed);
        vanished.removeAll(compactedAfterReturn(attempts));
        expect(wrong, "dropped or expired", discarded, Math.max(vanished.size(), rejected.size()), offsets);
        expect(
                wrong,
                "finished",
                counts.getAccepted() + counts.getDeadLettered() + discarded,
                hasGaps ? records.size() : offsets,
                records.size() + removed);
        return wrong;
    }

    /** @param attempts all deliveries of a queue whose consumers all set {@code concurrent} */
    List<String> innocentDeadLetters(List<QueueAttempt> attempts) {
        Set<Position> failed = positions(attempts, QueueAttempt::mayHaveFailed);
        return deadLettersBySource.keySet().stream()
                .filter(position -> !failed.contains(position))
                .map(position -> "wrong dead letter: " + position + " has had no failure of its own")
                .toList();
    }

    /**
     * Checks a queue of a restored cluster.
     *
     * @param original the deliveries of the cluster that took the backup
     * @param attempts those of the restored cluster
     * @param beganMs a time at which the backup had not begun
     * @param resultsEnd the end offset of the restored results
     */
    List<String> violationsOfRestore(
            List<QueueAttempt> original, List<QueueAttempt> attempts, long beganMs, long resultsEnd) {
        List<String> wrong = wrongContents(attempts);
        var delivered = QueueAttempt.byRecord(attempts);
        for (QueueAttempt before : original) {
            for (QueueAttempt after : delivered.getOrDefault(before.position(), List.of())) {
                if (before.mayBeReturned()) {
                    continue;
                }
                boolean isAtLimit = before.count() == QueueLoad.DELIVERY_LIMIT;
                if ((before.isLast() || isAtLimit) && before.confirmedMs() < beganMs) {
                    wrong.add("finished record: the restore has " + after + " despite " + before);
                } else if (before.returnedMs < beganMs && after.count() < before.count() + (isAtLimit ? 0 : 1)) {
                    wrong.add("delivery count: the restore has " + after + " despite " + before);
                }
            }
        }
        Set<Position> lost = new TreeSet<>(records.keySet());
        lost.removeIf(position -> !isCommitted(position));
        lost.removeAll(delivered.keySet());
        lost.removeAll(deadLettersBySource.keySet());
        lost.removeAll(positions(
                original,
                before -> before.mayBeAccepted() && before.resultOffset() >= 0 && before.resultOffset() < resultsEnd));
        lost.forEach(position ->
                wrong.add("lost record: the restore has finished " + position + " without its result or dead letter"));
        return wrong;
    }

    private List<String> wrongContents(List<QueueAttempt> attempts) {
        List<String> wrong = new ArrayList<>();
        for (QueueAttempt attempt : attempts) {
            Record record = attempt.delivery.getRecord();
            if (!mayHold(attempt.position(), record)) {
                wrong.add("wrong record: " + attempt + " is aborted or not in the topic");
            }
        }
        return wrong;
    }

    private List<String> wrongDeadLetters(List<QueueAttempt> attempts) {
        List<String> wrong = new ArrayList<>();
        for (QueueAttempt attempt : attempts) {
            for (Record deadLetter : deadLettersBySource.getOrDefault(attempt.position(), List.of())) {
                boolean lacksCause = attempt.isRejected()
                        && !header(deadLetter, "message")
                                .contains(attempt.decision().getReason());
                if (attempt.isAccepted() || lacksCause || !isCopy(deadLetter, attempt.delivery.getRecord())) {
                    wrong.add("wrong dead letter: the one at offset " + deadLetter.getOffset() + " contradicts "
                            + attempt);
                }
            }
        }
        Set<Position> mayBeRejected =
                positions(attempts, attempt -> attempt.decision().getType() == AcknowledgeType.ACKNOWLEDGE_TYPE_REJECT);
        deadLettersBySource.forEach((source, copies) -> {
            // Compaction can remove a record between the two reads of the partition.
            if (records.containsKey(source)
                    && !isCommitted(source)
                    && queue.cleanup() != QueueLoad.Cleanup.COMPACTION) {
                wrong.add("wrong dead letter: that of " + source + " revives an aborted record");
            }
            boolean isEarly = !mayBeRejected.contains(source)
                    && Integer.parseInt(header(copies.getFirst(), "delivery.count")) < QueueLoad.DELIVERY_LIMIT;
            if (isEarly || !mayHold(source, copies.getFirst())) {
                wrong.add("wrong dead letter: that of " + source + (isEarly ? " has no cause" : " is not a copy"));
            }
        });
        return wrong;
    }

    private boolean isCommitted(Position position) {
        return records.containsKey(position)
                && partitions.get(position.partition()).committed().containsKey(position.offset());
    }

    private boolean mayHold(Position position, Record record) {
        Record stored = records.get(position);
        return stored == null
                ? queue.cleanup() == QueueLoad.Cleanup.COMPACTION
                        || position.offset()
                                < partitions.get(position.partition()).start()
                : isCopy(record, stored);
    }

    private static boolean isCopy(Record one, Record other) {
        return one.getHasKey() == other.getHasKey()
                && one.getKey().equals(other.getKey())
                && one.getNullValue() == other.getNullValue()
                && one.getValue().equals(other.getValue());
    }

    private static void expect(List<String> wrong, String name, long count, long min, long max) {
        if (count < min || count > max) {
            wrong.add("wrong total: " + count + " records are " + name + ", not " + min + " to " + max);
        }
    }

    private static Set<Position> positions(List<QueueAttempt> attempts, Predicate<QueueAttempt> filter) {
        return attempts.stream()
                .filter(filter)
                .map(QueueAttempt::position)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String header(Record deadLetter, String name) {
        return deadLetter.getHeadersList().stream()
                .filter(header -> header.getKey().equals(HEADER_PREFIX + name))
                .map(header -> header.getValue().toStringUtf8())
                .findFirst()
                .orElse("");
    }
}
