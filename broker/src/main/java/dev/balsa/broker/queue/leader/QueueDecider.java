package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.queue.state.QueueChange;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordOutcome;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.broker.queue.state.RecordStatus;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.IndexedBatch;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Decides what acknowledgements, time and deletions do to a queue's records. Does no I/O. */
final class QueueDecider {
    private static final RecordRange.Available AVAILABLE = new RecordRange.Available(null);
    private static final long MAX_DELAY_MS = TimeUnit.DAYS.toMillis(7);
    /** Covers the difference between two leaders' readings of the cluster time, and a jump too small to doubt. */
    private static final long CLOCK_MARGIN_MS = 12_000;

    private static final int CAUSE_BYTES = 1_024;
    private static final int SHORT_CAUSE_BYTES = 64;
    /** Further causes are short, which bounds the saved state. */
    private static final int MAX_CAUSE_CHARS = 128 << 10;

    private final WorkingState working;
    private final QueueState state;
    private final QueueClock clock;
    private long lastAcquisitionId;

    QueueDecider(WorkingState working, QueueClock clock, int term) {
        this.working = working;
        this.state = working.state();
        this.clock = clock;
        // The time and the term also avoid the ids that a restore or a forced recovery has forgotten.
        long timeMs = Math.clamp(clock.clusterTime().stampMs(), 0, 1L << 43);
        this.lastAcquisitionId = Math.max(state.lastAcquisitionId(), timeMs << 14) + ((long) term << 20);
    }

    /** Restarts the timers of the previous leader. */
    void takeOver(long logEndOffset) {
        if (state.nextOffset() > logEndOffset) {
            working.change(new QueueChange.Truncate(logEndOffset));
        }
        long reachedMs = clock.clusterTime().reachedMs();
        for (RecordRange range : state.ranges()) {
            if (range.phase() instanceof RecordRange.Delay(long dueMs, long delayMs)) {
                working.schedule(range, clock.inMs(Math.clamp(dueMs - reachedMs + CLOCK_MARGIN_MS, 0, delayMs)));
            } else if (range.phase() instanceof RecordRange.Lock lock) {
                // A Kafka client discards its acknowledgements along with its share session.
                boolean isOrphaned = lock.holder() != 0 && !working.policy().isKeyOrdered();
                // The response or the acknowledgement may have been lost with the previous leader.
                working.schedule(range.in(lock.withProvisional(true)), isOrphaned ? 0 : deadline(lock));
            }
        }
    }

    private long deadline(RecordRange.Lock lock) {
        return clock.inMs(lock.durationMs());
    }

    private static long hash(String holder) {
        byte[] bytes = holder.getBytes(StandardCharsets.UTF_8);
        return holder.isEmpty() ? 0 : IndexedBatch.hash(bytes, 0, bytes.length);
    }

    RecordRange.Lock newLock(QueueRequest.Caller caller) {
        QueuePolicy policy = working.policy();
        return new RecordRange.Lock(
                ++lastAcquisitionId,
                hash(caller.holder()),
                policy.lockMs(),
                caller.isConcurrent(),
                false,
                policy.isKeyOrdered());
    }

    /** Returns the count that the next delivery of available records has. */
    int nextDeliveryCount(RecordRange range) {
        return repeatsLastDelivery(range)
                ? range.deliveryCount()
                : Math.min(range.deliveryCount(), Integer.MAX_VALUE - 2) + 1;
    }

    private boolean repeatsLastDelivery(RecordRange range) {
        RecordRange.Lock lock = range.lastLock();
        return lock != null
                && lock.isProvisional()
                && range.deliveryCount() >= working.policy().deliveryLimit();
    }

    AcquiredRange acquire(RecordRange range, RecordRange.Lock lock) {
        int count = nextDeliveryCount(range);
        working.put(range.in(range.lastLock() == null ? lock : lock.afterExpiry())
                .withDeliveryCount(count)
                .until(deadline(lock)));
        return new AcquiredRange(range.firstOffset(), range.endOffset() - 1, count, lock.acquisitionId());
    }

    /** Starts the locks again, so that a slow commit does not shorten them. */
    void onDelivered(List<AcquiredRange> acquired) {
        forEachHeld(acquired, (range, lock) -> working.schedule(range, deadline(lock)));
    }

