package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Record;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rules for locks, delivery counts, delays and key order. A record is locked at some time during its Receive, so
 * each rule compares the latest time of one event with the earliest of another.
 *
 * @param misdated the periods in which a leader may have taken over with a wrong cluster time
 * @param sessionLosses one period for each request of a share session whose response may have been lost
 */
record DeliveryRules(
        QueueSpec queue, int deliveryLimit, List<Period> misdated, List<Period> sessionLosses, Coverage coverage) {
    record Period(long fromMs, long toMs) {
        boolean overlaps(long startMs, long endMs) {
            return fromMs <= endMs && toMs >= startMs;
        }
    }

    private record Key(int partition, ByteString bytes) {}

    List<String> violations(List<QueueAttempt> attempts) {
        List<String> wrong = new ArrayList<>();
        Map<Key, QueueAttempt> lastHolders = new HashMap<>();
        QueueAttempt.byRecord(attempts).forEach((position, ofRecord) -> {
            checkRecord(ofRecord, wrong);
            Record record = ofRecord.getFirst().delivery.getRecord();
            if (queue.isOrdered() && record.getHasKey()) {
                Key key = new Key(position.partition(), record.getKey());
                QueueAttempt holder = lastHolders.get(key);
                for (QueueAttempt attempt : ofRecord) {
                    if (holder != null && attempt.returnedMs < keyFreedMs(holder)) {
                        wrong.add("key order: " + attempt + " precedes the end of " + holder);
                    }
                    lastHolders.merge(key, attempt, (one, other) -> keyFreedMs(one) > keyFreedMs(other) ? one : other);
                }
            }
        });
        return wrong;
    }

    /** A confirmation shows that the record was still unfinished, even if its lock had expired. */
    private static long keyFreedMs(QueueAttempt attempt) {
        return attempt.isLast() ? attempt.decidedMs() : attempt.unlockedMs();
    }

    private void checkRecord(List<QueueAttempt> attempts, List<String> wrong) {
        for (int i = 0; i < attempts.size(); i++) {
            QueueAttempt attempt = attempts.get(i);
            if (attempt.count() < 1 || attempt.count() > deliveryLimit) {
                wrong.add("delivery count: " + attempt + " is out of range");
            }
            if (attempt.wasReceiptRejectedWhileLocked()) {
                wrong.add("lost lock: " + attempt);
            }
            for (QueueAttempt later : attempts.subList(i + 1, attempts.size())) {
                // Responses with the same count can overtake each other.
                if (later.count() > attempt.count() || conflict(later, attempt).isPresent()) {
                    conflict(attempt, later).ifPresent(rule -> wrong.add(rule + ": " + later + " follows " + attempt));
                }
            }
            if (i > 0) {
                Optional.ofNullable(attempts.get(i - 1).allowanceToEndBy(attempt.returnedMs))
                        .ifPresent(coverage::count);
            }
            List<QueueAttempt> previous = withHighestCountBelow(attempt.count(), attempts);
            if (!previous.isEmpty() && previous.stream().allMatch(earlier -> skipsCounts(earlier, attempt))) {
                wrong.add("delivery count: " + attempt + " follows " + previous.getLast());
            }
        }
    }

    private static List<QueueAttempt> withHighestCountBelow(int count, List<QueueAttempt> attempts) {
        int highest = attempts.stream()
                .mapToInt(QueueAttempt::count)
                .filter(other -> other < count)
                .max()
                .orElse(-1);
        return attempts.stream().filter(attempt -> attempt.count() == highest).toList();
    }

    private boolean mayRepeat(QueueAttempt attempt) {
        return attempt.mayBeReturned()
                || coverage.allows(
                        Allowance.REPEATED_LAST_DELIVERY,
                        attempt.count() == deliveryLimit && attempt.confirmedMs() == QueueAttempt.NEVER);
    }

    private Optional<String> conflict(QueueAttempt earlier, QueueAttempt later) {
        if (earlier.isLast() && (earlier.hasReceipt() || later.invokedMs > earlier.confirmedMs())) {
            return Optional.of("finished record");
        } else if (later.count() == earlier.count() && !mayRepeat(earlier)) {
            return Optional.of("delivery count");
        } else if (later.returnedMs < earlier.unlockedMs()) {
            return Optional.of("two locks");
        } else if (earlier.hasReceipt() && earlier.isConfirmed(AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE)) {
            long delayMs = earlier.decision().hasDelayMs() ? earlier.decision().getDelayMs() : QueueLoad.BACKOFF_MS;
            long waitedMs = later.returnedMs - earlier.decidedMs();
            boolean isMisdated =
                    misdated.stream().anyMatch(period -> period.overlaps(earlier.decidedMs(), later.returnedMs));
            if (waitedMs < delayMs
                    && !coverage.allows(Allowance.TIMER_TOLERANCE, waitedMs >= delayMs * 95 / 100)
                    && !coverage.allows(Allowance.DELAY_AFTER_CLOCK_JUMP, isMisdated)) {
                return Optional.of("short delay");
            }
        }
        return Optional.empty();
    }

    /** A delivery whose response was lost keeps its lock to the end, unless it belongs to a share session. */
    private boolean skipsCounts(QueueAttempt earlier, QueueAttempt next) {
        int unseen =
                next.count() - earlier.count() - (earlier.isConfirmed(AcknowledgeType.ACKNOWLEDGE_TYPE_RETURN) ? 0 : 1);
        long lockedMs = next.returnedMs - earlier.unlockedMs();
        if (unseen <= 0 || lockedMs >= unseen * QueueAttempt.MIN_LOCK_MS) {
            return false;
        }
        long lostSessions = sessionLosses.stream()
                .filter(loss -> loss.overlaps(earlier.invokedMs, next.returnedMs))
                .count();
        return !coverage.allows(Allowance.UNLOCKED_BY_LIBRARY, queue.hasLibraries())
                && !coverage.allows(
                        Allowance.ATTEMPT_LOST_WITH_SESSION,
                        lockedMs >= (unseen - lostSessions) * QueueAttempt.MIN_LOCK_MS);
    }
}
