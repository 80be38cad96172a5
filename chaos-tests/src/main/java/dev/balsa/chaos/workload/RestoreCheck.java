package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.LostRange;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads what a backup has restored, compares it with the original and the ledgers, and records the result.
 *
 * @param copy a client of the cluster that restored it
 * @param original a client of the cluster that took it; may be the same
 * @param lost what a partial restore has reported; exactly these offsets must be missing
 */
public record RestoreCheck(
        BackupLoad load, String backupId, ScriptedClient copy, ScriptedClient original, List<LostRange> lost) {
    public RestoreCheck(BackupLoad load, String backupId, ScriptedClient copy, ScriptedClient original) {
        this(load, backupId, copy, original, List.of());
    }

    /** Checks a topic that was restored under this name. */
    public void topic(BackupLoad.Source source, String name, Runnable then) {
        partitions(source, name, new TreeMap<>(), then);
    }

    /** Checks the main topic and the offsets of all groups. */
    public void topicAndOffsets(Runnable then) {
        Map<String, PartitionContents> read = new TreeMap<>();
        partitions(
                load.sources().getFirst(),
                load.context().topic(),
                read,
                () -> offsets(load.ledger.groups(), read, then));
    }

    private void partitions(BackupLoad.Source source, String name, Map<String, PartitionContents> read, Runnable then) {
        if (read.size() == source.topic().partitions().size()) {
            if (source.equals(load.sources().getFirst()) && lost.isEmpty()) {
                load.reportComparison(backupId, name, load.ledger.wrongRecords(read, load.beganMs(backupId)));
            }
            then.run();
            return;
        }
        TopicPartition from = source.topic().partition(read.size());
        TopicPartition to = new TopicPartition(name, from.partition());
        KeyLedger keys = load.keyLedgers.get(from.topic());
        read(to, keys != null, null, restored -> {
            copy.rest();
            load.coverage.count(Coverage.Event.RECORDS_RESTORED, restored.all().size());
            long expirableOffset = source.expirableOffset().getAsLong();
            PartitionContents.read(original, from, restored.end(), complete -> {
                original.rest();
                PartitionContents expected = complete.without(lost.stream()
                        .filter(range -> !range.getTopic().isEmpty() && range.getPartition() == from.partition())
                        .toList());
                List<String> wrong =
                        new ArrayList<>(restored.differencesFrom(expected, source.isCompacted(), load.coverage));
                restored.lateStart(expected, expirableOffset).ifPresent(wrong::add);
                if (keys != null && lost.isEmpty()) {
                    wrong.addAll(keys.wrongKeys(
                            KeyReader.reads(restored.committed().values()), load.beganMs(backupId), restored.end()));
                }
                load.reportComparison(backupId, to + " from " + from, wrong);
                read.put(from.toString(), restored);
                partitions(source, name, read, then);
            });
        });
    }

    /** @param untilStable for a compacted partition, whose cleaner may remove a tombstone between two fetches */
    private void read(
            TopicPartition partition,
            boolean untilStable,
            @Nullable PartitionContents previous,
            Consumer<PartitionContents> then) {
        PartitionContents.read(copy, partition, Long.MAX_VALUE, contents -> {
            if (untilStable && !contents.equals(previous)) {
                read(partition, true, contents, then);
            } else {
                then.accept(contents);
            }
        });
    }

    private void offsets(List<String> groups, Map<String, PartitionContents> topic, Runnable then) {
        if (groups.isEmpty()) {
            copy.rest();
            then.run();
            return;
        }
        String group = groups.getFirst();
        FetchOffsetsRequest request = FetchOffsetsRequest.newBuilder()
                .setGroup(group)
                .setRequireStable(true)
                .build();
        copy.ask(OffsetServiceGrpc.getFetchOffsetsMethod(), request, response -> {
            if (response.getOffsetsList().stream().noneMatch(FetchedOffset::hasError)) {
                load.reportComparison(
                        backupId,
                        "offsets",
                        load.ledger.wrongOffsets(
                                topic,
                                load.beganMs(backupId),
                                load.listedMs(backupId),
                                group,
                                RawOffsets.offsets(response)));
                offsets(groups.subList(1, groups.size()), topic, then);
            }
        });
    }
}