    void undo(List<AcquiredRange> acquired) {
        forEachHeld(acquired, this::giveBack);
    }

    private void giveBack(RecordRange range, RecordRange.Lock lock) {
        working.put(range.in(lock.followsExpiry() ? RecordRange.Available.INTERRUPTED : AVAILABLE)
                .withDeliveryCount(range.deliveryCount() - 1));
    }

    private void forEachHeld(List<AcquiredRange> acquired, BiConsumer<RecordRange, RecordRange.Lock> action) {
        for (AcquiredRange part : acquired) {
            for (RecordRange range : state.between(part.firstOffset(), part.lastOffset() + 1)) {
                if (range.phase() instanceof RecordRange.Lock lock && lock.acquisitionId() == part.acquisitionId()) {
                    action.accept(range, lock);
                }
            }
        }
    }

    /** Returns the failures by position. */
    Map<Integer, Failure> acknowledge(String holder, List<QueueAck> acks) {
        Map<Integer, Failure> failures = new TreeMap<>();
        long holderHash = hash(holder);
        for (int from = 0, to = 1; from < acks.size(); from = to++) {
            // Receipts name single records. Joining them keeps the entry small.
            while (to < acks.size() && acks.get(to).continues(acks.get(to - 1))) {
                to++;
            }
            if (to - from == 1
                    || acknowledge(holderHash, acks.get(from), acks.get(to - 1).lastOffset() + 1) != null) {
                for (int i = from; i < to; i++) {
                    Failure failure =
                            acknowledge(holderHash, acks.get(i), acks.get(i).lastOffset() + 1);
                    if (failure != null) {
                        failures.put(i, failure);
                    }
                }
            }
        }
        return failures;
    }

    private @Nullable Failure acknowledge(long holder, QueueAck ack, long endOffset) {
        List<RecordRange> ranges = state.between(ack.firstOffset(), endOffset);
        QueueChange.Remember memory =
                new QueueChange.Remember(ack.firstOffset(), endOffset, ack.acquisitionId(), code(ack.type()));
        boolean isRemembered =
                ack.acquisitionId() != QueueAck.BY_HOLDER && !ack.type().keepsLock();
        long offset = ack.firstOffset();
        for (RecordRange range : ranges) {
            if (range.firstOffset() == offset && holds(holder, ack, range)) {
                offset = range.endOffset();
            }
        }
        if (ranges.isEmpty() || offset < endOffset) {
            return isRemembered && state.remembers(memory) ? null : stale(offset);
        }
        for (RecordRange range : ranges) {
            RecordRange.Lock lock = Objects.requireNonNull(range.lastLock());
            switch (ack.type()) {
                case ACCEPT -> working.finish(range, RecordOutcome.ACCEPTED);
                case RELEASE -> release(range, ack);
                case REJECT -> deadLetter(range, ack.reason().isEmpty() ? "rejected by the consumer" : ack.reason());
                case RENEW -> renew(range, lock);
                case RETURN -> giveBack(range, lock);
                case START -> renew(range, lock.withProvisional(false));
            }
        }
        if (isRemembered) {
            working.change(memory);
        }
        return null;
    }

    /** Never shortens the lock, since its holder may not get the response. */
    private void renew(RecordRange range, RecordRange.Lock lock) {
        int lockMs = working.policy().lockMs();
        RecordRange.Lock renewed = lock.lastingAtLeast(lockMs);
        long deadlineNanos = Math.max(range.deadlineNanos(), clock.inMs(lockMs));
        if (renewed.equals(range.phase())) {
            working.schedule(range, deadlineNanos);
        } else {
            working.put(range.in(renewed).until(deadlineNanos));
        }
    }

    private static int code(QueueAck.Type type) {
        return switch (type) {
            case ACCEPT -> 1;
            case RELEASE -> 2;
            case REJECT -> 3;
            case RETURN -> 4;
            case RENEW, START -> 0;
        };
    }

