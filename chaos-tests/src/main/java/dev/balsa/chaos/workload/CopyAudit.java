package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.MirrorQueue;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.Record;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares a copy with everything that its source has ever had. Only tasks of its process may call it. */
public final class CopyAudit {
    /** Begins the keys and the offset metadata that clients of the copy write. */
    static final String LOCAL = "local-";

    final CopyClient client;
    private final ModelCluster source;
    private final Coverage coverage;
    private final Rollbacks rollbacks;
    private final Map<TopicPartition, Long> copiedOffsets = new HashMap<>();
    private final Map<TopicPartition, Long> firstLocalOffsets = new HashMap<>();

    public CopyAudit(TaskProcess process, ModelCluster source, Coverage coverage, Rollbacks rollbacks) {
        this.client = new CopyClient(process);
        this.source = source;
        this.coverage = coverage;
        this.rollbacks = rollbacks;
    }

    static boolean isLocal(Record record) {
        return record.getKey().toStringUtf8().startsWith(LOCAL);
    }

    /** Returns the end of the mirrored records, as of the last check. */
    long copiedOffset(TopicPartition partition) {
        return copiedOffsets.getOrDefault(partition, 0L);
    }

    boolean hasLocalRecords() {
        return !firstLocalOffsets.isEmpty();
    }

    List<TopicPartition> partitions() {
        return client.partitions(source.topics.keySet());
    }

    /** Checks what must hold at any time. */
    void checkPrefix() {
        partitions().forEach(this::checkRecords);
        List.copyOf(source.groups.keySet()).forEach(this::checkPositions);
    }

    /**
     * Checks that the copy has all that the source has now.
     *
     * @param mayHaveExpired whether the copy may have expired offsets since its promotion
     */
    public void checkComplete(boolean mayHaveExpired) {
        requireEqual(Invariant.MIRROR_RECORDS, "the partitions", source.partitions(), partitions());
        for (TopicPartition partition : source.partitions()) {
            ModelLog log = source.log(partition);
            CopyClient.Scan scan = checkRecords(partition);
            requireEqual(
                    Invariant.MIRROR_RECORDS,
                    "the bounds of " + partition,
                    List.of(log.startOffset(), log.endOffset()),
                    List.of(scan.startOffset(), copiedOffset(partition)));
            if (source.topic(partition.topic()).isCompacted()) {
                requireEqual(
                        Invariant.MIRROR_RECORDS,
                        "the keys of " + partition,
                        table(log.committed(log.startOffset(), log.endOffset())),
                        table(scan.records()));
            } else if (!scan.records().isEmpty()) {
                checkLookupByTime(partition, scan.records());
            }
        }
        source.groups.forEach((name, group) -> {
            Map<TopicPartition, Source.Position> copied = positions(name);
            group.positions().forEach((partition, position) -> {
                Source.Position found = copied.get(partition);
                if (found == null
                        ? !coverage.allows(Allowance.OFFSETS_EXPIRED_WHEN_IDLE, mayHaveExpired && !group.isShare())
                        : !found.metadata().startsWith(LOCAL)) {
                    requireEqual(Invariant.MIRROR_OFFSETS, name + " on " + partition, position, found);
                }
            });
        });
    }

