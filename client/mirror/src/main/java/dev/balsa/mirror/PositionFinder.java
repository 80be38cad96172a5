package dev.balsa.mirror;

import dev.balsa.mirror.Source.Bounds;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.MirrorLink;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides whether a partition can continue at the copy's end. It runs at the start, after every error and after every
 * change of the source's leader epoch, and uses only what both clusters store, so every process decides alike.
 */
final class PositionFinder {
    /** Several, so that an unavailable partition does not delay those that lose their position after it. */
    private static final int MAX_ROUNDS = 3;

    /** The number of offsets to compare at the copy's end. It grows while they hold no record on both sides. */
    private static final List<Integer> WINDOWS = List.of(8, 512, 32_768);

    private final MirrorContext context;
    private final Set<PartitionState> inProgress = new HashSet<>();
    private int rounds;

    PositionFinder(MirrorContext context) {
        this.context = context;
    }

    /** Starts a round for the partitions that need one, without waiting for it. */
    void step() {
        List<PartitionState> due = context.partitions(
                partition -> partition.needsPosition(context.nowMs()) && !inProgress.contains(partition));
        if (!due.isEmpty() && rounds < MAX_ROUNDS) {
            rounds++;
            inProgress.addAll(due);
            context.tasks().start(() -> {
                try {
                    compareEnds(readBounds(due));
                } catch (MirrorException e) {
                    due.forEach(partition -> partition.fail(e, context.nowMs()));
                }
                due.forEach(inProgress::remove);
                rounds--;
            });
        }
    }

    /** Returns the partitions whose offsets allow them to continue, with those of the source. */
    private Map<PartitionState, Bounds> readBounds(List<PartitionState> partitions) {
        long wallMs = context.tasks().wallMs();
        var starts = context.copy().startOffsets(partitions);
        var ends = context.copy().endOffsets(starts.values().keySet());
        // In this order: a topic that is still a mirror had no client's records before these ends.
        var mirrors = context.copy().mirrors();
        var source = context.sourceBounds(partitions);
        Map<PartitionState, Bounds> passed = new TreeMap<>();
        for (PartitionState partition : partitions) {
            MirrorTopic mirror = mirrors.get(partition.topic().name());
            try {
                if (mirror == null
                        || !mirror.getTopicId().equals(partition.topic().copyId())) {
                    throw MirrorException.unavailable("the copy was deleted");
                } else if (mirror.getLink().getPromotedAtMs() != 0) {
                    partition.topic().update(mirror);
                    continue;
                }
                onCopy(partition, starts.get(partition), ends.get(partition), wallMs);
                Bounds bounds = source.get(partition);
                partition.onSource(bounds, context.nowMs());
                partition.horizon().onSourceEnd(wallMs, bounds.endOffset());
                if (checkBounds(partition, bounds)) {
                    passed.put(partition, bounds);
                }
            } catch (MirrorException e) {
                partition.fail(e, context.nowMs());
            }
        }
        return passed;
    }

    private static void onCopy(PartitionState partition, long startOffset, long endOffset, long wallMs) {
        if (startOffset == endOffset) {
            partition.horizon().onEmpty(wallMs);
        } else if (endOffset < partition.endOffset()) {
            // The copy was rolled back, and may have lost tombstones that the source no longer has.
            partition.horizon().onDoubt();
        } else if (endOffset > partition.endOffset()) {
            partition.horizon().onGap();
        }
        partition.onCopyStart(startOffset);
        partition.onCopyEnd(endOffset);
    }

    private boolean checkBounds(PartitionState partition, Bounds source) {
        long endOffset = partition.endOffset();
        if (source.endOffset() < endOffset) {
            // A new leader of Kafka may have a lower high watermark until its followers have fetched.
            suspectDivergence(partition, partition.lostTail(), context.stallMs());
            return false;
        } else if (source.stableOffset() < endOffset) {
            throw MirrorException.unavailable("a transaction is open at offset " + source.stableOffset()
                    + " of the source, before the copy's end; end it there");
        } else if (source.startOffset() > endOffset) {
            String lost = "the source's retention has deleted offsets " + endOffset + " to "
                    + (source.startOffset() - 1) + " before they were copied";
            if (!acceptsGap(partition)) {
                // Another mirror may have copied them since the end was read.
                if (partition.suspect(lost, context.nowMs(), context.intervalMs() / 2)) {
                    partition.stop(lost + "; to continue without them, run the mirror with --accept-gap " + partition);
                }
                return false;
            }
            context.log()
                    .accept(partition + " continues at the source's log start, without offsets " + endOffset + " to "
                            + (source.startOffset() - 1));
        }
        return true;
    }