    private boolean holds(long holder, QueueAck ack, RecordRange range) {
        RecordRange.Lock lock = range.lastLock();
        if (lock == null
                || lock.acquisitionId() == 0
                || (ack.type().keepsLock() && range.status() != RecordStatus.ACQUIRED)) {
            return false;
        }
        // An expired lock has given up the memory that splitting its range takes.
        if (range.status() != RecordStatus.ACQUIRED
                && Objects.requireNonNull(state.ceiling(range.firstOffset())).size() > range.size()
                && working.chargedShare().isExceeded()) {
            return false;
        }
        return ack.acquisitionId() == QueueAck.BY_HOLDER
                ? holder != 0 && lock.holder() == holder
                : lock.acquisitionId() == ack.acquisitionId();
    }

    private Failure stale(long offset) {
        RecordRange range = state.ceiling(offset);
        String found;
        if (range == null || range.firstOffset() > offset) {
            found = offset < state.nextOffset() ? "finished" : "available";
        } else {
            found = range.status() == RecordStatus.ACQUIRED
                    ? "redelivered"
                    : range.status().name().toLowerCase(Locale.ROOT);
        }
        return Failure.of(
                        ErrorReason.STALE_RECEIPT,
                        "this delivery no longer holds the record at offset " + offset + ", which is "
                                + found.replace('_', '-')
                                + "; if its lock expired, renew locks sooner or raise share.record.lock.duration.ms")
                .with("state", found);
    }

    private void release(RecordRange range, QueueAck ack) {
        long delayMs = Math.min(
                MAX_DELAY_MS, ack.delayMs() < 0 ? working.policy().backoffAfter(range.deliveryCount()) : ack.delayMs());
        retry(
                delayMs == 0
                        ? range.in(AVAILABLE)
                        : range.in(new RecordRange.Delay(clock.clusterTime().stampMs() + delayMs, delayMs))
                                .until(clock.inMs(delayMs)),
                ack.reason());
    }

    private void retry(RecordRange next, String reason) {
        if (next.deliveryCount() < working.policy().deliveryLimit() || repeatsLastDelivery(next)) {
            working.put(next);
        } else {
            deadLetter(next, reason.isEmpty() ? "reached share.delivery.count.limit" : reason);
        }
    }

    private void deadLetter(RecordRange range, String cause) {
        boolean isShort = cause.length() <= SHORT_CAUSE_BYTES / 4
                || state.causeChars() >= MAX_CAUSE_CHARS
                || working.chargedShare().isExceeded();
        ByteBuffer truncated = ByteBuffer.allocate(isShort ? SHORT_CAUSE_BYTES : CAUSE_BYTES);
        // The encoder stops before the first character that does not fit.
        StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(cause), truncated, true);
        working.put(range.in(new RecordRange.DeadLettering(
                new String(truncated.array(), 0, truncated.position(), StandardCharsets.UTF_8))));
    }

    void releaseHolder(String holder) {
        long holderHash = hash(holder);
        for (RecordRange range : state.ranges()) {
            if (holderHash != 0 && range.phase() instanceof RecordRange.Lock lock && lock.holder() == holderHash) {
                endTimer(range);
            }
        }
    }

    /** Ends the locks and delays that are due. */
    void endTimers() {
        long nowNanos = clock.nanos();
        for (RecordRange range = working.firstTimed();
                range != null && range.deadlineNanos() <= nowNanos;
                range = working.firstTimed()) {
            endTimer(range);
        }
    }

    private void endTimer(RecordRange range) {
        if (range.phase() instanceof RecordRange.Lock lock) {
            retry(range.in(new RecordRange.Available(lock)), "");
        } else {
            working.put(range.in(AVAILABLE));
        }
    }

    /** Finishes deleted records, except those that a consumer or the dead-letter path has yet to settle. */
    void expireBefore(long logStartOffset) {
        for (RecordRange range : state.between(0, logStartOffset)) {
            if (expiresAtOnce(range)) {
                working.finish(range, RecordOutcome.EXPIRED);
            }
        }
        if (state.nextOffset() < logStartOffset) {
            working.change(new QueueChange.Finish(state.nextOffset(), logStartOffset, RecordOutcome.EXPIRED));
        }
    }

    static boolean expiresAtOnce(RecordRange range) {
        return range.status() == RecordStatus.AVAILABLE || range.status() == RecordStatus.DELAYED;
    }
}
