package dev.balsa.testkit.verdict;

import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.testkit.cluster.Topics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of one topic at the time of a verdict.
 *
 * @param isPruned whether compaction or deletion may have removed records
 * @param copies the records that a {@code read_committed} consumer gets, by content
 */
record TopicLog(
        String name,
        String id,
        boolean isCompacted,
        boolean isPruned,
        List<Partition> partitions,
        Map<Content, List<Stored>> copies) {
    /**
     * @param names by which a test can refer to it
     * @param isVisible false if its transaction is aborted or open
     */
    record Stored(
            int partition,
            long offset,
            int leaderEpoch,
            Content content,
            List<Expectations.Name> names,
            String preview,
            boolean isVisible) {}

    record Partition(long start, long end, NavigableMap<Long, Stored> records) {}

    /** @param hasTransactions whether any record may be invisible, which takes a second pass to find out */
    static TopicLog read(Topics topics, GetTopicResponse topic, RecordId id, boolean hasTransactions) {
        String name = topic.getTopic().getName();
        List<Partition> partitions = new ArrayList<>();
        Map<Content, List<Stored>> copies = new HashMap<>();
        for (int index = 0; index < topic.getTopic().getPartitionsCount(); index++) {
            partitions.add(read(topics, name, index, id, hasTransactions));
            partitions.getLast().records().values().stream()
                    .filter(Stored::isVisible)
                    .forEach(record -> copies.computeIfAbsent(record.content(), _ -> new ArrayList<>(1))
                            .add(record));
        }
        boolean isCompacted = topic.getConfigsOrDefault(
                        "cleanup.policy", topic.getDefaultConfigsOrDefault("cleanup.policy", ""))
                .contains("compact");
        boolean isPruned = partitions.stream()
                .anyMatch(each -> each.start() > 0 || each.records().size() < each.end());
        return new TopicLog(name, topic.getTopic().getTopicId(), isCompacted, isPruned, partitions, copies);
    }

    private static Partition read(Topics topics, String name, int partition, RecordId id, boolean hasTransactions) {
        long end = topics.end(name, partition, false);
        long start = end == 0 ? 0 : topics.start(name, partition);
        Set<Long> committed = new HashSet<>();
        if (hasTransactions && start < end) {
            topics.read(name, partition, start, topics.end(name, partition, true), true, (record, _) -> {
                committed.add(record.offset());
                return true;
            });
        }
        NavigableMap<Long, Stored> records = new TreeMap<>();
        topics.read(name, partition, start, end, false, (record, batch) -> {
            // A record outside transactions counts even if an open one still withholds it.
            boolean isVisible = !hasTransactions || !batch.isTransactional() || committed.contains(record.offset());
            records.put(
                    record.offset(),
                    new Stored(
                            partition,
                            record.offset(),
                            batch.leaderEpoch(),
                            Content.of(record),
                            id.names(name, partition, record),
                            Content.preview(record),
                            isVisible));
            return true;
        });
        return new Partition(start, end, records);
    }

    Stream<Stored> records() {
        return partitions.stream().flatMap(partition -> partition.records().values().stream());
    }

    List<Stored> copiesOf(Content content) {
        return copies.getOrDefault(content, List.of());
    }

    /** Whether the attempt went to this topic, and not to a deleted one of its name. */
    boolean owns(Attempt attempt) {
        return attempt.topic().equals(name)
                && (attempt.topicId().isEmpty() || attempt.topicId().equals(id))
                && attempt.partition() >= 0
                && attempt.partition() < partitions.size();
    }

    /** Returns the record that an append has put into the log, or null if another one or none is there. */
    @Nullable
    Stored find(Attempt attempt, int index) {
        Stored stored = attempt.baseOffset() < 0
                ? null
                : partitions.get(attempt.partition()).records().get(attempt.baseOffset() + index);
        return stored != null
                        && stored.content().equals(attempt.records().get(index).content())
                        && (attempt.leaderEpoch() == 0 || isCompacted || attempt.leaderEpoch() == stored.leaderEpoch())
                ? stored
                : null;
    }

    /** Whether retention, deletion or compaction explains the absence of an offset. */
    boolean hasRemoved(int partition, long offset) {
        Partition log = partitions.get(partition);
        return offset < log.start() || (offset < log.end() && !log.records().containsKey(offset));
    }

    String locate(Stored record) {
        return name + "-" + record.partition() + " offset " + record.offset();
    }

    String locate(List<Stored> records) {
        return records.stream().limit(4).map(this::locate).collect(Collectors.joining(" and at "));
    }
}
