package dev.balsa.broker.backup.partition;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.ReplicaContext;
import dev.balsa.broker.partition.fetch.LogBoundary;
import dev.balsa.broker.partition.fetch.ReadPath;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.tiering.TieringSection;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.LogPin;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.raft.log.EntryId;
import java.util.List;
import java.util.stream.Stream;

/**
 * A partition as of one committed entry, with its records pinned. It stays valid when the leader changes.
 *
 * @param pin must be closed
 * @param appendTimeMs of the entry {@code last}
 */
public record PartitionCapture(
        PartitionLog log,
        LogPin pin,
        EntryId last,
        long appendTimeMs,
        long startOffset,
        long endOffset,
        CapturedState state) {
    /**
     * Does no I/O. Event loop only.
     *
     * @param isTiered whether the backup's options keep remote segments. If not, a restored partition would delete all
     *     records that it has only there, so the capture takes those that are still local from the log.
     * @throws FailureException if this replica lacks records
     */
    static PartitionCapture of(ReplicaContext replica, SavedQueues queues, boolean isTiered) throws FailureException {
        PartitionLog log = replica.log();
        ReadPath reads = replica.reads();
        PartitionState applied = replica.state();
        TieringSection tiering = applied.section(TieringSection.class);
        long endOffset = reads.highWatermark();
        // The segments, and with them the log start, can be ahead of the applied entries.
        long startOffset = Math.min(reads.startOffset(), endOffset);
        if (log.missingCompactedOffset() > 0 || tiering.remote().lostOffset() > startOffset) {
            throw new FailureException(
                    ErrorReason.NO_LEADER,
                    "the leader of " + id(log)
                            + " has lost its oldest records; repair it or move the leadership, see `balsa cluster health`");
        }
        if (reads.startsLate()) {
            throw reads.lacksOldestRecords().toException();
        }
        if (applied.loss().isPending()) {
            throw new FailureException(
                    ErrorReason.NO_LEADER,
                    "the leader of " + id(log) + " has lost its saved state; start the partition's other brokers");
        }
        applied.onCompacted(log.compacted().endOffset());
        RemoteSegments remote = tiering.remote();
        long localOffset = Math.max(remote.localStartOffset(), reads.offsetOf(LogBoundary.LOCAL_START));
        int onlyRemote =
                localOffset <= startOffset ? 0 : remote.before(localOffset - 1).size() + 1;
        List<RemoteSegment> segments = isTiered
                ? remote.segments()
                : remote.segments().stream().limit(onlyRemote).toList();
        CapturedState state = CapturedState.of(applied, RemoteSegments.of(segments, startOffset), queues);
        LogPin pin = log.pin(Math.max(startOffset, state.remote().endOffset()));
        return new PartitionCapture(
                log,
                pin,
                new EntryId(applied.appliedIndex(), replica.leadership().term()),
                applied.producers().lastAppendTimeMs(),
                startOffset,
                endOffset,
                state);
    }

    public PartitionId id() {
        return id(log);
    }

    private static PartitionId id(PartitionLog log) {
        return new PartitionId(log.descriptor().topic(), log.descriptor().partition());
    }

    CompactedPrefix prefix() {
        return pin.prefix().startingAt(startOffset);
    }

    /** The first offset that is neither deleted, compacted nor tiered. */
    long segmentsOffset() {
        return Math.max(
                startOffset, Math.max(pin.prefix().endOffset(), state.remote().endOffset()));
    }

    /** Estimates the size of the partition's backup, including what it shares. */
    long estimateBytes() {
        return prefix().sizeBytes()
                + Stream.concat(
                                state.remote().segments().stream().map(RemoteSegment::extent),
                                log.segmentExtents().stream().filter(extent -> extent.nextOffset() > segmentsOffset()))
                        .mapToLong(SegmentExtent::sizeBytes)
                        .sum();
    }
}
