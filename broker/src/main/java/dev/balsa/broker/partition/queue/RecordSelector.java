package dev.balsa.broker.partition.queue;

import dev.balsa.broker.partition.queuestate.QueueChange;
import dev.balsa.broker.partition.queuestate.QueueState;
import dev.balsa.broker.partition.queuestate.RecordOutcome;
import dev.balsa.broker.partition.queuestate.RecordRange;
import dev.balsa.broker.partition.queuestate.RecordStatus;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds the records that a queue delivers next, lowest offset first. Event loop only. */
final class RecordSelector {
    static final int MAX_UNFINISHED = 10_000;
    /** Lets every queue make progress while the broker's budget is exhausted. */
    private static final int MIN_UNFINISHED = 16;

    /** Consecutive deliverable records of one batch. */
    record Run(RecordRange range, BatchCache.Span span) {}

    private final QueueHost host;
    private final WorkingState working;
    private final QueueState state;
    private final BatchCache cache;

    RecordSelector(QueueHost host, WorkingState working, BatchCache cache) {
        this.host = host;
        this.working = working;
        this.state = working.state();
        this.cache = cache;
    }

    BatchCache cache() {
        return cache;
    }

    private long endOffset() {
        return host.reads().endOffset(working.policy().isolation());
    }

    private long freeLocks() {
        return working.policy().maxLocks() - state.count(RecordStatus.ACQUIRED);
    }

    private long room() {
        return (host.shared().memory().state.isExhausted() ? MIN_UNFINISHED : MAX_UNFINISHED) - state.unfinished();
    }

    /** Estimates how many records can be acquired now. 0 is exact. */
    long deliverable() {
        if (next(1) == null) {
            return 0;
        }
        KeyOrder keys = working.keys();
        return Math.min(
                freeLocks(),
                keys != null
                        ? keys.ready().size()
                        : state.count(RecordStatus.AVAILABLE)
                                + Math.max(0, Math.min(room(), endOffset() - state.nextOffset())));
    }

    /** Returns null if no record is deliverable, or if the cache has missed. */
    @Nullable
    Run next(long maxRecords) {
        KeyOrder keys = working.keys();
        while (freeLocks() > 0 && (keys == null || readKeys(keys))) {
            long limit = Math.min(maxRecords, freeLocks());
            RecordRange range = keys == null ? working.firstAvailable() : firstReady(keys, limit);
            if (range == null) {
                if (!advance()) {
                    return null;
                }
                continue;
            }
            long offset = range.firstOffset();
            BatchCache.Span span = spanAt(offset, false);
            if (span == null) {
                return null;
            }
            if (span.skipGap(offset) == offset) {
                return new Run(
                        range.clip(offset, span.skipRecords(offset, offset + Math.min(limit, range.size()))), span);
            }
            finishDeleted(range.clip(offset, span.skipGap(offset)));
        }
        return null;
    }

    private void finishDeleted(RecordRange range) {
        working.finish(range, range.deliveryCount() == 0 ? outcomeOfGap(range.firstOffset()) : RecordOutcome.EXPIRED);
    }

    private RecordOutcome outcomeOfGap(long offset) {
        return offset < host.reads().startOffset() ? RecordOutcome.EXPIRED : RecordOutcome.SKIPPED;
    }

    private BatchCache.@Nullable Span spanAt(long offset, boolean needsIndex) {
        return offset < endOffset() ? cache.get(offset, needsIndex) : null;
    }

    private @Nullable RecordRange firstReady(KeyOrder keys, long limit) {
        if (keys.ready().isEmpty()) {
            return null;
        }
        long first = keys.ready().first();
        long end = first + 1;
        while (end - first < limit && keys.ready().contains(end)) {
            end++;
        }
        return Objects.requireNonNull(state.ceiling(first)).clip(first, end);
    }

    /** Moves the queue's next offset past a gap or past records of one batch. Returns whether it moved. */
    private boolean advance() {
        long offset = state.nextOffset();
        long room = room();
        BatchCache.Span span = room > 0 ? spanAt(offset, working.keys() != null) : null;
        if (span == null) {
            return false;
        }
        if (span.skipGap(offset) > offset) {
            working.change(new QueueChange.Finish(offset, span.skipGap(offset), outcomeOfGap(offset)));
        } else {
            working.defer(new QueueChange.Put(new RecordRange(
                    offset, span.skipRecords(offset, offset + room), 0, new RecordRange.Available(null), 0)));
        }
        return true;
    }

    /** Returns whether the keys of all unfinished records are known. */
    private boolean readKeys(KeyOrder keys) {
        for (RecordRange range = state.ceiling(keys.endOffset());
                range != null;
                range = state.ceiling(keys.endOffset())) {
            long offset = Math.max(range.firstOffset(), keys.endOffset());
            BatchCache.Span span = spanAt(offset, true);
            if (span == null) {
                return false;
            }
            for (; offset < Math.min(range.endOffset(), span.endOffset); offset++) {
                if (span.skipGap(offset) == offset) {
                    keys.add(offset, span.index().keyHash(span.index().ceiling(offset)), range.status());
                } else if (QueueDecider.expiresAtOnce(range)) {
                    finishDeleted(range.clip(offset, offset + 1));
                } else {
                    keys.addDeleted(offset, range.status());
                }
            }
        }
        return keys.unknownLock().isEmpty();
    }

    /** Why records cannot be delivered, or an empty string. */
    String problem() {
        KeyOrder keys = working.keys();
        if (keys != null && keys.unknownLock().isPresent()) {
            return "the locked record at offset " + keys.unknownLock().getAsLong()
                    + " was deleted, so its key is unknown; deliveries resume when it is acknowledged or its lock expires";
        }
        boolean hasReady = keys == null
                ? working.firstAvailable() != null
                : !keys.ready().isEmpty() || state.ceiling(keys.endOffset()) != null;
        if (hasReady || room() > 0 || freeLocks() <= 0 || state.nextOffset() >= endOffset()) {
            return cache.problem();
        }
        if (state.unfinished() < MAX_UNFINISHED) {
            return "the broker's memory for unfinished records is used up; finish records, delete unused queues or give it a larger heap";
        }
        return "later records wait, because " + MAX_UNFINISHED + " are unfinished"
                + (keys == null || keys.blocked() == 0 ? "" : ", of which " + keys.describeHottestKey())
                + "; accept or reject them, or shorten their delays";
    }
}
