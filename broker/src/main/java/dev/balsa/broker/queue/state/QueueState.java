package dev.balsa.broker.queue.state;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One queue in one partition. A record before the next offset is finished unless a range holds it. Not thread-safe. */
public final class QueueState {
    /** Follows the ranges, also as they split and merge. */
    public interface Observer {
        void onRange(RecordRange range, boolean isAdded);
    }

    private static final int MAX_REMEMBERED = 2_048;
    private static final int QUEUE_BYTES = 600;
    private static final int RANGE_BYTES = 160;
    private static final int REMEMBERED_BYTES = 48;

    private final NavigableMap<Long, RecordRange> ranges = new TreeMap<>();
    private final ArrayDeque<QueueChange.Remember> remembered = new ArrayDeque<>();
    private final Map<RecordStatus, Long> counts = new EnumMap<>(RecordStatus.class);
    private final Map<RecordOutcome, Long> totals = new EnumMap<>(RecordOutcome.class);
    private Observer observer = (_, _) -> {};
    private long nextOffset;
    private long lastAcquisitionId;
    private long redelivered;
    private long unfinished;
    private long causeChars;

    public QueueState(long nextOffset) {
        this.nextOffset = nextOffset;
    }

    /** Returns a copy that reports its present and future ranges. */
    public QueueState copy(Observer rangeObserver) {
        QueueState copy = new QueueState(nextOffset);
        copy.observer = rangeObserver;
        ranges.values().forEach(copy::add);
        copy.remembered.addAll(remembered);
        copy.totals.putAll(totals);
        copy.lastAcquisitionId = lastAcquisitionId;
        copy.redelivered = redelivered;
        return copy;
    }

    /** The first offset that the queue has not reached. */
    public long nextOffset() {
        return nextOffset;
    }

    public long lastAcquisitionId() {
        return lastAcquisitionId;
    }

    /** The number of records in ranges. */
    public long unfinished() {
        return unfinished;
    }

    public long count(RecordStatus status) {
        return counts.getOrDefault(status, 0L);
    }

    public long total(RecordOutcome outcome) {
        return totals.getOrDefault(outcome, 0L);
    }

    public long redelivered() {
        return redelivered;
    }

    /** The total length of the causes of dead letters. */
    public long causeChars() {
        return causeChars;
    }

    public int rememberedCount() {
        return remembered.size();
    }

    public long heapBytes() {
        return QUEUE_BYTES
                + (long) RANGE_BYTES * ranges.size()
                + (long) REMEMBERED_BYTES * remembered.size()
                + 2 * causeChars;
    }

    /** Returns the range with this offset, or else the next one. */
    public @Nullable RecordRange ceiling(long offset) {
        Map.Entry<Long, RecordRange> found = ranges.floorEntry(offset);
        if (found == null || found.getValue().endOffset() <= offset) {
            found = ranges.higherEntry(offset);
        }
        return found == null ? null : found.getValue();
    }

    /** Returns a copy of the ranges, clipped to these offsets. */
    public List<RecordRange> between(long firstOffset, long endOffset) {
        List<RecordRange> found = new ArrayList<>();
        for (long offset = firstOffset; offset < endOffset; ) {
            RecordRange range = ceiling(offset);
            if (range == null || range.firstOffset() >= endOffset) {
                break;
            }
            found.add(range.clip(firstOffset, endOffset));
            offset = range.endOffset();
        }
        return found;
    }

    public List<RecordRange> ranges() {
        return List.copyOf(ranges.values());
    }

    public boolean remembers(QueueChange.Remember ack) {
        for (QueueChange.Remember known : remembered.reversed()) {
            if (known.acquisitionId() == ack.acquisitionId()
                    && known.type() == ack.type()
                    && known.firstOffset() <= ack.firstOffset()
                    && known.endOffset() >= ack.endOffset()) {
                return true;
            }
        }
        return false;
    }

