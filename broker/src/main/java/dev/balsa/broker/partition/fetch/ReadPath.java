package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.broker.partition.common.Leadership;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.replica.PartitionLog;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves committed records: recent ones from memory, older ones from segments on the cold-read pool. Every read checks
 * that this replica may still serve as leader and that no batch exceeds the high watermark. Event loop only.
 */
public final class ReadPath {
    private static final Logger LOG = LoggerFactory.getLogger(ReadPath.class);
    private static final long THROTTLE_RETRY_MS = 100;
    private static final int SEARCH_BYTES = 1 << 20;
    private static final int MAX_SEARCHES = 3;

    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionId partition;
    private final Leadership leadership;
    private final MonotonicClock clock;
    private final Executor coldReads;
    private final ReadBarriers barriers;
    private final RecentOffsets recent = new RecentOffsets();
    private final List<CommitWaiter> waiters = new ArrayList<>();

    private final PartitionSettings settings;
    private long appliedIndex;
    private int appliedTerm;
    private long highWatermark;
    /** The log start offset according to committed entries; the segments apply it slightly later. */
    private long committedStartOffset;

    public ReadPath(
            RaftGroup group,
            PartitionLog log,
            PartitionId partition,
            Leadership leadership,
            PartitionSettings settings,
            MonotonicClock clock,
            Executor coldReads) {
        this.group = group;
        this.log = log;
        this.partition = partition;
        this.leadership = leadership;
        this.clock = clock;
        this.coldReads = coldReads;
        this.barriers = new ReadBarriers(group, () -> appliedIndex);
        this.settings = settings;
        this.highWatermark = log.storedOffset();
    }

    public long highWatermark() {
        return highWatermark;
    }

    /** Offset of the oldest record. */
    public long startOffset() {
        return Math.max(log.startOffset(), committedStartOffset);
    }

    int waiterCount() {
        return waiters.size() + barriers.size();
    }

    // Raft callbacks

    public void onCommitted(Entry entry) {
        appliedIndex = entry.index();
        appliedTerm = entry.term();
        long nextOffset = EntryFrame.nextOffset(entry);
        recent.add(entry.index(), EntryFrame.baseOffset(entry), nextOffset, log.storedOffset());
        highWatermark = Math.max(highWatermark, nextOffset);
        committedStartOffset = Math.max(committedStartOffset, Math.min(ControlPayload.logStart(entry), highWatermark));
    }

    /** Resets the read state to the end of the snapshot. */
    public void onSnapshotInstalled(SnapshotMetadata snapshot) {
        appliedIndex = snapshot.id().index();
        appliedTerm = snapshot.id().term();
        long nextOffset = AppendState.after(snapshot).nextOffset();
        highWatermark = Math.max(highWatermark, nextOffset);
        // Advance the start now, since the segments are reset asynchronously.
        committedStartOffset = Math.max(committedStartOffset, nextOffset);
        recent.clear();
    }

    /** @param bytes the record bytes in this batch of committed entries */
    public void afterCommit(long bytes) {
        barriers.check(clock.nanos());
        if (bytes > 0) {
            waiters.forEach(waiter -> waiter.onCommitted(bytes));
            waiters.removeIf(CommitWaiter::isDone);
        }
    }

    /** Wakes all waiters, whose next read returns a leader hint. */
    public void onLeadershipLost() {
        barriers.failAll(leadership.notLeader());
        List<CommitWaiter> woken = List.copyOf(waiters);
        waiters.clear();
        woken.forEach(CommitWaiter::wake);
    }

    public void tick(long nowNanos) {
        barriers.check(nowNanos);
        waiters.forEach(waiter -> waiter.expire(nowNanos));
        waiters.removeIf(CommitWaiter::isDone);
        recent.evictStored(log.storedOffset());
    }

    public boolean isIdle() {
        return waiterCount() == 0;
    }

    // Requests

    public void read(ReadRequest request) {
        Failure rejection = checkReadable(request);
        if (rejection != null) {
            fail(request, rejection);
        } else if (request.offset() == highWatermark || (request.maxBytes() <= 0 && !request.minOneBatch())) {
            complete(request, StoredEntries.NONE);
        } else {
            List<StoredEntry> entries = fromMemory(request);
            if (!entries.isEmpty()) {
                complete(request, StoredEntries.of(entries));
            } else if (request.offset() < log.storedOffset()) {
                readCold(request);
            } else {
                LOG.error(
                        "offset {} of {} is committed, but neither in memory nor in segments",
                        request.offset(),
                        partition);
                fail(request, unreadable());
            }
        }
    }

