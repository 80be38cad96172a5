package dev.balsa.broker.partition.fetch;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.Callbacks;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.state.AbortedBatches;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.partition.state.ProducerListing;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.SendfileReads;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves committed records: recent ones from memory, older ones from segments on the cold-read pool, and tiered ones
 * from the object store. Every read checks that this replica may still serve it and that no batch exceeds the high
 * watermark. A read of committed transactions stops at the last stable offset and omits aborted batches. Event loop
 * only.
 */
public final class ReadPath {
    private static final Logger LOG = LoggerFactory.getLogger(ReadPath.class);
    private static final long THROTTLE_RETRY_MS = 100;
    /** Read at least this much among aborted or empty batches, so that a small limit does not crawl through them. */
    private static final int MIN_SCAN_BYTES = 64 << 10;

    private final RaftGroup group;
    private final PartitionLog log;
    private final PartitionId partition;
    private final PartitionLeadership leadership;
    private final MonotonicClock clock;
    private final ReadPools coldReads;
    private final PartitionState state;
    private final ReadBarriers barriers;
    private final FollowerReads followers;
    private final RecentOffsets recent = new RecentOffsets();
    private final CommitWaiters waiters = new CommitWaiters();

    private final PartitionSettings settings;
    private long appliedIndex;
    private int appliedTerm;

    /** The last index in segments at startup. The high watermark starts there, ahead of the entries to replay. */
    private final long recoveredIndex;

    private long highWatermark;
    /** At least the largest timestamp of the committed records that are not in segments yet. */
    private long unstoredTimestampMs = -1;
    /** The log start offset according to committed entries; the segments apply it slightly later. */
    private long committedStartOffset;
    /** The first offset after the last snapshot, since the segments are reset asynchronously. */
    private long snapshotOffset;

    private RemoteRecords remote = RemoteRecords.NONE;
    private BooleanSupplier expectsSuccessor = () -> false;

    public ReadPath(
            RaftGroup group,
            PartitionLog log,
            PartitionId partition,
            PartitionLeadership leadership,
            PartitionState state,
            PartitionSettings settings,
            MonotonicClock clock,
            ReadPools coldReads) {
        this.group = group;
        this.log = log;
        this.partition = partition;
        this.leadership = leadership;
        this.state = state;
        this.clock = clock;
        this.coldReads = coldReads;
        this.barriers = new ReadBarriers(group, clock, () -> appliedIndex);
        this.settings = settings;
        this.highWatermark = log.storedOffset();
        this.recoveredIndex = log.storedIndex();
        this.appliedIndex = Math.min(state.appliedIndex(), recoveredIndex);
        this.followers = new FollowerReads(group, log);
    }

    /** Adds the source of the records before the local log. Call it before the first read. */
    public void readRemoteFrom(RemoteRecords records) {
        remote = records;
    }

    /** Sets the test for whether another replica is about to lead. Call it before the first read. */
    public void leaveReadsToSuccessorIf(BooleanSupplier isExpected) {
        expectsSuccessor = isExpected;
    }

    /** Whether this replica leads, and has applied all entries of its predecessors. */
    public boolean hasAppliedOwnTerm() {
        return leadership.isLeaderIn(appliedTerm);
    }

    public long highWatermark() {
        return highWatermark;
    }

    /**
     * Valid only while this replica may serve reads: until then, the transactions may be ahead of the reads or behind.
     */
    long lastStableOffset() {
        return Math.max(startOffset(), state.transactions().stableOffset(highWatermark));
    }

    /** The offset at which reads stop. */
    public long endOffset(Isolation isolation) {
        return isolation == Isolation.READ_COMMITTED ? lastStableOffset() : highWatermark;
    }

    /** Offset of the oldest record. */
    public long startOffset() {
        return Math.max(remote.logStartOffset(localStartOffset()), committedStartOffset);
    }

    /**
     * Whether this replica lacks old records that, as far as it knows, were neither deleted, compacted nor tiered.
     * Either it has lost files, or it has yet to receive the entry that deleted them.
     */
    public boolean startsLate() {
        long deletedOffset = Math.max(committedStartOffset, log.deletedOffset());
        long movedOffset = Math.max(remote.endOffset(), log.compacted().endOffset());
        return localStartOffset() > Math.max(deletedOffset, movedOffset);
    }