    /** Accepts any change in any state. */
    public void apply(QueueChange change) {
        switch (change) {
            case QueueChange.Put(RecordRange range) -> put(range);
            case QueueChange.Finish(long firstOffset, long endOffset, RecordOutcome outcome) -> {
                long before = unfinished;
                removeRanges(firstOffset, endOffset);
                totals.merge(outcome, before - unfinished + Math.max(0, endOffset - nextOffset), Long::sum);
                nextOffset = Math.max(nextOffset, endOffset);
            }
            case QueueChange.Remember ack -> {
                remembered.add(ack);
                forget(MAX_REMEMBERED);
            }
            case QueueChange.Forget(int kept) -> forget(kept);
            case QueueChange.Reset(long offset) -> {
                removeRanges(0, Long.MAX_VALUE);
                forget(0);
                nextOffset = offset;
            }
            case QueueChange.Truncate(long endOffset) -> {
                removeRanges(endOffset, Long.MAX_VALUE);
                nextOffset = Math.min(nextOffset, endOffset);
            }
            case QueueChange.Drop() -> removeRanges(0, Long.MAX_VALUE);
        }
    }

    private void forget(int kept) {
        while (remembered.size() > kept) {
            remembered.remove();
        }
    }

    private void put(RecordRange range) {
        for (RecordRange old : removeRanges(range.firstOffset(), range.endOffset())) {
            redelivered += old.size() * (Math.max(1, range.deliveryCount()) - Math.max(1, old.deliveryCount()));
        }
        Map.Entry<Long, RecordRange> previous = ranges.lowerEntry(range.firstOffset());
        if (previous != null && range.continues(previous.getValue())) {
            remove(previous.getValue());
            add(new RecordRange(
                    previous.getKey(), range.endOffset(), range.deliveryCount(), range.phase(), range.deadlineNanos()));
        } else {
            add(range);
        }
        nextOffset = Math.max(nextOffset, range.endOffset());
        if (range.phase() instanceof RecordRange.Lock lock) {
            lastAcquisitionId = Math.max(lastAcquisitionId, lock.acquisitionId());
        }
    }

    /** Removes and returns the records between two offsets. */
    private List<RecordRange> removeRanges(long firstOffset, long endOffset) {
        List<RecordRange> parts = between(firstOffset, endOffset);
        for (RecordRange part : parts) {
            RecordRange whole = Objects.requireNonNull(ceiling(part.firstOffset()));
            remove(whole);
            if (whole.firstOffset() < firstOffset) {
                add(whole.clip(0, firstOffset));
            }
            if (whole.endOffset() > endOffset) {
                add(whole.clip(endOffset, Long.MAX_VALUE));
            }
        }
        return parts;
    }

    private void add(RecordRange range) {
        ranges.put(range.firstOffset(), range);
        account(range, 1);
    }

    private void remove(RecordRange range) {
        ranges.remove(range.firstOffset());
        account(range, -1);
    }

    private void account(RecordRange range, long sign) {
        unfinished += sign * range.size();
        counts.merge(range.status(), sign * range.size(), Long::sum);
        if (range.phase() instanceof RecordRange.DeadLettering(String cause)) {
            causeChars += sign * cause.length();
        }
        observer.onRange(range, sign > 0);
    }

    byte[] encode() {
        ChangeWriter out = new ChangeWriter();
        out.numbers(nextOffset, lastAcquisitionId, redelivered);
        for (RecordOutcome outcome : RecordOutcome.values()) {
            out.numbers(total(outcome));
        }
        ranges.values().forEach(range -> out.change(new QueueChange.Put(range)));
        remembered.forEach(out::change);
        return out.toBytes();
    }

    static QueueState decode(byte[] row) {
        ChangeReader in = new ChangeReader(ByteBuffer.wrap(row));
        QueueState state = new QueueState(in.number());
        state.lastAcquisitionId = in.number();
        state.redelivered = in.number();
        for (RecordOutcome outcome : RecordOutcome.values()) {
            state.totals.put(outcome, in.number());
        }
        while (in.hasMore()) {
            state.apply(in.change());
        }
        return state;
    }
}