    /** Checks that the partition is a committed prefix of the source's, followed only by the records of clients. */
    CopyClient.Scan checkRecords(TopicPartition partition) {
        long previousOffset = copiedOffset(partition);
        CopyClient.Scan scan = client.scan(partition);
        List<Record> copied =
                scan.records().stream().takeWhile(record -> !isLocal(record)).toList();
        List<Record> local =
                scan.records().subList(copied.size(), scan.records().size());
        long endOffset = local.isEmpty() ? scan.endOffset() : local.getFirst().getOffset();
        if (local.stream().filter(CopyAudit::isLocal).count() != scan.endOffset() - endOffset) {
            throw Invariant.MIRROR_PROMOTION.violation(
                    "A mirror wrote to " + partition + " after the client's record at offset " + endOffset);
        }
        ModelLog log = source.log(partition);
        if (scan.startOffset() > log.startOffset() || endOffset > log.stableOffset()) {
            throw Invariant.MIRROR_RECORDS.violation("%s spans offsets %d to %d, but its source has %s"
                    .formatted(partition, scan.startOffset(), endOffset, log.bounds()));
        }
        if (endOffset < previousOffset && !coverage.allows(Allowance.ROLLED_BACK_OPERATION, rollbacks.hasBegun())) {
            throw Invariant.MIRROR_RECORDS.violation(
                    partition + " has shrunk from offset " + previousOffset + " to " + endOffset);
        }
        copied.forEach(record -> checkRecord(partition, record));
        Set<Long> offsets = copied.stream().map(Record::getOffset).collect(Collectors.toSet());
        for (Record record : log.committed(log.startOffset(), endOffset)) {
            if (!offsets.contains(record.getOffset()) && !isRemovable(partition, record)) {
                throw Invariant.MIRROR_RECORDS.violation(
                        partition + " lacks the record at offset " + record.getOffset());
            }
        }
        copiedOffsets.put(partition, endOffset);
        if (!local.isEmpty()) {
            firstLocalOffsets.put(partition, endOffset);
        }
        return scan;
    }

    void checkRecord(TopicPartition partition, Record record) {
        requireEqual(
                Invariant.MIRROR_RECORDS,
                "offset " + record.getOffset() + " of " + partition,
                source.log(partition).committed(record.getOffset(), record.getOffset() + 1),
                List.of(record));
    }

    /** Checks that each position is one that the group had, and that the copy has its input and output. */
    void checkPositions(String group) {
        Map<TopicPartition, Source.Position> positions = positions(group);
        Map<TopicPartition, Long> ends = new HashMap<>(firstLocalOffsets);
        List<TopicPartition> existing = positions.isEmpty() ? List.of() : partitions();
        positions.forEach((partition, position) -> commitOf(group, partition, position)
                .ifPresent(commit -> {
                    coverage.count(Invariant.MIRROR_OFFSETS);
                    commit.needs().forEach((needed, offset) -> {
                        long endOffset =
                                existing.contains(needed) ? ends.computeIfAbsent(needed, client::endOffset) : 0;
                        if (endOffset < offset
                                && !coverage.allows(
                                        Allowance.OFFSET_OF_LOST_RECORD, rollbacks.overlaps(commit.atMs(), nowMs()))) {
                            throw Invariant.MIRROR_OFFSETS.violation(
                                    "The copy has " + commit + ", but " + needed + " ends at " + endOffset);
                        }
                    });
                }));
    }

    /** Checks that no committed offset is below these log starts, from where a consumer may reset to the end. */
    void checkOffsetsFrom(Map<TopicPartition, Long> starts) {
        for (String group : source.groups.keySet().stream()
                .filter(name -> !source.group(name).isShare())
                .toList()) {
            positions(group).forEach((partition, position) -> {
                coverage.count(Invariant.MIRROR_OFFSETS);
                if (position.offset() < starts.getOrDefault(partition, 0L)) {
                    throw Invariant.MIRROR_OFFSETS.violation(
                            group + " has " + position + ", below the start of " + partition);
                }
            });
        }
    }