    /** The retriable error of a leader that {@link #startsLate}, with the remedies. */
    public Failure lacksOldestRecords() {
        return Failure.of(
                ErrorReason.NO_LEADER,
                "the leader of " + partition + " has lost its oldest records; start the partition's other"
                        + " brokers or, if no replica has those records, give them up with"
                        + " `balsa topic delete-records --before " + startOffset() + "`");
    }

    long localStartOffset() {
        // The compacted prefix has the records of a snapshot. A lost one is copied again, so they were not deleted.
        boolean isInPrefix = log.compacted().endOffset() >= snapshotOffset || log.missingCompactedOffset() > 0;
        return isInPrefix ? log.startOffset() : Math.max(log.startOffset(), snapshotOffset);
    }

    /** Whether this replica has the record only in the object store. */
    boolean isRemote(long offset) {
        return offset < remote.endOffset() && offset < localStartOffset();
    }

    public long offsetOf(LogBoundary boundary) {
        long tieredEnd = remote.endOffset();
        return switch (boundary) {
            case START -> startOffset();
            case LOCAL_START -> Math.max(startOffset(), localStartOffset());
            case LAST_TIERED -> tieredEnd - 1;
            case FIRST_PENDING_UPLOAD -> tieredEnd == 0 ? -1 : tieredEnd;
        };
    }

    /** Estimates the append time of a record that is only in the object store, without reading it. */
    public OptionalLong remoteAppendTimeMs(long offset) {
        return isRemote(offset) ? remote.appendTimeMs(offset) : OptionalLong.empty();
    }

    /** Reports when the first record from an offset on was appended; empty if there is none or it cannot be read. */
    public void appendTimeMs(long offset, Consumer<OptionalLong> found) {
        long index = recent.indexOf(offset);
        List<Entry> cached = index < 0 ? List.of() : group.inMemory(index, index, 1);
        if (!cached.isEmpty()) {
            found.accept(OptionalLong.of(EntryFrame.appendTimeMs(cached.getFirst())));
        } else if (offset >= highWatermark || isRemote(offset)) {
            found.accept(remoteAppendTimeMs(offset));
        } else {
            inBackground(
                    () -> storedAppendTimeMs(offset),
                    found,
                    _ -> found.accept(OptionalLong.empty()),
                    _ -> found.accept(OptionalLong.empty()));
        }
    }

    private OptionalLong storedAppendTimeMs(long offset) throws IOException {
        try (StoredEntries entries = log.readFromOffset(offset, 1)) {
            long compactedOffset = log.compacted().endOffset();
            return entries.list().isEmpty() && offset < compactedOffset
                    ? storedAppendTimeMs(compactedOffset)
                    : entries.list().stream()
                            .mapToLong(entry -> entry.header().appendTimeMs())
                            .findFirst();
        }
    }

    /** The last entry that reads see. */
    long appliedIndex() {
        return appliedIndex;
    }

    int waiterCount() {
        return waiters.size() + barriers.size();
    }

    // Raft callbacks

    public void onCommitted(Entry entry) {
        appliedIndex = entry.index();
        appliedTerm = entry.term();
        long nextOffset = EntryFrame.nextOffset(entry);
        unstoredTimestampMs = Math.max(
                EntryFrame.maxTimestampMs(entry), log.storedOffset() < highWatermark ? unstoredTimestampMs : -1);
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
        snapshotOffset = Math.max(snapshotOffset, nextOffset);
        recent.clear();
        waiters.wakeAll();
    }

    /** @param bytes the record bytes in this batch of committed entries */
    public void afterCommit(long bytes) {
        barriers.check(clock.nanos());
        waiters.afterCommit(bytes, highWatermark, lastStableOffset());
    }

    /** Wakes all waiters, whose next read returns a leader hint. */
    public void onLeadershipLost() {
        barriers.failAll(leadership.notLeader());
        waiters.wakeAll();
    }

