package dev.balsa.broker.queue.state;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Writes a QUEUE payload or a saved row: a version, followed by unsigned varints. */
final class ChangeWriter {
    static final int VERSION = 2;

    static final int RESET = 1;
    static final int AVAILABLE = 2;
    static final int LOCK_EXPIRED = 3;
    static final int ACQUIRED = 4;
    static final int DELAYED = 5;
    static final int DEAD_LETTERING = 6;
    static final int FINISH = 7;
    static final int REMEMBER = 8;
    static final int FORGET = 9;
    static final int TRUNCATE = 10;
    static final int DROP = 11;
    /** Names the queue of the following changes. */
    static final int QUEUE = 12;

    // The flags of a lock.
    static final int PROVISIONAL = 1;
    static final int FOLLOWS_EXPIRY = 2;
    static final int KEY_ORDERED = 4;

    static final List<RecordOutcome> OUTCOMES = List.of(RecordOutcome.values());

    private byte[] bytes = new byte[128];
    private int sizeBytes;

    ChangeWriter() {
        numbers(VERSION);
    }

    void change(QueueChange change) {
        switch (change) {
            case QueueChange.Reset(long offset) -> numbers(RESET, offset);
            case QueueChange.Put(RecordRange range) -> put(range);
            case QueueChange.Finish(long first, long end, RecordOutcome outcome) ->
                numbers(FINISH, first, end - first, OUTCOMES.indexOf(outcome));
            case QueueChange.Remember(long first, long end, long id, int type) ->
                numbers(REMEMBER, first, end - first, id, type);
            case QueueChange.Forget(int kept) -> numbers(FORGET, kept);
            case QueueChange.Truncate(long endOffset) -> numbers(TRUNCATE, endOffset);
            case QueueChange.Drop() -> numbers(DROP);
        }
    }

    private void put(RecordRange range) {
        switch (range.phase()) {
            case RecordRange.Available available -> {
                RecordRange.Lock lock = available.expired();
                if (lock == null) {
                    range(AVAILABLE, range);
                } else {
                    lock(LOCK_EXPIRED, range, lock);
                }
            }
            case RecordRange.Lock lock -> lock(ACQUIRED, range, lock);
            case RecordRange.Delay(long dueMs, long delayMs) -> range(DELAYED, range, dueMs, delayMs);
            case RecordRange.DeadLettering(String cause) -> {
                byte[] text = cause.getBytes(StandardCharsets.UTF_8);
                range(DEAD_LETTERING, range, text.length);
                for (byte next : text) {
                    append(next);
                }
            }
        }
    }

    private void lock(int tag, RecordRange range, RecordRange.Lock lock) {
        int flags = (lock.isProvisional() ? PROVISIONAL : 0)
                | (lock.followsExpiry() ? FOLLOWS_EXPIRY : 0)
                | (lock.isKeyOrdered() ? KEY_ORDERED : 0);
        range(tag, range, lock.acquisitionId(), lock.holder(), lock.durationMs(), flags);
    }

    private void range(int tag, RecordRange range, long... details) {
        numbers(tag, range.firstOffset(), range.size(), range.deliveryCount());
        numbers(details);
    }

    void numbers(long... values) {
        for (long value : values) {
            long rest = value;
            for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
                append((byte) (rest | 0x80));
            }
            append((byte) rest);
        }
    }

    private void append(byte value) {
        if (sizeBytes == bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * sizeBytes);
        }
        bytes[sizeBytes++] = value;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    byte[] toBytes() {
        return Arrays.copyOf(bytes, sizeBytes);
    }
}