    private void suspectDivergence(PartitionState partition, String difference, long graceMs) {
        if (partition.suspect(difference, context.nowMs(), graceMs)) {
            partition.stopAsDiverged(difference);
        }
    }

    private boolean acceptsGap(PartitionState partition) {
        Set<String> accepted = context.settings().writes().acceptedGaps();
        return accepted.contains(partition.toString())
                || accepted.contains(partition.topic().name())
                || partition.topic().isPurgedByStreams()
                // A first copy starts with just those records that retention deletes next.
                || partition.isInFirstCopy()
                || hasOnlyLeadingGap(partition);
    }

    /** A mirror may have died after writing the gap up to the source's log start, and before moving the copy's. */
    private boolean hasOnlyLeadingGap(PartitionState partition) {
        if (partition.startOffset() > 0) {
            return false;
        }
        for (long offset = 0; offset < partition.endOffset(); ) {
            FetchedData data = context.copy().fetch(Map.of(partition, offset)).get(partition);
            if (data.getRecords().getRecordsCount() > 0) {
                return false;
            } else if (data.getNextOffset() <= offset) {
                throw MirrorException.unavailable("the copy returns no records; see `balsa cluster health`");
            }
            offset = data.getNextOffset();
        }
        return true;
    }

    private void compareEnds(Map<PartitionState, Bounds> remaining) {
        for (int window : WINDOWS) {
            Map<PartitionState, LogComparison.Scan> scans = new TreeMap<>();
            remaining.forEach((partition, source) -> scans.put(
                    partition,
                    new LogComparison.Scan(
                            partition,
                            Math.max(commonStart(partition, source), partition.endOffset() - window),
                            partition.endOffset())));
            new LogComparison(context).run(scans.values());
            scans.forEach((partition, scan) -> {
                Bounds source = Objects.requireNonNull(remaining.remove(partition));
                boolean canGrow =
                        window != WINDOWS.getLast() && partition.endOffset() - window > commonStart(partition, source);
                try {
                    if (!decide(partition, source, scan.result(), canGrow)) {
                        remaining.put(partition, source);
                    }
                } catch (MirrorException e) {
                    partition.fail(e, context.nowMs());
                }
            });
        }
    }

    /** Once the copy has grown, its end no longer shows another process that an audit is due. */
    private void storeDoubt(TopicState topic) {
        MirrorLink link = topic.mirror().getLink();
        if (topic.isSourceCompacted() && link.getSyncedAtMs() != TombstoneHorizon.LONG_AGO_MS) {
            var request = TopicState.unchanged(topic.mirror()).setSyncedAtMs(TombstoneHorizon.LONG_AGO_MS);
            topic.update(context.copy()
                    .call(MirrorServiceGrpc.getPutMirrorMethod(), request.build())
                    .getMirror());
        }
    }

    private static long commonStart(PartitionState partition, Bounds source) {
        return Math.max(partition.startOffset(), source.startOffset());
    }

    /** Returns false if a larger window must decide. */
    private boolean decide(PartitionState partition, Bounds source, RecordDiff diff, boolean canGrow) {
        if (diff.conflict() != null) {
            partition.stopAsDiverged(diff.conflict());
        } else if (diff.missingRecord() != null) {
            // Another mirror may have copied the record that supersedes it.
            suspectDivergence(partition, diff.missingRecord(), context.intervalMs());
        } else if (diff.equalRecords() == 0 && diff.openKeys() == 0 && canGrow) {
            return false;
        } else {
            if (diff.openKeys() > 0) {
                // The source has compacted these records or lost them. Its later records will tell.
                partition.horizon().onDoubt();
            }
            if (partition.horizon().isInDoubt()) {
                storeDoubt(partition.topic());
            }
            // Only this log start was checked, and the copy follows no other before the next lookup.
            partition.onSource(source, context.nowMs());
            partition.position(source);
        }
        return true;
    }
}
