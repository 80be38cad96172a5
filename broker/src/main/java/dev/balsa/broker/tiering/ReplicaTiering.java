package dev.balsa.broker.tiering;

import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.replication.retention.DerivedState;
import dev.balsa.broker.replication.retention.RemoteLog;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Connects one replica to tiered storage. Event loop only, unless noted. */
public final class ReplicaTiering implements RemoteLog {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final TieredReplica replica;
    private final CommittedProducers producers;
    private final LocalDeletion deletion;

    /** A lost state may learn from the entries up to here that no record precedes the local log. */
    private final long recoveredIndex;

    private volatile RemoteSegments published = RemoteSegments.NONE;
    private volatile long remoteBytes;
    private volatile boolean isLost;
    private boolean startsLate;
    private volatile @Nullable TieringLeader leader;
    private long nextPollNanos;
    private boolean isSettled;
    private boolean isHalted;

    public ReplicaTiering(TieredReplica replica, DerivedState state) {
        this.replica = replica;
        this.producers = replica.producers();
        this.deletion = new LocalDeletion(replica.log(), producers, state);
        this.recoveredIndex = replica.log().storedIndex();
        this.nextPollNanos = replica.clock().nanos();
        publish();
    }

    /** Thread-safe. */
    public TieringStatus status() {
        RemoteSegments remote = published;
        TieringLeader leading = leader;
        TieringLeader.Progress progress = leading == null ? TieringLeader.Progress.NONE : leading.progress();
        long lagNanos = progress.lagBytes() == 0 ? 0 : replica.clock().nanos() - progress.sinceNanos();

        return new TieringStatus(
                remote.segments().size(),
                remoteBytes,
                remote.localStartOffset(),
                progress.lagBytes(),
                TimeUnit.NANOSECONDS.toMillis(lagNanos),
                progress.error());
    }

    /** Describes the remote records that this replica cannot read, because it has lost its state. Thread-safe. */
    public Optional<String> lostState() {
        return isLost
                ? Optional.of("the replica of " + replica.log()
                        + " has lost its state and its snapshot file, and with them the records before offset "
                        + published.lostOffset()
                        + "; if they are tiered, stop the broker, copy that file from another replica and delete state/, or else delete those records."
                        + " If they are not, start it with an empty data directory")
                : Optional.empty();
    }

    /** @param isOwnTerm whether this replica leads the term of the last applied entry */
    public void onApplied(boolean isOwnTerm) {
        if (isOwnTerm && leader == null) {
            leader = new TieringLeader(replica);
        }
        TieringLeader leading = leader;
        if (publish() && leading != null) {
            leading.advance();
        }
    }

    /** Empty if this replica may not know all remote segments. */
    public Optional<RemoteListing> listing() {
        RemoteSegments remote = producers.remote();
        TieringLeader leading = leader;
        return isHalted || remote.lostOffset() > 0 || replica.startsLate().getAsBoolean()
                ? Optional.empty()
                : Optional.of(new RemoteListing(remote, leading == null ? 0 : leading.uploadFloor()));
    }

    /** On a leader whose log has its records, replaces the lost remote segment that ends at this offset. */
    public void replace(long nextOffset) {
        TieringLeader leading = leader;
        RemoteSegment segment = producers.remote().find(nextOffset - 1);
        if (leading != null && segment != null) {
            leading.replace(segment);
        }
    }

    /** Call it after a snapshot or a forced recovery. */
    public void onStateReplaced() {
        deletion.reset();
        publish();
    }

    public void onLeadershipLost() {
        TieringLeader leading = leader;
        if (leading != null) {
            leading.close();
            leader = null;
        }
    }

    public void onHalt() {
        isHalted = true;
        publish();
    }

    /** As {@link LocalDeletion#onReported}. */
    public void onLocalStartReported(long localStartOffset) {
        deletion.onReported(localStartOffset);
    }

    /** Returns whether the remote segments have changed. */
    @SuppressWarnings("ReferenceEquality") // Runs for every commit, and the list can be long.
    private boolean publish() {
        RemoteSegments remote = isHalted ? RemoteSegments.NONE : producers.remote();
        boolean yielded = isLost || startsLate;
        isLost = remote.lostOffset() > 0 && producers.appliedIndex() >= recoveredIndex;
        // As a leader, a replica that has lost its oldest files would hide all records before them.
        startsLate = !isHalted && replica.startsLate().getAsBoolean();
        if (yielded || isLost || startsLate) {
            replica.log().setYieldsLeadership(isLost || startsLate);
        }
        if (remote == published) {
            return false;
        }
        replica.uploads()
                .addSegments(remote.segments().size() - published.segments().size());
        remoteBytes = remote.segments().stream()
                .mapToLong(segment -> segment.extent().sizeBytes())
                .sum();
        published = remote;
        return true;
    }

    public void tick(long nowNanos) {
        isSettled = false;
        if (nowNanos - nextPollNanos >= 0) {
            nextPollNanos = nowNanos + POLL_INTERVAL_NANOS;
            publish();
            // No event announces the end of every gap, such as the arrival of a compacted prefix.
            isSettled = deletion.poll() && !startsLate;
            TieringLeader leading = leader;
            if (leading != null) {
                leading.advance();
            }
        }
    }

    /** Whether the last tick found nothing to wait for but {@link #sleepNanos}. */
    public boolean isSettled() {
        return isSettled;
    }

    /** The time until an unchanged log needs a tick, or {@link Long#MAX_VALUE}. */
    public long sleepNanos() {
        TieringLeader leading = leader;
        return leading == null ? Long.MAX_VALUE : leading.sleepNanos();
    }

    /** Whether this leader has applied all entries of its predecessors, and they leave no remote segment. */
    public boolean allowsCompaction() {
        return leader != null && producers.remote().isEmpty();
    }

    @Override
    public boolean mayHaveRecords() {
        return !producers.remote().isEmpty()
                || producers.appliedIndex()
                        < replica.log().snapshotMetadata().id().index();
    }

    @Override
    public long logStartOffset(long firstLocalOffset) {
        return producers.remote().logStartOffset(firstLocalOffset);
    }

    @Override
    public List<SegmentExtent> prependTo(List<SegmentExtent> local) {
        return local.isEmpty() || producers.remote().isEmpty()
                ? local
                : Stream.concat(
                                producers.remote().before(local.getFirst().baseOffset()).stream()
                                        .map(RemoteSegment::extent),
                                local.stream())
                        .toList();
    }
}
