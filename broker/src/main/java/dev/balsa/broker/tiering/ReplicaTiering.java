package dev.balsa.broker.tiering;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.partition.ReplicaContext;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.RemoteRecords;
import dev.balsa.broker.partition.fetch.TimestampScan;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.raft.runtime.NextTick;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects one replica to tiered storage: it serves the remote records, deletes their local copies and, on the leader,
 * runs the uploads. Event loop only, unless noted.
 */
public final class ReplicaTiering implements ReplicaComponent, RemoteRecords {
    private static final long RETRY_MS = 100;
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final ReplicaContext replica;
    private final TieringFeature shared;
    private final TieringSection section;
    private final LocalDeletion deletion;

    /** A lost state may learn from the entries up to here that no record precedes the local log. */
    private final long recoveredIndex;

    private volatile RemoteSegments published = RemoteSegments.NONE;
    private volatile long remoteBytes;
    private volatile boolean isLost;
    private volatile long logStartOffset;

    private volatile @Nullable TieringLeader leader;
    private long nextPollNanos;

    private boolean isHalted;

    /** Null until a tiered record is read. */
    private volatile @Nullable RemoteReader reader;

    ReplicaTiering(ReplicaContext replica, TieringFeature shared) {
        this.replica = replica;
        this.shared = shared;
        this.section = replica.state().section(TieringSection.class);
        this.deletion = new LocalDeletion(replica.log(), replica.state(), replica.snapshotFile());
        this.recoveredIndex = replica.log().storedIndex();
        this.nextPollNanos = replica.broker().clock().nanos();
        publish();
    }

    /** Thread-safe. */
    public static ReplicaTiering of(PartitionReplica replica) {
        return replica.component(ReplicaTiering.class);
    }

    @Override
    public Optional<RemoteRecords> remoteRecords() {
        return Optional.of(this);
    }

    /** The remote segments as of the applied index. */
    public RemoteSegments segments() {
        return section.remote();
    }

    @Override
    public TieringStatus status() {
        RemoteSegments remote = published;
        TieringLeader leading = leader;
        TieringLeader.Progress progress = leading == null ? TieringLeader.Progress.NONE : leading.progress();
        long lagNanos = progress.lagBytes() == 0 ? 0 : replica.broker().clock().nanos() - progress.sinceNanos();

        return new TieringStatus(
                remote.segments().size(),
                remoteBytes,
                remote.localStartOffset(),
                progress.lagBytes(),
                TimeUnit.NANOSECONDS.toMillis(lagNanos),
                progress.error());
    }

    /**
     * Describes a missing or corrupt object that a read in this term has met, until its offset has been read or
     * deleted. Also describes a replica that no longer knows its objects. Thread-safe.
     */
    public Optional<Failure> corruptObject() {
        return lostState().or(() -> Optional.ofNullable(reader).flatMap(one -> one.corruptObject(logStartOffset)));
    }

    /** Describes why reads of the object store keep failing. Thread-safe. */
    Optional<Failure> failingRead() {
        return Optional.ofNullable(reader).flatMap(one -> one.failingRead(logStartOffset));
    }

    private Optional<Failure> lostState() {
        return isLost
                ? Optional.of(Failure.of(
                        ErrorReason.NO_LEADER,
                        "the replica of " + replica.log()
                                + " has lost its state and its snapshot file, and with them the records before offset "
                                + published.lostOffset()
                                + "; if they are tiered, stop the broker, copy that file from another replica and delete state/, or else delete those records."
                                + " If they are not, start it with an empty data directory"))
                : Optional.empty();
    }

    @Override
    public void onStateChanged() {
        logStartOffset = replica.reads().startOffset();
        if (leader == null && replica.reads().hasAppliedOwnTerm()) {
            leader = new TieringLeader(replica, shared.uploads());
        }
        TieringLeader leading = leader;
        if (publish() && leading != null) {
            leading.advance();
        }
    }

    /** Only a replica that gets reads would learn that a corrupt object has been replaced. */
    @Override
    public void onRoleChanged() {
        reader = null;
    }

    /** Empty if this replica may not know all remote segments. Never completes if it stops first. Thread-safe. */
    public CompletableFuture<Optional<RemoteListing>> listing() {
        return CompletableFuture.supplyAsync(
                () -> {
                    RemoteSegments remote = section.remote();
                    TieringLeader leading = leader;
                    return isHalted
                                    || remote.lostOffset() > 0
                                    || replica.reads().startsLate()
                            ? Optional.empty()
                            : Optional.of(new RemoteListing(remote, leading == null ? 0 : leading.uploadFloor()));
                },
                replica.group()::execute);
    }

    /**
     * On a leader whose log has its records, replaces the lost remote segment that ends at this offset. Thread-safe.
     */
    public void replace(long nextOffset) {
        replica.group().execute(() -> {
            TieringLeader leading = leader;
            RemoteSegment segment = section.remote().find(nextOffset - 1);
            if (leading != null && segment != null) {
                leading.replace(segment);
            }
        });
    }

    @Override
    public void onStateReplaced() {
        deletion.reset();
    }

