package dev.balsa.broker.queue.leader;

import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.common.record.IndexedBatch;
import dev.balsa.common.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Locks records for one request, within its limits, and collects their batches. */
final class Acquisition {
    private final QueueRequest request;
    private final List<AcquiredRange> ranges = new ArrayList<>();
    private final List<ByteBuffer> batches = new ArrayList<>();
    /** The records taken from {@link #partial}. */
    private final BitSet selected = new BitSet();

    private @Nullable IndexedBatch partial;
    private QueueResult.Attempt attempt = QueueResult.Attempt.NOT_LAST;
    private long records;
    private long sizeBytes;

    Acquisition(QueueRequest request) {
        this.request = request;
    }

    List<AcquiredRange> ranges() {
        return ranges;
    }

    List<ByteBuffer> batches() {
        return batches;
    }

    QueueResult.Attempt attempt() {
        return attempt;
    }

    void fill(RecordSelector selector, QueueDecider decider, QueuePolicy policy) {
        boolean roundsUp = request.mode() == QueueRequest.Mode.WHOLE_BATCHES && !policy.isKeyOrdered();
        RecordRange.Lock lock = decider.newLock(request.caller());
        long maxTogether = Integer.MAX_VALUE;
        while (records < Math.min(request.maxRecords(), maxTogether)) {
            RecordSelector.Run run = selector.next(roundsUp ? Integer.MAX_VALUE : request.maxRecords() - records);
            if (run == null) {
                break;
            }
            RecordRange range = run.range();
            int deliveryCount = decider.nextDeliveryCount(range);
            if (records == 0 && request.caller().defersLast() && policy.maxRecordsWith(deliveryCount) == 1) {
                attempt = QueueResult.Attempt.DEFERRED;
                break;
            }
            maxTogether = Math.min(maxTogether, policy.maxRecordsWith(deliveryCount));
            long count = records >= maxTogether ? 0 : take(run.first(maxTogether - records), selector.cache());
            if (count == 0) {
                break;
            }
            records += count;
            if (deliveryCount >= policy.deliveryLimit()) {
                attempt = range.lastLock() == null ? QueueResult.Attempt.LAST : QueueResult.Attempt.LAST_AFTER_EXPIRY;
            }
            add(decider.acquire(run.first(count).range(), lock));
        }
        closePartial();
    }

    /** Returns how many of the records fit. */
    private long take(RecordSelector.Run run, BatchCache cache) {
        RecordBatch batch = run.span().batch();
        boolean mustDecode = request.mode() == QueueRequest.Mode.UNCOMPRESSED
                && (batch.isCompressed() || sizeBytes + batch.sizeBytes() > request.maxBytes());
        if (run.range().size() == batch.recordCount() && !mustDecode) {
            if (!reserve(batch.sizeBytes())) {
                return 0;
            }
            closePartial();
            batches.add(batch.bytes());
            return batch.recordCount();
        }
        if (cache.get(run.range().firstOffset(), true) != run.span()) {
            return 0;
        }
        IndexedBatch index = run.span().index();
        if (index != partial) {
            closePartial();
            partial = index;
        }
        int first = index.ceiling(run.range().firstOffset());
        int count = 0;
        while (count < run.range().size()
                && reserve(index.sizeBytes(first + count) + (selected.isEmpty() ? RecordBatch.HEADER_BYTES : 0))) {
            selected.set(first + count++);
        }
        return count;
    }

    private boolean reserve(int bytes) {
        boolean fits = sizeBytes == 0 || sizeBytes + bytes <= request.maxBytes();
        sizeBytes += fits ? bytes : 0;
        return fits;
    }

    private void closePartial() {
        if (partial != null && !selected.isEmpty()) {
            batches.add(partial.select(selected));
        }
        selected.clear();
        partial = null;
    }

    private void add(AcquiredRange range) {
        boolean continues = !ranges.isEmpty()
                && ranges.getLast().lastOffset() + 1 == range.firstOffset()
                && ranges.getLast().deliveryCount() == range.deliveryCount();
        long firstOffset = continues ? ranges.removeLast().firstOffset() : range.firstOffset();
        ranges.add(new AcquiredRange(firstOffset, range.lastOffset(), range.deliveryCount(), range.acquisitionId()));
    }
}
