package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Chunk;
import dev.balsa.mirror.Source.SourceRecord;
import dev.balsa.proto.v1.FetchedData;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/** Reads ranges of many partitions from both sides, in bounded memory, and compares them. */
final class LogComparison {
    private static final int POLL_MS = 100;
    private static final int MAX_BUFFERED_BYTES = 4 << 20;
    private static final int RECORD_OVERHEAD_BYTES = 200;

    /** Each may hold {@link RecordDiff#MAX_KEYS}. */
    private static final int MAX_LARGE_COMPACTED = 4;

    /** How often a comparison follows a growing log, to find the records that have superseded others. */
    private static final int MAX_EXTENSIONS = 5;

    /** The comparison of one partition's range. */
    static final class Scan {
        private final PartitionState partition;
        private final RecordDiff diff;
        private final Deque<SourceRecord> buffered = new ArrayDeque<>();
        private long comparedOffset;
        private long readOffset;
        private long endOffset;
        private long copyEndOffset;
        private @Nullable MirrorException error;

        Scan(PartitionState partition, long startOffset, long endOffset) {
            this.partition = partition;
            this.diff = new RecordDiff(partition.topic().isCompacted(), endOffset);
            this.comparedOffset = startOffset;
            this.readOffset = startOffset;
            this.endOffset = endOffset;
            this.copyEndOffset = endOffset;
        }

        /** @throws MirrorException if a side could not be read */
        RecordDiff result() {
            if (error != null) {
                throw error;
            }
            return diff;
        }

        private boolean isDone() {
            return error != null || diff.conflict() != null || comparedOffset >= endOffset;
        }
    }

    /**
     * @param unmatchedKeys the keys that only one side has; after a promotion, they are no proof of a difference
     * @param difference null if there is none
     */
    record Result(
            long equalRecords,
            boolean hasCheckedKeys,
            int unmatchedKeys,
            @Nullable String difference) {}

    private final MirrorContext context;
    private final Progress progress;

    LogComparison(MirrorContext context) {
        this.context = context;
        this.progress = new Progress(context);
    }

    /**
     * Compares the offsets that both sides have. Retention and compaction may interfere, so a failure is repeated.
     *
     * @param lastOffsets limits the comparison to the end of each partition
     */
    Lookup<PartitionState, Result> compareAll(List<PartitionState> partitions, long lastOffsets) {
        Lookup<PartitionState, Result> results = new Lookup<>();
        List<PartitionState> remaining = partitions;
        for (int attempt = 0; attempt < 2 && !remaining.isEmpty(); attempt++) {
            remaining.forEach(partition -> results.values().remove(partition));
            results.errors().clear();
            Map<Boolean, List<Scan>> scans = wholeRanges(remaining, lastOffsets, attempt > 0, results.errors()).stream()
                    .collect(Collectors.partitioningBy(
                            scan -> scan.partition.topic().isCompacted()
                                    && scan.endOffset - scan.readOffset > RecordDiff.MAX_KEYS / partitions.size()));
            compareWhole(scans.getOrDefault(false, List.of()), results);
            scans.getOrDefault(true, List.of()).stream()
                    .gather(Gatherers.windowFixed(MAX_LARGE_COMPACTED))
                    .forEach(some -> compareWhole(some, results));
            remaining = remaining.stream()
                    .filter(each -> results.errors().containsKey(each)
                            || results.get(each).difference() != null)
                    .toList();
        }
        return results;
    }

    /** A topic that is still a mirror had no client's records before the ends that were read earlier. */
    private void findPromotions(List<PartitionState> partitions) {
        var mirrors = context.copy().mirrors();
        for (PartitionState partition : partitions) {
            var mirror = mirrors.get(partition.topic().name());
            if (mirror != null && partition.topic().isPromotedIn(mirror)) {
                partition.topic().update(mirror);
            }
        }
    }

