package dev.balsa.testkit.verdict;

import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueuePartition;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Topics;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads how far the readers of an application have got. Blocking. */
final class Backlogs {
    /** Longer than the heartbeat interval of every client's defaults. */
    private static final long SILENCE_MS = 6_000;

    /**
     * The place of a reader in one partition.
     *
     * @param committed for a queue, its start offset; -1 if there is none
     * @param fetched the offset after the last record that any client has fetched
     * @param end the last stable offset; for a queue without a backlog, its start offset
     */
    record Place(String topic, int partition, long committed, long fetched, long end) {
        String name() {
            return topic + "-" + partition;
        }
    }

    /**
     * @param group empty for the clients that read without a group
     * @param progress a number that grows when the reader advances
     * @param isWaiting whether the cluster must first let a session, a lock or a delay expire
     */
    record Reader(
            String group, boolean isQueue, List<String> members, List<Place> places, long progress, boolean isWaiting) {
        /** Whether it keeps its offsets in the cluster. */
        boolean commits() {
            return isQueue || places.stream().anyMatch(place -> place.committed() >= 0);
        }
    }

    /** A partition in which an open transaction holds back {@code read_committed} consumers. */
    record Blocked(TransactionDescription transaction, String topic, int partition, long offset) {}

    private final Evidence evidence;
    private final Topics topics;
    private final Groups groups;

    Backlogs(Evidence evidence, Topics topics, Groups groups) {
        this.evidence = evidence;
        this.topics = topics;
        this.groups = groups;
    }

    /**
     * @param only a group, or empty for all
     * @param inputs topics whose partitions get a reader without a group if no group reads them
     */
    List<Reader> readers(String only, List<String> inputs) {
        Map<TopicPartition, Long> fetched = evidence.consumption(seen -> Map.copyOf(seen.fetchedEnds));
        List<Reader> readers = new ArrayList<>();
        groups.shareGroups().stream()
                .filter(group -> only.isEmpty() || group.equals(only))
                .forEach(group -> readers.add(queueReader(group)));
        (only.isEmpty() ? groups.names() : List.of(only))
                .stream()
                        .flatMap(group -> groups.find(group).stream())
                        .filter(group -> group.getMembersCount() > 0
                                || !only.isEmpty()
                                || !evidence.consumption(seen -> seen.isReplaced(group.getGroup())))
                        .forEach(group -> readers.add(groupReader(group, fetched)));
        Set<TopicPartition> read = readers.stream()
                .flatMap(reader -> reader.places().stream())
                .map(place -> Topics.target(place.topic(), place.partition()))
                .collect(Collectors.toSet());
        List<Place> places = places(new TreeSet<>(inputs), partition -> !read.contains(partition), Map.of(), fetched);
        if (!places.isEmpty()) {
            readers.add(new Reader("", false, List.of(), places, progress(places), false));
        }
        return readers;
    }

    private Reader groupReader(DescribeGroupResponse group, Map<TopicPartition, Long> fetched) {
        String name = group.getGroup();
        Map<TopicPartition, Long> committed = groups.committed(name);
        group.getMembersList()
                .forEach(member -> evidence.activity().onAssignor(member.getClientId(), group.getAssignor()));
        Set<String> read = Groups.subscriptions(group);
        if (read.isEmpty()) {
            committed.keySet().forEach(partition -> read.add(partition.getTopic()));
        }
        if (read.isEmpty()) {
            read.addAll(evidence.consumption(seen -> seen.topicsOf(name)));
        }
        // A consumer that assigns partitions to itself may leave the others alone.
        boolean readsAll = evidence.consumption(seen -> seen.joins.containsKey(name));
        List<Place> places =
                places(read, partition -> readsAll || committed.containsKey(partition), committed, fetched);
        boolean awaitsSession = group.getMembersList().stream()
                .anyMatch(member -> member.getLastHeartbeatMs() > SILENCE_MS
                        && member.getLastHeartbeatMs() < member.getSessionTimeoutMs());
        return new Reader(name, false, Groups.members(group), places, progress(places), awaitsSession);
    }

    private List<Place> places(
            Set<String> names,
            Predicate<TopicPartition> isRead,
            Map<TopicPartition, Long> committed,
            Map<TopicPartition, Long> fetched) {
        return names.stream()
                .flatMap(topic ->
                        IntStream.range(0, topics.partitions(topic)).mapToObj(index -> Topics.target(topic, index)))
                .filter(isRead)
                .map(partition -> new Place(
                        partition.getTopic(),
                        partition.getPartition(),
                        committed.getOrDefault(partition, -1L),
                        fetched.getOrDefault(partition, 0L),
                        topics.end(partition.getTopic(), partition.getPartition(), true)))
                .toList();
    }

    private static long progress(List<Place> places) {
        return places.stream()
                .mapToLong(place -> place.committed() + 1 + place.fetched())
                .sum();
    }

    private Reader queueReader(String group) {
        List<Place> places = new ArrayList<>();
        long finished = 0;
        boolean isWaiting = false;
        for (Queue queue : groups.queues(group)) {
            for (QueuePartition partition :
                    queue.getRedrive() ? List.<QueuePartition>of() : queue.getPartitionsList()) {
                long start = partition.getStartOffset();
                long backlog = partition.getCounts().getBacklog();
                long end = backlog == 0 ? start : partition.getEndOffset();
                places.add(new Place(queue.getTopic(), partition.getPartition(), start, start, end));
                finished += partition.getEndOffset() - backlog;
                isWaiting |= partition.getCounts().getLocked()
                                + partition.getCounts().getDelayed()
                        > 0;
            }
        }
        return new Reader(group, true, List.of(), places, finished, isWaiting);
    }

    boolean hasRecordFrom(Place place, long offset) {
        return topics.hasRecord(place.topic(), place.partition(), offset, place.end());
    }

    /** Counts the committed records from the offset on that have none of the names. */
    int countExcept(Place place, long offset, RecordId id, Set<Expectations.Name> names) {
        AtomicInteger count = new AtomicInteger();
        if (offset < place.end()) {
            long start = Math.max(offset, topics.start(place.topic(), place.partition()));
            topics.read(place.topic(), place.partition(), start, place.end(), true, (record, _) -> {
                if (names.isEmpty()
                        || Collections.disjoint(names, id.names(place.topic(), place.partition(), record))) {
                    count.incrementAndGet();
                }
                return true;
            });
        }
        return count.get();
    }

    /** @param needsOthers whether a transaction counts only if records of other producers wait behind it */
    List<Blocked> blocked(boolean needsOthers) {
        List<Blocked> all = new ArrayList<>();
        for (TransactionDescription transaction : groups.openTransactions()) {
            for (TopicPartition target : transaction.getPartitionsList()) {
                String topic = target.getTopic();
                int partition = target.getPartition();
                if (topic.startsWith("__") || partition >= topics.partitions(topic)) {
                    continue;
                }
                long stable = topics.end(topic, partition, true);
                AtomicBoolean isBlocking = new AtomicBoolean();
                AtomicBoolean isFirst = new AtomicBoolean(true);
                topics.read(topic, partition, stable, topics.end(topic, partition, false), false, (_, batch) -> {
                    boolean isOwn = batch.producerId() == transaction.getProducerId();
                    if (isFirst.getAndSet(false) && !isOwn) {
                        return false;
                    }
                    isBlocking.set(!needsOthers || !isOwn);
                    return !isBlocking.get();
                });
                if (isBlocking.get()) {
                    all.add(new Blocked(transaction, topic, partition, stable));
                }
            }
        }
        return all;
    }
}
