package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.mirror.Source.Chunk;
import dev.balsa.proto.v1.MirrorTopic;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** The task that reads the positioned partitions from the source, and passes their batches to the writer. */
final class RecordCopier {
    private static final int POLL_MS = 50;

    /** A poll with less has emptied the reader, so no partition was waiting for its turn. */
    private static final int BUSY_BYTES = 64 << 10;

    private static final int MIN_LIMITED_BATCH_BYTES = 4 << 10;

    private final MirrorContext context;
    private final BatchWriter writer;
    private final Predicate<PartitionState> filter;
    private final byte[] scratch;
    private final Map<TopicPartition, Assigned> assigned = new TreeMap<>();
    private double paidAtMs;
    private long idleMs;

    private record Assigned(PartitionState partition, int generation) {
        boolean isCurrent() {
            return partition.isCurrent(generation);
        }
    }

    /** @param filter selects the partitions to read */
    RecordCopier(MirrorContext context, BatchWriter writer, Predicate<PartitionState> filter) {
        this.context = context;
        this.writer = writer;
        this.filter = filter;
        this.scratch = new byte
                [Math.max(RecordBatch.HEADER_BYTES, context.settings().tuning().batchBytes())];
    }

    /** Returns the total time for which the source had too few records to keep the mirror busy. */
    long idleMs() {
        return idleMs;
    }

    /** Copies with a new reader until no partition is left. So an outage discards all that a reader has cached. */
    void step() {
        List<PartitionState> first = unassigned();
        if (first.isEmpty()) {
            return;
        }
        try (Source.Reader reader =
                context.source().newReader(first.getFirst().topic().sourceClusterId())) {
            while (updateAssignment(reader)) {
                context.tasks().checkRunning();
                poll(reader);
            }
        } catch (MirrorException e) {
            context.partitions(PartitionState::isPositioned).forEach(partition -> partition.fail(e, context.nowMs()));
            assigned.clear();
        }
    }

    private List<PartitionState> unassigned() {
        return context.partitions(partition ->
                partition.isPositioned() && filter.test(partition) && !assigned.containsKey(partition.name()));
    }

    private boolean updateAssignment(Source.Reader reader) {
        List<TopicPartition> stale = assigned.values().stream()
                .filter(each -> !each.isCurrent())
                .map(each -> each.partition().name())
                .toList();
        if (!stale.isEmpty()) {
            stale.forEach(assigned::remove);
            reader.remove(stale);
        }
        Map<TopicPartition, Long> offsets = new TreeMap<>();
        for (PartitionState partition : unassigned()) {
            assigned.put(partition.name(), new Assigned(partition, partition.generation()));
            offsets.put(partition.name(), partition.resumeOffset());
        }
        if (!offsets.isEmpty()) {
            reader.seek(offsets);
            // Writes the gap up to the source's log start, if there is one.
            offsets.forEach((name, offset) -> copy(name, new Chunk(List.of(), offset, -1)));
        }
        return !assigned.isEmpty();
    }

    private void poll(Source.Reader reader) {
        long startMs = context.nowMs();
        var chunks = reader.poll(POLL_MS);
        long waitedMs = context.nowMs() - startMs;
        long bytes = 0;
        for (var chunk : chunks.values().entrySet()) {
            bytes += copy(chunk.getKey(), chunk.getValue());
        }
        idleMs += bytes < BUSY_BYTES ? waitedMs : 0;
        chunks.errors().forEach((name, error) -> {
            Assigned failed = assigned.get(name);
            if (failed != null && failed.isCurrent()) {
                failed.partition().fail(error, context.nowMs());
            }
        });
    }

    /** Returns the size of the batches. */
    private long copy(TopicPartition name, Chunk chunk) {
        Assigned target = assigned.get(name);
        if (target == null || !target.isCurrent()) {
            return 0;
        }
        PartitionState partition = target.partition();
        if (partition.verifiedEpoch() >= 0 && chunk.epoch() > partition.verifiedEpoch()) {
            partition.reset();
            return 0;
        }
        MirrorTopic mirror = partition.topic().mirror();
        var encoder = new BatchEncoder(
                partition.readOffset(),
                partition.topic().asCopied(chunk),
                maxBatchBytes(mirror),
                codec(mirror),
                scratch);
        long bytes = 0;
        while (encoder.hasNext() && target.isCurrent()) {
            BatchEncoder.Batch batch = encoder.next();
            partition.onRead(batch.nextOffset());
            writer.write(partition, batch);
            limitRate(batch.sizeBytes());
            bytes += batch.sizeBytes();
        }
        return bytes;
    }

    private int maxBatchBytes(MirrorTopic mirror) {
        long rate = context.settings().writes().bytesPerSecond();
        long limit = Long.parseLong(mirror.getConfigsOrDefault("max.message.bytes", "1048576"));
        // The leader compresses a batch that did not shrink here if the topic names a codec, and so enlarges it.
        long bytes = Math.min(scratch.length, limit - limit / 8 - RecordBatch.HEADER_BYTES);
        return (int) (rate == 0 ? bytes : Math.min(bytes, Math.max(MIN_LIMITED_BATCH_BYTES, rate / 4)));
    }

    private CompressionType codec(MirrorTopic mirror) {
        String name = mirror.getConfigsOrDefault("compression.type", "producer");
        return switch (name) {
            case "producer" -> context.settings().writes().compression();
            case "uncompressed" -> CompressionType.NONE;
            default -> CompressionType.valueOf(name.toUpperCase(Locale.ROOT));
        };
    }

    private void limitRate(int bytes) {
        long rate = context.settings().writes().bytesPerSecond();
        if (rate > 0) {
            paidAtMs = Math.max(paidAtMs, (double) (context.nowMs() - POLL_MS)) + bytes * 1_000.0 / rate;
            long delayMs = (long) paidAtMs - context.nowMs();
            if (delayMs > 0) {
                context.tasks().sleep(delayMs);
            }
        }
    }
}