    /** @param isFinal whether a difference in these ranges is reported */
    private List<Scan> wholeRanges(
            List<PartitionState> partitions,
            long lastOffsets,
            boolean isFinal,
            Map<PartitionState, MirrorException> errors) {
        var ends = context.copy().endOffsets(partitions);
        if (isFinal) {
            try {
                findPromotions(partitions);
            } catch (MirrorException e) {
                partitions.forEach(partition -> errors.put(partition, e));
                return List.of();
            }
        }
        var starts = context.copy().startOffsets(partitions);
        var source = context.sourceBounds(partitions);
        List<Scan> scans = new ArrayList<>();
        for (PartitionState partition : partitions) {
            try {
                Bounds bounds = source.get(partition);
                long endOffset = partition.topic().isPromoted() ? partition.promotedEndOffset() : ends.get(partition);
                scans.add(new Scan(
                        partition,
                        Math.max(Math.max(starts.get(partition), bounds.startOffset()), endOffset - lastOffsets),
                        Math.min(endOffset, bounds.stableOffset())));
            } catch (MirrorException e) {
                errors.put(partition, e);
            }
        }
        return scans;
    }

    private void compareWhole(List<Scan> scans, Lookup<PartitionState, Result> results) {
        List<Scan> open = scans;
        for (int i = 0; i <= MAX_EXTENSIONS && !open.isEmpty(); i++) {
            run(open);
            open = extend(open.stream()
                    .filter(scan -> scan.error == null && scan.diff.conflict() == null && scan.diff.openKeys() > 0)
                    .toList());
        }
        for (Scan scan : scans) {
            RecordDiff diff = scan.diff;
            // After the promotion, each side has other records that supersede the common ones.
            String difference = scan.partition.topic().isPromoted() ? diff.conflict() : diff.difference();
            if (scan.error != null) {
                results.errors().put(scan.partition, scan.error);
            } else {
                results.values()
                        .put(
                                scan.partition,
                                new Result(diff.equalRecords(), diff.hasCheckedKeys(), diff.openKeys(), difference));
            }
        }
    }

    /** Moves the scans' ends to those of the logs, and returns the scans that have grown. */
    private List<Scan> extend(List<Scan> scans) {
        List<PartitionState> partitions =
                scans.stream().map(scan -> scan.partition).toList();
        var ends = context.copy().endOffsets(partitions);
        var source = context.sourceBounds(partitions);
        for (Scan scan : scans) {
            try {
                scan.copyEndOffset = ends.get(scan.partition);
                scan.endOffset = source.get(scan.partition).stableOffset();
            } catch (MirrorException e) {
                scan.error = e;
            }
        }
        return scans.stream().filter(scan -> !scan.isDone()).toList();
    }

    /** Completes or fails each scan. Their ranges must end at or before the source's last stable offsets. */
    void run(Collection<Scan> scans) {
        List<Scan> started = scans.stream().filter(scan -> !scan.isDone()).toList();
        if (started.isEmpty()) {
            return;
        }
        Map<TopicPartition, Scan> open = new TreeMap<>();
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        for (Scan scan : started) {
            open.put(scan.partition.name(), scan);
            offsets.put(scan.partition.name(), scan.readOffset);
        }
        try (Source.Reader reader =
                context.source().newReader(started.getFirst().partition.topic().sourceClusterId())) {
            reader.seek(offsets);
            while (!open.isEmpty()) {
                progress.log(() -> "comparing " + Texts.some(open.keySet()) + ": "
                        + open.values().stream()
                                .mapToLong(scan -> scan.endOffset - scan.comparedOffset)
                                .sum() + " offsets remain");
                readSource(reader, open);
                readCopy(open.values());
                List<TopicPartition> done = open.values().stream()
                        .filter(Scan::isDone)
                        .map(scan -> scan.partition.name())
                        .toList();
                done.forEach(name ->
                        Objects.requireNonNull(open.remove(name)).buffered.clear());
                reader.remove(done);
            }
        } catch (MirrorException e) {
            open.values().forEach(scan -> scan.error = e);
        }
        var unconfirmed = context.confirmIdentity(
                started.stream().map(scan -> scan.partition).toList());
        started.forEach(scan -> scan.error = unconfirmed.getOrDefault(scan.partition, scan.error));
    }

