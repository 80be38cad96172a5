package dev.balsa.broker.queue.state;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Reads the output of a {@link ChangeWriter}. Throws {@link IllegalArgumentException} if it is malformed. */
final class ChangeReader {

    private final ByteBuffer in;
    private long queueId;

    ChangeReader(ByteBuffer bytes) {
        this.in = bytes.duplicate();
        long version = number();
        if (version != ChangeWriter.VERSION) {
            throw malformed("the unknown version " + version);
        }
    }

    boolean hasMore() {
        return in.hasRemaining();
    }

    /** The queue of the last change. */
    long queueId() {
        return queueId;
    }

    QueueChange change() {
        int tag = upTo(ChangeWriter.QUEUE);
        if (tag == ChangeWriter.QUEUE) {
            queueId = number();
            tag = upTo(ChangeWriter.DROP);
        }
        return switch (tag) {
            case ChangeWriter.RESET -> new QueueChange.Reset(number());
            case ChangeWriter.FORGET -> new QueueChange.Forget(upTo(Integer.MAX_VALUE));
            case ChangeWriter.TRUNCATE -> new QueueChange.Truncate(number());
            case ChangeWriter.DROP -> new QueueChange.Drop();
            default -> rangeChange(tag);
        };
    }

    private QueueChange rangeChange(int tag) {
        long first = number();
        long end = first + number();
        if (first < 0 || end <= first) {
            throw malformed("a range from " + first + " to " + end);
        }
        return switch (tag) {
            case ChangeWriter.FINISH ->
                new QueueChange.Finish(first, end, ChangeWriter.OUTCOMES.get(upTo(ChangeWriter.OUTCOMES.size() - 1)));
            case ChangeWriter.REMEMBER -> new QueueChange.Remember(first, end, number(), upTo(Byte.MAX_VALUE));
            default -> new QueueChange.Put(new RecordRange(first, end, upTo(Integer.MAX_VALUE), phase(tag), 0));
        };
    }

    private RecordRange.Phase phase(int tag) {
        return switch (tag) {
            case ChangeWriter.AVAILABLE -> new RecordRange.Available(null);
            case ChangeWriter.LOCK_EXPIRED -> new RecordRange.Available(lock());
            case ChangeWriter.ACQUIRED -> lock();
            case ChangeWriter.DELAYED -> new RecordRange.Delay(number(), number());
            case ChangeWriter.DEAD_LETTERING -> new RecordRange.DeadLettering(text());
            default -> throw malformed("the unknown change " + tag);
        };
    }

    private RecordRange.Lock lock() {
        long acquisitionId = number();
        long holder = number();
        int durationMs = upTo(Integer.MAX_VALUE);
        int flags = upTo(ChangeWriter.PROVISIONAL | ChangeWriter.FOLLOWS_EXPIRY | ChangeWriter.KEY_ORDERED);
        return new RecordRange.Lock(
                acquisitionId,
                holder,
                durationMs,
                (flags & ChangeWriter.PROVISIONAL) != 0,
                (flags & ChangeWriter.FOLLOWS_EXPIRY) != 0,
                (flags & ChangeWriter.KEY_ORDERED) != 0);
    }

    private String text() {
        byte[] text = new byte[upTo(in.remaining())];
        if (text.length > in.remaining()) {
            throw malformed("an incomplete text");
        }
        in.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }

    long number() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += 7) {
            byte next = in.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        throw malformed("an incomplete number");
    }

    private int upTo(int max) {
        long value = number();
        if (value < 0 || value > max) {
            throw malformed(value + " where at most " + max + " is valid");
        }
        return (int) value;
    }

    private static IllegalArgumentException malformed(String found) {
        return new IllegalArgumentException("the state of a queue has " + found);
    }
}
