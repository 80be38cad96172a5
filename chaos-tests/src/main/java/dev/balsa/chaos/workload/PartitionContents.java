package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.LostRange;
import dev.balsa.proto.v1.Record;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The records of a partition by offset, from {@code start} up to {@code end}, exclusive.
 *
 * @param committed those that read_committed returns
 */
record PartitionContents(long start, long end, NavigableMap<Long, Record> all, NavigableMap<Long, Record> committed) {
    /** Reads up to the high watermark, or to {@code maxEnd} if that is lower. Waits for open transactions. */
    static void read(ScriptedClient client, TopicPartition partition, long maxEnd, Consumer<PartitionContents> then) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        request.addPartitionsBuilder().setTarget(RawProduce.wire(partition)).setLatest(true);
        client.ask(FetchServiceGrpc.getListOffsetsMethod(), request.build(), response -> {
            if (response.getOffsets(0).hasOffset()) {
                long end = Math.min(maxEnd, response.getOffsets(0).getOffset());
                new PartitionContents(0, end, new TreeMap<>(), new TreeMap<>())
                        .fill(
                                client,
                                partition,
                                false,
                                0,
                                read -> read.fill(client, partition, true, read.start, then));
            }
        });
    }

    private void fill(
            ScriptedClient client,
            TopicPartition partition,
            boolean readCommitted,
            long offset,
            Consumer<PartitionContents> then) {
        if (offset >= end) {
            then.accept(this);
            return;
        }
        FetchRequest.Builder request = FetchRequest.newBuilder().setIsolationLevel(RawClient.isolation(readCommitted));
        request.setMaxWaitMs(500)
                .addPartitionsBuilder()
                .setTarget(RawProduce.wire(partition))
                .setOffset(offset);
        client.ask(FetchServiceGrpc.getFetchMethod(), request.build(), response -> {
            FetchedPartition fetched = response.getPartitions(0);
            long logStart = Long.parseLong(fetched.getError().getMetadataOrDefault("log_start_offset", "0"));
            if (logStart > offset) {
                new PartitionContents(logStart, end, all, committed)
                        .fill(client, partition, readCommitted, logStart, then);
            } else if (fetched.getData().getNextOffset() > offset) {
                fetched.getData().getRecords().getRecordsList().stream()
                        .filter(record -> record.getOffset() < end)
                        .forEach(record -> (readCommitted ? committed : all).put(record.getOffset(), record));
                fill(client, partition, readCommitted, fetched.getData().getNextOffset(), then);
            }
        });
    }

    static long valueOf(Record record) {
        return record.getNullValue()
                ? KeyLedger.TOMBSTONE
                : RecordValue.decode(record.getValue().toByteArray());
    }

    /**
     * Describes how this restored partition is not a prefix of the original.
     *
     * @param isCompacted whether either may lack the records that compaction removes
     */
    List<String> differencesFrom(PartitionContents original, boolean isCompacted, Coverage coverage) {
        List<String> wrong = new ArrayList<>();
        if (end > original.end) {
            wrong.add("ends at " + end + ", after the original at " + original.end);
        }
        Set<Long> offsets = new TreeSet<>(all.keySet());
        offsets.addAll(original.all.keySet());
        offsets.removeIf(offset -> offset < Math.max(start, original.start) || offset >= original.end);
        for (long offset : offsets) {
            Record copy = all.get(offset);
            Record expected = original.all.get(offset);
            if (!Objects.equals(copy, expected)
                    && !coverage.allows(
                            Allowance.COMPACTED_RESTORE,
                            isCompacted
                                    && (expected == null || (copy == null && mayHaveRemoved(expected, original))))) {
                wrong.add((copy == null ? "lacks the" : "has another") + " record at offset " + offset);
            } else if (!isCompacted && committed.containsKey(offset) && !original.committed.containsKey(offset)) {
                wrong.add("shows the aborted record at offset " + offset);
            }
        }
        return wrong;
    }

    /** Returns these contents without the offsets of these ranges. */
    PartitionContents without(List<LostRange> lost) {
        var rest = new PartitionContents(start, end, new TreeMap<>(all), new TreeMap<>(committed));
        for (LostRange range : lost) {
            rest.all.subMap(range.getStartOffset(), range.getEndOffset()).clear();
            rest.committed.subMap(range.getStartOffset(), range.getEndOffset()).clear();
        }
        return rest;
    }

    /** Describes a log start that hides a record of the original, unless that is below {@code expirableOffset}. */
    Optional<String> lateStart(PartitionContents original, long expirableOffset) {
        return Optional.ofNullable(original.all.ceilingKey(Math.max(original.start, expirableOffset)))
                .filter(offset -> offset < start)
                .map(offset -> "starts at " + start + ", and lacks the record at offset " + offset);
    }

    /** Whether compaction may have removed from this copy a record that the original still has. */
    private boolean mayHaveRemoved(Record record, PartitionContents original) {
        return record.getNullValue()
                // The restore aborts a transaction that was open at the consistent cut.
                || record.getHeadersList().contains(KeyWriter.TRANSACTIONAL)
                || Stream.of(this, original)
                        .flatMap(log -> log.all.tailMap(record.getOffset(), false).values().stream())
                        .anyMatch(later -> later.getKey().equals(record.getKey()));
    }
}