    public void awaitCommit(CommitWaiter waiter, long beyondOffset) {
        if (!leadership.isLeader() || highWatermark > beyondOffset) {
            waiter.wake();
        } else if (waiterCount() >= settings.maxFetchWaiters()) {
            waiter.reject(tooManyWaiters());
        } else {
            waiters.add(waiter);
        }
    }

    public void awaitBarrier(long deadlineNanos, Runnable passed, Consumer<Failure> failed) {
        Failure rejection = checkReadable();
        if (rejection != null) {
            Callbacks.complete(failed, rejection);
        } else if (waiterCount() >= settings.maxFetchWaiters()) {
            Callbacks.complete(failed, tooManyWaiters());
        } else {
            barriers.await(deadlineNanos, passed, failed);
        }
    }

    public void bounds(Consumer<OffsetBounds> found, Consumer<Failure> failed) {
        Failure rejection = checkReadable();
        if (rejection != null) {
            Callbacks.complete(failed, rejection);
        } else {
            Callbacks.complete(found, new OffsetBounds(startOffset(), highWatermark, leadership.term()));
        }
    }

    /** Returns the error that prevents deleting records before this offset, or null. */
    @Nullable
    public Failure checkDeletable(long beforeOffset) {
        Failure rejection = checkReadable();
        if (rejection != null) {
            return rejection;
        }
        return beforeOffset < 0 || beforeOffset > highWatermark ? outOfRange(beforeOffset) : null;
    }

    /** Finds the first record with at least this timestamp. */
    public void offsetForTimestamp(
            long timestampMs, Consumer<Optional<TimestampMatch>> found, Consumer<Failure> failed) {
        searchTimestamp(timestampMs, MAX_SEARCHES, found, failed);
    }

    // Reading

    /** Returns cached entries starting with the one that contains the offset, or none if it is not cached. */
    private List<StoredEntry> fromMemory(ReadRequest request) {
        long index = recent.indexOf(request.offset());
        return index < 0
                ? List.of()
                : group.inMemory(index, appliedIndex, Math.max(request.maxBytes(), 1)).stream()
                        .map(StoredEntry::of)
                        .toList();
    }

    private void readCold(ReadRequest request) {
        inBackground(
                () -> {
                    StoredEntries entries = log.readFromOffset(request.offset(), Math.max(request.maxBytes(), 1));
                    group.execute(() -> onColdRead(request, entries));
                },
                problem -> {
                    // Retention may have deleted the segment meanwhile, which is not corruption.
                    Failure rejection = checkReadable(request);
                    fail(request, rejection == null ? unreadable(problem) : rejection);
                },
                failure -> fail(request, failure));
    }

    /** Checks again, because the process may have been paused during the read. */
    private void onColdRead(ReadRequest request, StoredEntries entries) {
        Failure rejection = checkReadable(request);
        if (rejection != null) {
            fail(request, rejection);
        } else {
            complete(request, entries);
        }
    }

    private void complete(ReadRequest request, StoredEntries entries) {
        List<ByteBuffer> batches = new ArrayList<>();
        long sizeBytes = 0;
        long nextOffset = request.offset();
        for (StoredEntry entry : entries.list()) {
            long entryEnd = entry.header().nextOffset();
            if (entry.header().kind() != EntryKind.DATA || entryEnd <= request.offset()) {
                continue;
            }
            ByteBuffer batch = entry.payload();
            boolean fits =
                    sizeBytes + batch.remaining() <= request.maxBytes() || (batches.isEmpty() && request.minOneBatch());
            if (!fits || entryEnd > highWatermark) {
                break;
            }
            batches.add(batch);
            sizeBytes += batch.remaining();
            nextOffset = entryEnd;
        }
        Callbacks.complete(
                request.done(),
                new ReadOutcome.Found(
                        batches, sizeBytes, nextOffset, highWatermark, startOffset(), leadership.term(), entries));
    }