    @Override
    public void onLeadershipLost() {
        TieringLeader leading = leader;
        if (leading != null) {
            leading.close();
            leader = null;
        }
    }

    @Override
    public void onHalt() {
        isHalted = true;
    }

    @Override
    public void releaseLocalBefore(long localStartOffset) {
        deletion.onReported(localStartOffset);
    }

    /** Returns whether the remote segments have changed. */
    @SuppressWarnings("ReferenceEquality") // Runs for every commit, and the list can be long.
    private boolean publish() {
        RemoteSegments remote = isHalted ? RemoteSegments.NONE : section.remote();

        isLost = remote.lostOffset() > 0 && replica.state().appliedIndex() >= recoveredIndex;
        if (remote == published) {
            return false;
        }
        shared.uploads()
                .addSegments(remote.segments().size() - published.segments().size());
        remoteBytes = remote.segments().stream()
                .mapToLong(segment -> segment.extent().sizeBytes())
                .sum();
        published = remote;
        return true;
    }

    @Override
    public NextTick tick(long nowNanos) {
        boolean isSettled = false;
        TieringLeader leading = leader;
        if (nowNanos - nextPollNanos >= 0) {
            nextPollNanos = nowNanos + POLL_INTERVAL_NANOS;
            publish();
            isSettled = deletion.poll();
            if (leading != null) {
                leading.advance();
            }
        }
        long sleepNanos = Math.min(
                leading == null ? Long.MAX_VALUE : leading.sleepNanos(),
                isSettled ? Long.MAX_VALUE : PartitionSettings.SETTLE_NANOS);
        return new NextTick(sleepNanos, /* isIdle= */ true, /* isPolled= */ false);
    }

    /** Any write may close a segment, or take the local ones over their size limit. */
    @Override
    public long nanosToTickAfterWrite(long nowNanos) {
        TieringLeader leading = leader;
        return leading != null && leading.isTiered() ? nextPollNanos - nowNanos : Long.MAX_VALUE;
    }

    @Override
    public boolean yieldsLeadership() {
        return isLost;
    }

    @Override
    public boolean mayHaveRecords() {
        return !section.remote().isEmpty()
                || replica.state().appliedIndex()
                        < replica.log().snapshotMetadata().id().index();
    }

    @Override
    public long logStartOffset(long firstLocalOffset) {
        return section.remote().logStartOffset(firstLocalOffset);
    }

    @Override
    public List<SegmentExtent> prependTo(List<SegmentExtent> local) {
        return local.isEmpty() || section.remote().isEmpty()
                ? local
                : Stream.concat(
                                section.remote().before(local.getFirst().baseOffset()).stream()
                                        .map(RemoteSegment::extent),
                                local.stream())
                        .toList();
    }

    @Override
    public long endOffset() {
        return section.remote().endOffset();
    }

    @Override
    public long maxTimestampMs() {
        return section.remote().segments().stream()
                .mapToLong(RemoteSegment::maxTimestampMs)
                .max()
                .orElse(-1);
    }

    @Override
    public OptionalLong appendTimeMs(long offset) {
        RemoteSegment segment = section.remote().find(offset);
        if (segment == null) {
            return OptionalLong.empty();
        }
        SegmentExtent extent = segment.extent();
        double fraction = (double) (offset - extent.baseOffset()) / (extent.nextOffset() - extent.baseOffset());
        return OptionalLong.of(extent.firstAppendTimeMs()
                + (long) (fraction * (double) (extent.lastAppendTimeMs() - extent.firstAppendTimeMs())));
    }

    @Override
    public Read read(ReadRequest request, int maxBytes, long localOffset) throws FailureException {
        return reader(request.offset()).read(section.remote().from(request.offset()), localOffset, request, maxBytes);
    }

    @Override
    public Optional<Search> search(TimestampScan scan, long localOffset, Runnable onDownload) throws FailureException {
        RemoteReader source = reader(scan.fromOffset());
        Executor pool = replica.broker().coldReads().general();
        for (RemoteSegment segment : section.remote().from(scan.fromOffset())) {
            long offset = Math.max(scan.fromOffset(), segment.extent().baseOffset());
            if (segment.maxTimestampMs() >= scan.timestampMs() && offset < Math.min(localOffset, scan.stableOffset())) {
                return Optional.of(new Search(
                        offset,
                        source.search(segment, scan, pool, onDownload),
                        thrown -> source.failure(
                                segment, offset, thrown, () -> source.search(segment, scan, pool, () -> {}))));
            }
        }
        return Optional.empty();
    }

    /** @throws FailureException if this replica does not know the segment with the offset */
    private RemoteReader reader(long offset) throws FailureException {
        if (section.remote().find(offset) == null) {
            throw Failure.of(
                            ErrorReason.NO_LEADER,
                            "this broker has lost the list of the tiered segments of " + replica.partition()
                                    + "; transfer the leadership to another replica, and replace this one")
                    .withRetryAfterMs(RETRY_MS)
                    .toException();
        }
        RemoteReader known = reader;
        if (known == null) {
            known = new RemoteReader(shared.cache(), replica.log().descriptor().topicId(), replica.partition());
            reader = known;
        }
        return known;
    }
}