    /** Waits for records, and then buffers those that have arrived too. */
    private void readSource(Source.Reader reader, Map<TopicPartition, Scan> open) {
        long startMs = context.nowMs();
        long bytes = 0;
        while (bytes < MAX_BUFFERED_BYTES) {
            context.tasks().checkRunning();
            var chunks = reader.poll(bytes == 0 ? POLL_MS : 0);
            for (var chunk : chunks.values().entrySet()) {
                bytes += buffer(Objects.requireNonNull(open.get(chunk.getKey())), chunk.getValue());
            }
            chunks.errors().forEach((name, error) -> Objects.requireNonNull(open.get(name)).error = error);
            if (!chunks.errors().isEmpty() || (chunks.values().isEmpty() && bytes > 0)) {
                return;
            } else if (bytes == 0 && context.nowMs() - startMs >= context.readTimeoutMs()) {
                throw MirrorException.unavailable(
                        "the source returns no records; check the partition's leader there, and the bandwidth to it");
            }
        }
    }

    /** Returns the approximate size of the chunk, which is positive. */
    private static long buffer(Scan scan, Chunk chunk) {
        long bytes = RECORD_OVERHEAD_BYTES;
        scan.readOffset = Math.min(chunk.nextOffset(), scan.endOffset);
        for (SourceRecord each : scan.partition.topic().asCopied(chunk).records()) {
            bytes += RECORD_OVERHEAD_BYTES + BatchEncoder.payloadBytes(each.record());
            if (each.record().offset() < scan.endOffset) {
                scan.buffered.add(each);
            }
        }
        return bytes;
    }

    /** Compares everything that was read from the source. */
    private void readCopy(Collection<Scan> scans) {
        long progressAtMs = context.nowMs();
        while (true) {
            List<Scan> behind = scans.stream()
                    .filter(scan -> !scan.isDone() && scan.comparedOffset < scan.readOffset)
                    .toList();
            if (behind.isEmpty()) {
                return;
            }
            Map<PartitionState, Long> offsets = new TreeMap<>();
            behind.stream()
                    .filter(scan -> scan.comparedOffset < scan.copyEndOffset)
                    .forEach(scan -> offsets.put(scan.partition, scan.comparedOffset));
            var fetched = context.copy().fetch(offsets);
            boolean hasAdvanced = false;
            for (Scan scan : behind) {
                scan.error = fetched.errors().get(scan.partition);
                hasAdvanced |=
                        scan.error != null || compare(scan, fetched.values().get(scan.partition));
            }
            if (hasAdvanced) {
                progressAtMs = context.nowMs();
            } else if (context.nowMs() - progressAtMs > context.stallMs()) {
                throw MirrorException.unavailable("the copy returns no records; see `balsa cluster health`");
            } else {
                context.tasks().pause();
            }
        }
    }

    /** @param data null beyond the copy's end */
    private static boolean compare(Scan scan, @Nullable FetchedData data) {
        Deque<SourceRecord> copied = new ArrayDeque<>();
        long nextOffset = scan.readOffset;
        if (data != null) {
            data.getRecords().getRecordsList().forEach(record -> copied.add(RecordDiff.decode(record)));
            nextOffset = Math.min(
                    nextOffset,
                    copied.isEmpty()
                            ? data.getNextOffset()
                            : copied.getLast().record().offset() + 1);
        }
        if (nextOffset <= scan.comparedOffset) {
            return false;
        }
        scan.diff.compare(scan.buffered, copied, nextOffset);
        scan.comparedOffset = nextOffset;
        return true;
    }
}