    /** Returns nothing for a client's own commit, and for a queue that skips no record. */
    private Optional<ModelCluster.Commit> commitOf(String group, TopicPartition partition, Source.Position position) {
        boolean isShare = source.group(group).isShare();
        // A forced promotion raises offsets to the log start, which skips no record.
        boolean mayBeRaised = position.offset() <= source.log(partition).startOffset();
        // It does the same with a placeholder, which like a queue has no metadata.
        boolean isAtStart = mayBeRaised && position.metadata().isEmpty();
        if (isAtStart || position.metadata().startsWith(LOCAL)) {
            return Optional.empty();
        }
        return Optional.of((isShare
                        ? source.commits.values().stream()
                        : Stream.ofNullable(source.commits.get(position.metadata())))
                .filter(commit -> commit.group().equals(group)
                        && commit.partition().equals(partition)
                        && (commit.offset() == position.offset()
                                || (mayBeRaised && commit.offset() < position.offset())
                                || (!isShare && mayBeLowered(commit, position))))
                .min(Comparator.comparingLong(ModelCluster.Commit::atMs))
                .orElseThrow(() ->
                        Invariant.MIRROR_OFFSETS.violation(group + " never had " + position + " on " + partition)));
    }

    /** A forced recovery lowers an offset to the recovered end of its partition, and keeps its metadata. */
    private boolean mayBeLowered(ModelCluster.Commit commit, Source.Position position) {
        return coverage.allows(
                Allowance.LOWERED_OFFSET,
                position.offset() < commit.offset() && rollbacks.overlaps(commit.atMs(), nowMs()));
    }

    Map<TopicPartition, Source.Position> positions(String group) {
        Map<TopicPartition, Source.Position> positions = new TreeMap<>();
        if (!source.group(group).isShare()) {
            client.offsets(group).forEach((partition, offset) -> {
                if (offset.hasLeaderEpoch()) {
                    throw Invariant.MIRROR_OFFSETS.violation(group + " has a leader epoch on " + partition);
                }
                // A mirror's placeholder has no offset.
                if (offset.hasOffset()) {
                    positions.put(partition, new Source.Position(offset.getOffset(), offset.getMetadata()));
                }
            });
            return positions;
        }
        for (MirrorTopic topic : client.mirrors(source.topics.keySet())) {
            for (MirrorQueue queue : topic.getQueuesList()) {
                for (int i = 0; queue.getGroup().equals(group) && i < topic.getPartitions(); i++) {
                    long offset = i < queue.getStartOffsetsCount() ? queue.getStartOffsets(i) : 0;
                    positions.put(new TopicPartition(topic.getTopic(), i), new Source.Position(offset, ""));
                }
            }
        }
        return positions;
    }

    private void checkLookupByTime(TopicPartition partition, List<Record> records) {
        long timestampMs = client.process.random().pick(records).getTimestampMs();
        if (timestampMs >= 0) {
            Record first = records.stream()
                    .filter(record -> record.getTimestampMs() >= timestampMs)
                    .findFirst()
                    .orElseThrow();
            requireEqual(
                    Invariant.MIRROR_RECORDS,
                    "the offset of time " + timestampMs + " in " + partition,
                    first.getOffset(),
                    client.listOffset(
                            partition, ListOffsetsPartition.newBuilder().setTimestampMs(timestampMs)));
        }
    }

    /** Whether the cleaner of either side may remove the record. */
    boolean isRemovable(TopicPartition partition, Record record) {
        return source.topic(partition.topic()).isCompacted()
                && (record.getNullValue() || source.log(partition).isSuperseded(record));
    }

    /** Returns the offset of each key's value. */
    private static Map<String, Long> table(List<Record> records) {
        Map<String, Long> table = new TreeMap<>();
        for (Record record : records) {
            if (record.getNullValue()) {
                table.remove(record.getKey().toStringUtf8());
            } else if (!isLocal(record)) {
                table.put(record.getKey().toStringUtf8(), record.getOffset());
            }
        }
        return table;
    }

    private void requireEqual(Invariant invariant, String subject, Object expected, @Nullable Object found) {
        coverage.count(invariant);
        if (!expected.equals(found)) {
            throw invariant.violation("For %s, the source has %s, but the copy has %s"
                    .formatted(subject, expected, found)
                    .replaceAll("\\s+", " "));
        }
    }

    private long nowMs() {
        return client.process.scheduler().nowMs();
    }
}