    /** Also wakes the readers of a follower, since their leader epoch may have ended. */
    public void onRoleChanged() {
        followers.onRoleChanged(leadership.isLeader());
        waiters.wakeAll();
    }

    /** See {@link ReadBarriers#skipStalled}. */
    public boolean skipStalledEntries(long nowNanos, long acknowledgedIndex) {
        return barriers.skipStalled(nowNanos, acknowledgedIndex);
    }

    public void tick(long nowNanos) {
        barriers.check(nowNanos);
        waiters.expire(nowNanos);
        recent.evictStored(log.storedOffset());
        if (waiters.size() == 0) {
            followers.expireReaders(nowNanos);
        } else if (!leadership.isLeader()) {
            checkFollowerWaiters();
        }
    }

    /** Returns whether readers may wait on this follower. If not, it wakes them, since they do not poll. */
    private boolean checkFollowerWaiters() {
        boolean mayServe = mayServeAsFollower();
        if (mayServe) {
            followers.onRead(clock.nanos());
        } else {
            waiters.wakeAll();
        }
        return mayServe;
    }

    public boolean isIdle() {
        return waiterCount() == 0;
    }

    /** The time until a long poll or a reader expires, or {@link Long#MAX_VALUE}. 0 while a barrier is pending. */
    public long sleepNanos(long nowNanos) {
        long nanos = waiters.size() > 0 ? waiters.nanosToExpiry(nowNanos) : followers.nanosToExpiry(nowNanos);
        return barriers.size() > 0 ? 0 : Math.max(1, nanos);
    }

    // Requests

    public void read(ReadRequest request) {
        Runnable onNoLease = request.onNoLease();
        if (request.isConfirmed() || !lacksLease()) {
            serve(request);
        } else if (onNoLease != null) {
            Callbacks.run(onNoLease);
        } else {
            whenReadable(() -> serve(request.confirmed()), failure -> fail(request, failure));
        }
    }

