package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Looks up the offsets of both sides, because a reader is silent about an outage and an idle copy about a rollback.
 * Also lets the copy's log start follow the source's.
 */
final class BoundsWatcher {
    /** A busy or rate-limited mirror serves its partitions in turn, so one may wait this many times longer. */
    private static final int BUSY_FACTOR = 20;

    /** Since when a partition has been behind at this end. */
    private record Lagging(long endOffset, long sinceMs, long idleMs) {}

    private record Before(int generation, long endOffset) {}

    private final MirrorContext context;
    private final LongSupplier idleMs;
    private Map<PartitionState, Lagging> lagging = new HashMap<>();

    /** @param idleMs see {@link RecordCopier#idleMs} */
    BoundsWatcher(MirrorContext context, LongSupplier idleMs) {
        this.context = context;
        this.idleMs = idleMs;
    }

    private static Map<PartitionState, Before> snapshot(List<PartitionState> partitions) {
        Map<PartitionState, Before> before = new TreeMap<>();
        partitions.forEach(each -> before.put(each, new Before(each.generation(), each.endOffset())));
        return before;
    }

    void watchSource() {
        var snapshot = snapshot(context.allPartitions().stream()
                .filter(each -> each.topic().lossCause() == null
                        && (!each.topic().isPromoted() || each.promotedEndOffset() >= 0))
                .toList());
        long wallMs = context.tasks().wallMs();
        var source = context.sourceBounds(snapshot.keySet());
        snapshot.forEach((partition, before) -> {
            Bounds bounds = source.values().get(partition);
            if (bounds != null && partition.generation() == before.generation()) {
                partition.onSource(bounds, context.nowMs());
            }
            if (!partition.isCurrent(before.generation())) {
                return;
            }
            if (bounds == null) {
                partition.fail(Objects.requireNonNull(source.errors().get(partition)), context.nowMs());
            } else if (bounds.epoch() != partition.verifiedEpoch() || bounds.endOffset() < before.endOffset()) {
                partition.reset();
            } else {
                partition.horizon().onSourceEnd(wallMs, bounds.endOffset());
            }
        });
        findStalls();
    }

    private void findStalls() {
        Map<PartitionState, Lagging> previous = lagging;
        lagging = new HashMap<>();
        List<PartitionState> blocked = new ArrayList<>();
        for (PartitionState partition : context.partitions(PartitionState::isPositioned)) {
            Lagging since = previous.get(partition);
            long endOffset = partition.endOffset();
            if (since == null
                    || since.endOffset() != endOffset
                    || endOffset >= partition.source().endOffset()) {
                since = new Lagging(endOffset, context.nowMs(), idleMs.getAsLong());
            }
            lagging.put(partition, since);
            long waitedMs = context.nowMs() - since.sinceMs();
            if (waitedMs >= context.stallMs() && partition.source().stableOffset() <= endOffset) {
                blocked.add(partition);
            } else if (idleMs.getAsLong() - since.idleMs() >= context.stallMs()
                    || waitedMs >= BUSY_FACTOR * context.stallMs()) {
                partition.onStall(
                        "no records arrive from offset " + endOffset
                                + "; check the partition's leader and the quotas at the source, the bandwidth to it, and --rate-limit");
            } else {
                partition.onStall(null);
            }
        }
        describeTransactions(context, blocked).forEach(PartitionState::onStall);
    }

    /** Says for each partition that a transaction is open at the source, and whose it is. */
    static Map<PartitionState, String> describeTransactions(MirrorContext context, List<PartitionState> partitions) {
        Map<TopicPartition, String> producers;
        try {
            producers = partitions.isEmpty()
                    ? Map.of()
                    : context.source()
                            .openTransactions(partitions.stream()
                                    .map(PartitionState::name)
                                    .toList());
        } catch (MirrorException _) {
            producers = Map.of();
        }
        Map<PartitionState, String> causes = new TreeMap<>();
        for (PartitionState partition : partitions) {
            causes.put(
                    partition,
                    producers.getOrDefault(partition.name(), "a producer")
                            + " has an open transaction at the source; let it finish or time out, or abort it there");
        }
        return causes;
    }

    /** Notices a copy that was restored, recovered by force or written by another process. */
    void watchCopy() {
        var snapshot = snapshot(context.partitions(PartitionState::isPositioned));
        var ends = context.copy().endOffsets(snapshot.keySet());
        var starts = context.copy().startOffsets(ends.values().keySet());
        snapshot.forEach((partition, before) -> {
            try {
                if (partition.isCurrent(before.generation())) {
                    long endOffset = ends.get(partition);
                    partition.onCopyStart(starts.get(partition));
                    if (endOffset < before.endOffset() || endOffset > partition.readOffset()) {
                        partition.reset();
                    }
                }
            } catch (MirrorException e) {
                partition.fail(e, context.nowMs());
            }
        });
    }

    /** Describes the partitions whose copy has deleted records that the source still has. */
    List<String> missingStarts() {
        return context
                .partitions(each -> each.isPositioned()
                        && each.startOffset() > each.source().startOffset())
                .stream()
                .map(each -> missingStart(each, each.startOffset()))
                .toList();
    }

    static String missingStart(PartitionState partition, long copyStartOffset) {
        return partition + ": the records before offset " + copyStartOffset
                + " are deleted only on the copy; delete them at the source too, or "
                + partition.topic().remedy();
    }

    /** A partition that retention has overtaken keeps its records. */
    private static boolean mayFollowStart(PartitionState partition) {
        long startOffset = partition.source().startOffset();
        return partition.isPositioned()
                && partition.startOffset() < startOffset
                && startOffset <= partition.endOffset();
    }

    /** Deletes the records that the source has deleted. Returns the new log start offsets. */
    Lookup<PartitionState, Long> followStarts() {
        Map<PartitionState, Long> starts = new TreeMap<>();
        context.partitions(BoundsWatcher::mayFollowStart)
                .forEach(each -> starts.put(each, each.source().startOffset()));
        // Brokers accept a deletion also after the promotion. What the source deletes from then on must stay.
        Map<String, MirrorTopic> mirrors =
                starts.isEmpty() ? Map.of() : context.copy().mirrors();
        return context.tasks().forEach(starts.keySet(), partition -> {
            MirrorTopic mirror = mirrors.get(partition.topic().name());
            if (mirror != null && mirror.getLink().getPromotedAtMs() == 0 && mayFollowStart(partition)) {
                var request = DeleteRecordsRequest.newBuilder()
                        .setTarget(partition.target())
                        .setMirrorTopicId(partition.topic().copyId())
                        .setBeforeOffset(Objects.requireNonNull(starts.get(partition)))
                        .build();
                partition.onCopyStart(context.copy()
                        .callOnce(
                                context.copy().leader(partition),
                                PartitionServiceGrpc.getDeleteRecordsMethod(),
                                request)
                        .getLogStartOffset());
            }
            return partition.startOffset();
        });
    }
}