    /** Searches the segments, then the entries that were not yet in segments when the search began. */
    private void searchTimestamp(
            long timestampMs, int searchesLeft, Consumer<Optional<TimestampMatch>> found, Consumer<Failure> failed) {
        Failure rejection = searchesLeft == 0 ? tooManyColdReads() : checkReadable();
        if (rejection != null) {
            Callbacks.complete(failed, rejection);
            return;
        }
        TimestampScan scan = new TimestampScan(timestampMs, startOffset());
        Runnable retry = () -> searchTimestamp(timestampMs, searchesLeft - 1, found, failed);
        Consumer<Optional<TimestampMatch>> complete = match -> {
            if (scan.fromOffset() < startOffset()) {
                retry.run();
            } else {
                Callbacks.complete(found, match.filter(record -> record.offset() < highWatermark));
            }
        };
        Consumer<Exception> broken = problem -> {
            // A stopped replica has closed its segments, which is no sign of corruption. The retry reports the stop.
            if (scan.fromOffset() < startOffset() || leadership.isHalted()) {
                retry.run();
            } else {
                Callbacks.complete(failed, unreadable(problem));
            }
        };
        Consumer<List<Entry>> scanMemory = candidates -> inBackground(
                () -> {
                    Optional<TimestampMatch> match = scan.inEntries(candidates);
                    group.execute(() -> complete.accept(match));
                },
                broken,
                failed);
        inBackground(
                () -> {
                    long storedIndex = log.storedIndex();
                    Optional<TimestampMatch> stored = scan.inSegments(log);
                    group.execute(() -> {
                        if (stored.isPresent()) {
                            complete.accept(stored);
                        } else {
                            candidatesInMemory(scan, storedIndex + 1).ifPresentOrElse(scanMemory, retry);
                        }
                    });
                },
                broken,
                failed);
    }

    /** @return empty if some entries from {@code fromIndex} on were evicted from memory meanwhile */
    private Optional<List<Entry>> candidatesInMemory(TimestampScan scan, long fromIndex) {
        List<Entry> candidates = new ArrayList<>();
        long index = fromIndex;
        while (index <= appliedIndex) {
            List<Entry> entries = group.inMemory(index, appliedIndex, SEARCH_BYTES);
            if (entries.isEmpty()) {
                return Optional.empty();
            }
            entries.stream().filter(scan::isCandidate).forEach(candidates::add);
            index = entries.getLast().index() + 1;
        }
        return Optional.of(candidates);
    }

    /**
     * Runs a blocking segment read, which posts its own result.
     *
     * @param failed called on the event loop if the read throws
     * @param rejected called if the pool is full
     */
    private void inBackground(SegmentRead read, Consumer<Exception> failed, Consumer<Failure> rejected) {
        try {
            coldReads.execute(() -> {
                try {
                    read.run();
                } catch (IOException | RuntimeException e) {
                    group.execute(() -> failed.accept(e));
                }
            });
        } catch (RejectedExecutionException e) {
            Callbacks.complete(rejected, tooManyColdReads());
        }
    }

    @FunctionalInterface
    private interface SegmentRead {
        void run() throws IOException;
    }

    // Validation

    private @Nullable Failure checkReadable(ReadRequest request) {
        Failure rejection = checkReadable();
        if (rejection != null) {
            return rejection;
        }
        if (request.leaderEpoch() != 0 && request.leaderEpoch() != leadership.term()) {
            return leadership.staleEpoch(request.leaderEpoch());
        }
        return request.offset() < startOffset() || request.offset() > highWatermark
                ? outOfRange(request.offset())
                : null;
    }

    /** Returns the error that currently prevents reads, or null. */
    private @Nullable Failure checkReadable() {
        if (!leadership.isLeader()) {
            return leadership.notLeader();
        }
        // A leader may miss acknowledged writes until it has applied an entry of its own term.
        boolean appliedOwnTerm = appliedTerm == leadership.term();
        return appliedOwnTerm && group.mayServeReads(clock.nanos()) ? null : leadership.notYetReady();
    }

    private static void fail(ReadRequest request, Failure failure) {
        Callbacks.complete(request.done(), new ReadOutcome.Failed(failure));
    }

    private Failure outOfRange(long offset) {
        long startOffset = startOffset();
        return Failure.of(
                        ErrorReason.OFFSET_OUT_OF_RANGE,
                        "offset " + offset + " of " + partition + " is out of range; the log holds " + startOffset
                                + " to " + highWatermark + " (exclusive)")
                .with("log_start_offset", Long.toString(startOffset))
                .with("high_watermark", Long.toString(highWatermark));
    }

    private Failure unreadable(Exception problem) {
        LOG.error("{} cannot be read from segments", partition, problem);
        return unreadable();
    }

    private Failure unreadable() {
        return Failure.of(
                        ErrorReason.NO_LEADER,
                        "records of " + partition
                                + " cannot be read on this broker until they are repaired from another replica; see the "
                                + "broker log for the cause and try again shortly")
                .withRetryAfterMs(THROTTLE_RETRY_MS);
    }

    private Failure tooManyWaiters() {
        return throttled(settings.maxFetchWaiters() + " calls are waiting for records of " + partition + " already");
    }

    private static Failure tooManyColdReads() {
        return throttled("too many concurrent segment reads");
    }

    private static Failure throttled(String reason) {
        return Failure.of(ErrorReason.THROTTLED, reason + "; try again shortly").withRetryAfterMs(THROTTLE_RETRY_MS);
    }
}