    private void serve(ReadRequest request) {
        if (request.preference().allowsFollower()) {
            followers.onRead(clock.nanos());
        }
        Failure rejection = checkReadable(request);
        OptionalInt preferred = followers.preferredReplica(request.preference());
        if (rejection != null) {
            fail(request, rejection);
        } else if (preferred.isPresent()) {
            completeEmpty(request, preferred, null);
        } else if (request.offset() >= endOffset(request.isolation())
                || (request.maxBytes() <= 0 && !request.minOneBatch())) {
            complete(request, StoredEntries.NONE);
        } else if (isRemote(request.offset())) {
            readRemote(request);
        } else {
            // Memory may hold aborted batches that the compacted prefix omits, and whose ranges are gone.
            List<StoredEntry> entries =
                    isCompacted(request) ? List.of() : fromMemory(request.offset(), scanBytes(request));
            if (!entries.isEmpty()) {
                complete(request, StoredEntries.of(entries));
            } else if (isCompacted(request) || request.offset() < log.storedOffset()) {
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

    public void awaitCommit(CommitWaiter waiter, long beyondOffset, Isolation isolation, boolean allowsFollower) {
        boolean mayWait = leadership.isLeader() || (allowsFollower && checkFollowerWaiters());
        if (!mayWait || endOffset(isolation) > beyondOffset) {
            waiter.wake();
        } else if (!waiter.isWatch() && hasTooManyWaiters()) {
            waiter.reject(tooManyWaiters());
        } else {
            waiters.add(waiter, isolation);
        }
    }

    public void awaitBarrier(long deadlineNanos, Runnable passed, Consumer<Failure> failed) {
        Failure rejection = checkLeader();
        if (rejection != null) {
            Callbacks.complete(failed, rejection);
        } else if (hasTooManyWaiters()) {
            Callbacks.complete(failed, tooManyWaiters());
        } else {
            barriers.await(deadlineNanos, passed, failed);
        }
    }

    public void bounds(Consumer<OffsetBounds> found, Consumer<Failure> failed) {
        whenReadable(
                () -> Callbacks.complete(
                        found, new OffsetBounds(startOffset(), highWatermark, lastStableOffset(), leadership.term())),
                failed);
    }

    public void openTransactions(Consumer<List<OpenTransaction>> found, Consumer<Failure> failed) {
        bounds(_ -> found.accept(state.transactions().open()), failed);
    }

    public void listProducers(
            PartitionStateStore store,
            int maxIdle,
            boolean allowsFollower,
            Consumer<ProducerListing.Listed> found,
            Consumer<Failure> failed) {
        boolean follows = !leadership.isLeader() && leadership.leaderId() != LeaderAndEpoch.UNKNOWN_ID;
        if (allowsFollower && follows) {
            listProducers(store, maxIdle, found, failed);
        } else {
            whenReadable(() -> listProducers(store, maxIdle, found, failed), failed);
        }
    }

    private void listProducers(
            PartitionStateStore store, int maxIdle, Consumer<ProducerListing.Listed> found, Consumer<Failure> failed) {
        ProducerListing listing = state.producers().list(maxIdle);
        if (listing.needsStore()) {
            inBackground(
                    () -> listing.complete(store, group.id()),
                    listed -> Callbacks.complete(found, listed),
                    problem -> Callbacks.complete(failed, unreadable(problem)),
                    failed);
        } else {
            Callbacks.complete(found, listing.result());
        }
    }

    /** Returns the error that prevents deleting records before this offset, or null. */
    @Nullable
    public Failure checkDeletable(long beforeOffset) {
        Failure rejection = checkLeader();
        if (rejection != null) {
            return rejection;
        }
        return beforeOffset < 0 || beforeOffset > highWatermark ? outOfRange(beforeOffset) : null;
    }

    /** Finds the first record with at least this timestamp. The caller has passed {@link #whenReadable}. */
    public void offsetForTimestamp(
            long timestampMs,
            Isolation isolation,
            Consumer<Optional<TimestampMatch>> found,
            Consumer<Failure> failed,
            Runnable onDownload) {
        new TimestampSearch(
                        this,
                        group,
                        log,
                        leadership,
                        state,
                        remote,
                        new TimestampSearch.Query(timestampMs, isolation, found, failed, onDownload))
                .start();
    }

    /** Finds the first record with the largest timestamp. The caller has passed {@link #whenReadable}. */
    public void offsetOfMaxTimestamp(
            Isolation isolation,
            Consumer<Optional<TimestampMatch>> found,
            Consumer<Failure> failed,
            Runnable onDownload) {
        long upperBoundMs = Math.max(
                log.storedOffset() < highWatermark ? unstoredTimestampMs : -1, log.maxTimestampMs(startOffset()));
        new MaxTimestampSearch(
                        (timestampMs, done) -> offsetForTimestamp(timestampMs, isolation, done, failed, onDownload),
                        found)
                .start(Math.max(upperBoundMs, remote.maxTimestampMs()));
    }

    /**
     * Returns the leader epoch of the record at an offset, or of the next record if there is none. In a compacted
     * prefix or the object store it is the lowest epoch: consumers order positions by epoch first, so it must never be
     * too high.
     */
    public int epochAt(long offset) {
        if (offset >= highWatermark) {
            return leadership.term();
        }
        long index = recent.indexOf(offset);
        List<Entry> cached = index < 0 ? List.of() : group.inMemory(index, index, 1);
        return cached.isEmpty()
                ? Math.max(1, log.termAtOffset(offset))
                : cached.getFirst().term();
    }

    // Reading

    private boolean isCompacted(ReadRequest request) {
        return request.offset()
                < Math.max(log.compacted().endOffset(), state.compaction().compactedOffset());
    }

    /** Whether compaction may have removed this record. The rest of the compacted prefix holds unchanged copies. */
    public boolean mayBeCompactedAway(long offset) {
        return offset
                < Math.max(
                        log.compacted().prefix().cleanOffset(),
                        state.compaction().boundaryOffset());
    }

    /** Returns cached entries starting with the one that contains the offset, or none if it is not cached. */
    private List<StoredEntry> fromMemory(long offset, int scanBytes) {
        long index = recent.indexOf(offset);
        List<StoredEntry> entries = index < 0
                ? List.of()
                : group.inMemory(index, appliedIndex, scanBytes).stream()
                        .map(StoredEntry::of)
                        .toList();
        return scanBytes < MIN_SCAN_BYTES && SparseBatches.hasGap(entries)
                ? fromMemory(offset, MIN_SCAN_BYTES)
                : entries;
    }

    private int scanBytes(ReadRequest request) {
        return Math.max(request.maxBytes(), mayMeetAborted(request) ? MIN_SCAN_BYTES : 1);
    }

    private boolean mayMeetAborted(ReadRequest request) {
        return request.isolation() == Isolation.READ_COMMITTED
                && (request.offset() < state.transactions().aborted().endOffset() || isCompacted(request));
    }

    private void readRemote(ReadRequest request) {
        try {
            RemoteRecords.Read read = remote.read(request, scanBytes(request), localStartOffset());
            if (read.download() == null) {
                complete(request, StoredEntries.of(read.entries()));
            } else {
                completeEmpty(request, OptionalInt.empty(), read.download());
            }
        } catch (FailureException e) {
            fail(request, e.failure());
        }
    }

    private void readCold(ReadRequest request) {
        int scanBytes = scanBytes(request);
        long compactedOffset = log.compacted().endOffset();
        inBackground(
                coldReads.forOffset(log, request.offset()),
                () -> readWithPermit(request.offset(), scanBytes, request.acceptsFiles() ? coldReads.sendfile() : null),
                found -> found.ifPresentOrElse(
                        entries -> {
                            boolean isLarge = isLarge(entries);
                            coldReads.regularReads().remove(isLarge ? 0 : payloadBytes(entries));
                            onColdRead(request, entries, compactedOffset);
                            if (isLarge) {
                                coldReads.largeReads().end();
                            }
                        },
                        () -> read(request)),
                problem -> {
                    // Retention may have deleted the segment meanwhile, which is not corruption.
                    Failure rejection = checkReadable(request);
                    if (rejection == null
                            && (wasCompactedSince(request, compactedOffset) || isRemote(request.offset()))) {
                        read(request);
                    } else {
                        fail(request, rejection == null ? unreadable(problem) : rejection);
                    }
                },
                failure -> fail(request, failure));
    }

    /** Returns empty if the read must be repeated, because too many others have not been charged yet. */
    private Optional<StoredEntries> readWithPermit(long offset, int scanBytes, @Nullable SendfileReads sendfile)
            throws IOException {
        if (!coldReads.regularReads().awaitRoom(clock.nanos())) {
            return Optional.empty();
        }
        StoredEntries entries = SparseBatches.from(offset, log.readFromOffset(offset, scanBytes, sendfile));
        if (scanBytes < MIN_SCAN_BYTES && SparseBatches.hasGap(entries.list())) {
            entries.close();
            return readWithPermit(offset, MIN_SCAN_BYTES, sendfile);
        }
        if (isLarge(entries) && !coldReads.largeReads().tryTake(clock.nanos())) {
            entries.close();
            return Optional.empty();
        }
        coldReads.regularReads().add(isLarge(entries) ? 0 : payloadBytes(entries), clock.nanos());
        return Optional.of(entries);
    }

    /** Only the first batch can exceed what a request has asked for. */
    private static boolean isLarge(StoredEntries entries) {
        return !entries.list().isEmpty()
                && entries.list().getFirst().payloadBytes() > LargeReadPermit.MAX_REGULAR_BYTES;
    }

    /** Checks again, because the process may have been paused during the read. */
    private void onColdRead(ReadRequest request, StoredEntries entries, long compactedOffset) {
        Failure rejection = checkReadable(request);
        if (rejection != null) {
            entries.close();
            fail(request, rejection);
        } else if (wasCompactedSince(request, compactedOffset) || (!request.isConfirmed() && lacksLease())) {
            entries.close();
            read(request);
        } else if (entries.list().isEmpty()) {
            // Compaction has removed every record from the offset to the end of the prefix.
            complete(
                    request,
                    entries,
                    Math.max(request.offset(), Math.min(compactedOffset, endOffset(request.isolation()))));
        } else {
            complete(request, entries);
        }
    }

    /** Whether the read may have used a segment that the compacted prefix has replaced meanwhile. */
    private boolean wasCompactedSince(ReadRequest request, long compactedOffset) {
        return request.offset() >= compactedOffset
                && request.offset() < log.compacted().endOffset();
    }

    private void complete(ReadRequest request, StoredEntries entries) {
        complete(request, entries, request.offset());
    }

    /** @param minNextOffset no record lies between the requested offset and this one */
    private void complete(ReadRequest request, StoredEntries entries, long minNextOffset) {
        long endOffset = endOffset(request.isolation());
        AbortedBatches aborted = mayMeetAborted(request) && !entries.list().isEmpty()
                ? state.transactions()
                        .aborted()
                        .between(
                                request.offset(),
                                entries.list().getLast().header().nextOffset())
                : AbortedBatches.NONE;
        List<StoredEntry> returned = new ArrayList<>();
        long sizeBytes = 0;
        boolean hasProgressEntries = false;
        long nextOffset = minNextOffset;
        for (StoredEntry entry : entries.list()) {
            long entryEnd = entry.header().nextOffset();
            hasProgressEntries |= entry.header().kind().isProgress();
            if (entry.header().kind() != EntryKind.DATA || entryEnd <= request.offset()) {
                continue;
            }
            if (entryEnd > endOffset) {
                break;
            }
            if (!entry.header().isGap()
                    && !(request.isolation() == Isolation.READ_COMMITTED && aborted.contains(entry))) {
                if (sizeBytes + entry.payloadBytes() > request.maxBytes()
                        && !(returned.isEmpty() && request.minOneBatch())) {
                    break;
                }
                returned.add(entry);
                sizeBytes += entry.payloadBytes();
            }
            nextOffset = entryEnd;
        }
        boolean isLargeBatchUnused = returned.isEmpty() && payloadBytes(entries) > Entry.MAX_RESIDENT_BYTES;
        long discardedBytes = request.isolation() == Isolation.READ_COMMITTED
                        || isLargeBatchUnused
                        || SparseBatches.hasGap(entries.list())
                ? payloadBytes(entries) - sizeBytes
                : 0;
        boolean isMostlyUnused =
                discardedBytes > sizeBytes || (hasProgressEntries && sizeBytes < request.maxBytes() / 2);
        ReturnedBatches batches = ReturnedBatches.of(entries, returned, isMostlyUnused);
        Callbacks.complete(
                request.done(),
                new ReadOutcome.Found(
                        batches.inMemory(),
                        batches.inFiles(),
                        sizeBytes,
                        nextOffset,
                        discardedBytes,
                        highWatermark,
                        lastStableOffset(),
                        startOffset(),
                        leadership.term(),
                        OptionalInt.empty(),
                        batches.memory(),
                        null));
    }

    private void completeEmpty(
            ReadRequest request, OptionalInt preferredReplica, @Nullable CompletableFuture<?> download) {
        Callbacks.complete(
                request.done(),
                new ReadOutcome.Found(
                        List.of(),
                        List.of(),
                        0,
                        request.offset(),
                        0,
                        highWatermark,
                        lastStableOffset(),
                        startOffset(),
                        leadership.term(),
                        preferredReplica,
                        StoredEntries.NONE,
                        download));
    }

    private static long payloadBytes(StoredEntries entries) {
        return entries.list().stream().mapToLong(StoredEntry::payloadBytes).sum();
    }

    /**
     * Runs a blocking read on the cold-read pool. All callbacks run on the event loop.
     *
     * @param failed called if the read throws
     * @param rejected called if the pool is full
     */
    <T> void inBackground(Callable<T> read, Consumer<T> done, Consumer<Exception> failed, Consumer<Failure> rejected) {
        inBackground(coldReads.general(), read, done, failed, rejected);
    }

    private <T> void inBackground(
            Executor pool, Callable<T> read, Consumer<T> done, Consumer<Exception> failed, Consumer<Failure> rejected) {
        try {
            pool.execute(() -> {
                try {
                    T result = read.call();
                    group.execute(() -> done.accept(result));
                } catch (Exception e) {
                    group.execute(() -> failed.accept(e));
                }
            });
        } catch (RejectedExecutionException e) {
            Callbacks.complete(rejected, tooManyColdReads());
        }
    }

    // Validation

    private @Nullable Failure checkReadable(ReadRequest request) {
        boolean isInRange = request.offset() >= startOffset() && request.offset() <= highWatermark;
        // Only the leader may report an offset as out of range, which makes the consumer give up its position.
        boolean servesAsFollower = request.preference().allowsFollower()
                && (isInRange || awaitsCommit(request.offset()))
                && mayServeAsFollower();
        Failure rejection = servesAsFollower ? null : checkLeader();
        if (rejection != null) {
            return rejection;
        }
        if (request.leaderEpoch() != 0 && request.leaderEpoch() != leadership.term()) {
            return leadership.staleEpoch(request.leaderEpoch());
        }
        return isInRange || servesAsFollower ? null : outOfRange(request.offset());
    }

    /** A tailing consumer that comes from the leader has read records whose commit a follower has yet to learn. */
    private boolean awaitsCommit(long offset) {
        return offset > highWatermark && offset <= logEndOffset();
    }

    /**
     * After a restart or a snapshot, the segments, the transactions and the compacted prefix can each be ahead of the
     * applied entries. A read would then return aborted records or pass committed ones.
     */
    private boolean mayServeAsFollower() {
        return !leadership.isLeader()
                && !leadership.isHalted()
                && appliedIndex >= Math.max(recoveredIndex, state.appliedIndex())
                && highWatermark >= log.compacted().endOffset()
                && followers.isCurrent(appliedIndex, clock.nanos());
    }

    /**
     * Runs a read at once if this leader has a lease, and otherwise after a ReadIndex round. While responses take as
     * long as a lease lasts, as on a busy machine, a leader keeps its majority but never has a lease.
     */
    public void whenReadable(Runnable read, Consumer<Failure> failed) {
        Failure rejection = checkLeader();
        if (rejection != null) {
            Callbacks.complete(failed, rejection);
        } else if (!lacksLease()) {
            read.run();
        } else if (hasTooManyWaiters()) {
            Callbacks.complete(failed, tooManyWaiters());
        } else {
            barriers.confirmLeader(read, failed);
        }
    }

    private boolean lacksLease() {
        return hasAppliedOwnTerm() && !group.mayServeReads(clock.nanos());
    }

    /** Returns the error that prevents reads even with a lease, or null. */
    @Nullable
    Failure checkLeader() {
        if (!leadership.isLeader()) {
            return leadership.notLeader();
        }
        // Consumers would reset their positions past records that the successor has.
        if (startsLate() && expectsSuccessor.getAsBoolean()) {
            return leadership.notYetReady();
        }
        // A leader may miss acknowledged writes until it has applied an entry of its own term.
        return hasAppliedOwnTerm() ? null : leadership.notYetReady();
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
                .with("high_watermark", Long.toString(highWatermark))
                .with("log_end_offset", Long.toString(logEndOffset()));
    }

    /** The offset after the last record, committed or not. Uncommitted entries are in memory. */
    private long logEndOffset() {
        long lastIndex = group.status().lastIndex();
        List<Entry> last = group.inMemory(lastIndex, lastIndex, 1);
        return last.isEmpty() ? highWatermark : Math.max(highWatermark, EntryFrame.nextOffset(last.getFirst()));
    }

    Failure unreadable(Exception problem) {
        // A read that overlaps the deletion of its topic finds no file.
        if (!leadership.isHalted()) {
            LOG.error("{} cannot be read from segments", partition, problem);
        }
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

    private boolean hasTooManyWaiters() {
        return waiters.hasRequests(settings.maxFetchWaiters() - barriers.size());
    }

    private Failure tooManyWaiters() {
        return throttled(settings.maxFetchWaiters() + " calls are waiting for records of " + partition + " already");
    }

    static Failure tooManyColdReads() {
        return throttled("too many concurrent segment reads");
    }

    private static Failure throttled(String reason) {
        return Failure.of(ErrorReason.THROTTLED, reason + "; try again shortly").withRetryAfterMs(THROTTLE_RETRY_MS);
    }
}
