package dev.balsa.broker.queue.leader;

import dev.balsa.broker.queue.state.QueueChange;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordOutcome;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.broker.queue.state.RecordStatus;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the records that a queue delivers next, lowest offset first. Event loop only. */
final class RecordSelector {
    static final int MAX_UNFINISHED = 10_000;
    /** Lets a queue make progress beyond its share of the memory. */
    static final int MIN_RECORDS = 16;

    /** Consecutive deliverable records of one batch. */
    record Run(RecordRange range, BatchCache.Span span) {
        Run first(long count) {
            return new Run(range.clip(0, range.firstOffset() + count), span);
        }
    }

    private final QueueHost host;
    private final WorkingState working;
    private final QueueState state;
    private final BatchCache cache;
    private boolean isShortOfMemory;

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
        return MAX_UNFINISHED - state.unfinished();
    }

    private long waiting() {
        return state.count(RecordStatus.DELAYED) + state.count(RecordStatus.DEAD_LETTERING);
    }

    /** How many records may be locked, apart from retries that are a range of their own already. */
    private long deliveryRoom() {
        StateShares.Share share = working.chargedShare();
        return Math.max(
                share.roomBytes() / WorkingState.RESERVED_BYTES,
                minRecords(share) - state.count(RecordStatus.ACQUIRED) - waiting());
    }

    private long keyRoom(KeyOrder keys) {
        StateShares.Share share = working.chargedShare();
        return Math.max(share.readAheadBytes() / KeyOrder.RECORD_BYTES, minRecords(share) - keys.size());
    }

    private static long minRecords(StateShares.Share share) {
        return share.isBudgetExhausted() ? 1 : MIN_RECORDS;
    }

    /** Whether the last search has ended for lack of memory, which other queues may free at any time. */
    boolean isShortOfMemory() {
        return isShortOfMemory;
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
        isShortOfMemory = false;
        while (freeLocks() > 0 && (keys == null || keys.unknownLock().isEmpty())) {
            long limit = Math.min(maxRecords, freeLocks());
            RecordRange range = keys == null ? working.firstAvailable() : firstReady(keys, limit);
            if (range == null) {
                boolean hasMoved =
                        (keys != null && state.ceiling(keys.endOffset()) != null) ? readKeys(keys) : advance();
                if (!hasMoved) {
                    return null;
                }
                continue;
            }
            if (range.deliveryCount() == 0
                    || Objects.requireNonNull(state.ceiling(range.firstOffset()))
                                    .size()
                            > 1) {
                limit = Math.min(limit, deliveryRoom());
                if (limit <= 0) {
                    isShortOfMemory = true;
                    return null;
                }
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

    /** Passes a known gap at the end of the log, so that the backlog ends even if no consumer asks for more. */
    void passFinalGap() {
        long offset = state.nextOffset();
        if (offset < endOffset() && cache.knownGapEnd(offset) == endOffset()) {
            working.change(new QueueChange.Finish(offset, endOffset(), outcomeOfGap(offset)));
        }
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
        if (keys.ready().isEmpty() || working.hasUnorderedLockFrom(keys.endOffset())) {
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

    /** Reads further keys of one batch, as far as the memory allows. Returns whether it has read any. */
    private boolean readKeys(KeyOrder keys) {
        RecordRange range = state.ceiling(keys.endOffset());
        long room = keyRoom(keys);
        if (range == null || room <= 0) {
            isShortOfMemory |= range != null;
            return false;
        }
        long offset = Math.max(range.firstOffset(), keys.endOffset());
        BatchCache.Span span = spanAt(offset, true);
        if (span == null) {
            return false;
        }
        for (long end = Math.min(offset + room, Math.min(range.endOffset(), span.endOffset)); offset < end; offset++) {
            if (span.skipGap(offset) == offset) {
                keys.add(offset, span.index().keyHash(span.index().ceiling(offset)), range.status());
            } else if (QueueDecider.expiresAtOnce(range)) {
                finishDeleted(range.clip(offset, offset + 1));
            } else {
                keys.addDeleted(offset, range.status());
            }
        }
        return true;
    }

    /** Returns why records cannot be delivered. */
    Optional<String> problem() {
        KeyOrder keys = working.keys();
        if (keys != null && keys.unknownLock().isPresent()) {
            return Optional.of(
                    "the locked record at offset " + keys.unknownLock().getAsLong()
                            + " was deleted, so its key is unknown; deliveries resume when it is acknowledged or its lock expires");
        }
        long blocked = keys == null ? 0 : keys.blocked();
        String hottestKey = keys == null || blocked == 0 ? "" : ", of which " + keys.describeHottestKey();
        // A share that is full of locked records only slows the consumers down.
        if (isShortOfMemory && waiting() + blocked > state.count(RecordStatus.ACQUIRED)) {
            return Optional.of(
                    "later records wait, because the queue's share of the broker's memory is used up by unfinished records"
                            + hottestKey + "; finish them, delete unused queues or give the broker a larger heap");
        }
        boolean hasReady = keys == null
                ? working.firstAvailable() != null
                : !keys.ready().isEmpty() || state.ceiling(keys.endOffset()) != null;
        if (hasReady || room() > 0 || freeLocks() <= 0 || state.nextOffset() >= endOffset()) {
            return cache.problem();
        }
        return Optional.of("later records wait, because " + MAX_UNFINISHED + " are unfinished" + hottestKey
                + "; accept or reject them, or shorten their delays");
    }
}
