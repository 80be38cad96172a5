package dev.balsa.testkit.verdict;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.json.Arguments;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Tracks what consumers have fetched and committed. Not thread-safe. */
final class Consumption {
    /** @param fault the rule that hit the request, or empty */
    record Commit(int event, String client, long offset, String fault) {}

    /**
     * A point at which an application may have repeated work.
     *
     * @param since the event at which it first got the input that it now gets again
     * @param source what is read again, or null after a transaction whose outcome the client did not learn
     * @param offset from which it is read again
     */
    record Replay(int since, int event, @Nullable GroupPartition source, long offset, String description) {
        /** The topic of the source, or an empty string. */
        String input() {
            return source == null ? "" : source.topic();
        }
    }

    /** An offset that was committed in a transaction. */
    record PendingOffset(GroupPartition partition, Commit commit) {}

    /** The first and the last event at which a group was joined or committed for. */
    private record Span(int first, int last) {}

    record GroupPartition(String group, String topic, int partition) {}

    /** By client id, the groups that it has joined or committed for. The last one joined comes last. */
    private final Map<String, SequencedSet<String>> groupsOfClient = new HashMap<>();
    /** By end offset, the event that first delivered the records before it. */
    private final Map<GroupPartition, NavigableMap<Long, Integer>> deliveries = new HashMap<>();

    final Map<GroupPartition, Long> firstFetched = new HashMap<>();
    final Map<GroupPartition, List<Commit>> commits = new HashMap<>();
    final Map<GroupPartition, String> lastReaders = new HashMap<>();
    /** The ranges that share groups have accepted, by first offset. A commit's offset is the end of its range. */
    final Map<GroupPartition, NavigableMap<Long, Commit>> accepted = new HashMap<>();

    final List<Replay> replays = new ArrayList<>();
    /** By transactional id, the offsets that it has committed within its transactions. */
    private final Map<String, List<PendingOffset>> pendingOffsets = new HashMap<>();
    /** By transactional id, the events at which it has committed or aborted. */
    private final Map<String, NavigableSet<Integer>> transactionEnds = new HashMap<>();

    /** The offset after the last record that any client has fetched. */
    final Map<TopicPartition, Long> fetchedEnds = new HashMap<>();
    /** By first offset, the ends of the disjoint ranges that any client has fetched. */
    private final Map<TopicPartition, NavigableMap<Long, Long>> fetchedRanges = new HashMap<>();
    /** The groups that have at some time committed everything that they had fetched from a partition. */
    private final Set<String> caughtUp = new HashSet<>();
    /** By group, the partitions and offsets of its commits that named the last fetched record instead of the next. */
    private final Map<String, Set<List<Object>>> lowCommits = new HashMap<>();

    private final Map<String, Span> spans = new HashMap<>();
    /** By group, the events at which members have joined it. */
    final Map<String, NavigableSet<Integer>> joins = new HashMap<>();

    /** Whether a fault may have kept a live member from committing. */
    boolean hasDisturbedCommits;

    /** The event at which a client last got an error or no response for a commit, or -1. */
    int lastFailedCommit = -1;

    /** The event at which the program under test was last killed, or -1. */
    int lastKill = -1;

    void onMember(int event, String client, String group) {
        groupsOfClient.computeIfAbsent(client, _ -> new LinkedHashSet<>()).addLast(group);
        joins.computeIfAbsent(group, _ -> new TreeSet<>()).add(event);
        onActive(event, group);
    }

    private void onActive(int event, String group) {
        spans.merge(group, new Span(event, event), (earlier, _) -> new Span(earlier.first(), event));
    }

    boolean hasJoinBetween(String group, int after, int before) {
        Integer join =
                joins.getOrDefault(group, Collections.emptyNavigableSet()).higher(after);
        return join != null && join < before;
    }

    /** Whether the group has passed a record because it had no committed offset, and so began at the end. */
    boolean hasStartedAfter(GroupPartition key, long offset) {
        if (firstFetched.getOrDefault(key, 0L) > offset) {
            return true;
        }
        // The record went to a member that never committed, and its successor did not read it again.
        Map.Entry<Long, Integer> delivery =
                deliveries.getOrDefault(key, Collections.emptyNavigableMap()).higherEntry(offset);
        List<Commit> all = commits.getOrDefault(key, List.of());
        return delivery != null
                && !all.isEmpty()
                && hasJoinBetween(
                        key.group(), delivery.getValue(), all.getFirst().event())
                && replays.stream().noneMatch(replay -> key.equals(replay.source()) && replay.offset() <= offset);
    }

    Set<Commit> transactionalCommits() {
        return pendingOffsets.values().stream()
                .flatMap(List::stream)
                .map(PendingOffset::commit)
                .collect(Collectors.toSet());
    }

    /** The topics from which a group has fetched records. */
    Set<String> topicsOf(String group) {
        return firstFetched.keySet().stream()
                .filter(key -> key.group().equals(group))
                .map(GroupPartition::topic)
                .collect(Collectors.toSet());
    }

    /** Whether a later group has taken over its topics, as when an application makes up a group id at each start. */
    boolean isReplaced(String group) {
        Span span = spans.get(group);
        return span != null
                && spans.entrySet().stream()
                        .anyMatch(other -> other.getValue().first() > span.last()
                                && !Collections.disjoint(topicsOf(other.getKey()), topicsOf(group)));
    }

    /** The offset after the last record that the group has fetched, or -1. */
    long fetchedEnd(GroupPartition key) {
        NavigableMap<Long, Integer> delivered = deliveries.get(key);
        return delivered == null ? -1 : delivered.lastKey();
    }

    /** @param group empty for any */
    boolean hasCommitAfter(String group, int event) {
        return commits.entrySet().stream()
                .anyMatch(each -> (group.isEmpty() || each.getKey().group().equals(group))
                        && each.getValue().getLast().event() > event);
    }

    /**
     * Whether the group's commits name the last record instead of the next one. One such commit proves nothing if a
     * fault may have prevented the next.
     */
    boolean commitsOneTooLow(String group) {
        int count = lowCommits.getOrDefault(group, Set.of()).size();
        return !caughtUp.contains(group) && count >= (hasDisturbedCommits ? 2 : 1);
    }

    void onTransactionEnd(String transactionalId, int event) {
        transactionEnds.computeIfAbsent(transactionalId, _ -> new TreeSet<>()).add(event);
    }

    /** Whether the id commits offsets within its transactions. */
    boolean isAtomic(String transactionalId) {
        return pendingOffsets.containsKey(transactionalId);
    }

    /** Returns the offsets in the transaction of a write. They may reach the broker before that write does. */
    List<PendingOffset> offsetsWith(Attempt attempt) {
        NavigableSet<Integer> ends =
                transactionEnds.getOrDefault(attempt.transactionalId(), Collections.emptyNavigableSet());
        int start = Objects.requireNonNullElse(ends.lower(attempt.event()), -1);
        Integer end = ends.higher(attempt.event());
        return pendingOffsets.getOrDefault(attempt.transactionalId(), List.of()).stream()
                .filter(offset -> end != null
                        && offset.commit().event() > start
                        && offset.commit().event() < end)
                .toList();
    }

    boolean hasReplayAfter(int event) {
        return !replays.isEmpty() && replays.getLast().event() > event;
    }

    void onFetched(int event, String client, Effect fetched) {
        TopicPartition partition = Topics.target(fetched.topic(), fetched.partition());
        NavigableMap<Long, Long> ranges = fetchedRanges.computeIfAbsent(partition, _ -> new TreeMap<>());
        Map.Entry<Long, Long> before = ranges.floorEntry(fetched.firstOffset());
        long start =
                before != null && before.getValue() >= fetched.firstOffset() ? before.getKey() : fetched.firstOffset();
        Map<Long, Long> joined = ranges.subMap(start, true, fetched.endOffset(), true);
        long end = joined.values().stream().reduce(fetched.endOffset(), Math::max);
        joined.clear();
        ranges.put(start, end);
        fetchedEnds.merge(partition, fetched.endOffset(), Math::max);
        String group = groupOf(client, fetched);
        if (group == null) {
            return;
        }
        var key = new GroupPartition(group, fetched.topic(), fetched.partition());
        lastReaders.put(key, client);
        firstFetched.merge(key, fetched.firstOffset(), Math::min);
        NavigableMap<Long, Integer> delivered = deliveries.computeIfAbsent(key, _ -> new TreeMap<>());
        Map.Entry<Long, Integer> earlier = delivered.higherEntry(fetched.firstOffset());
        if (earlier != null) {
            replays.add(new Replay(
                    earlier.getValue(),
                    event,
                    key,
                    fetched.firstOffset(),
                    "group " + Arguments.quoted(group) + " read " + fetched.topic() + "-" + fetched.partition()
                            + " again from offset " + fetched.firstOffset()));
        }
        if (delivered.isEmpty() || delivered.lastKey() < fetched.endOffset()) {
            delivered.put(fetched.endOffset(), event);
        }
    }

    /**
     * A fetch names no group, so it counts for the one that its client id has joined last. Several consumers may share
     * a default client id, so a group that commits for the partition, and has been active since then, takes precedence.
     */
    private @Nullable String groupOf(String client, Effect fetched) {
        SequencedSet<String> groups = groupsOfClient.get(client);
        if (groups == null) {
            return null;
        }
        int since = spans.getOrDefault(groups.getLast(), new Span(0, 0)).first();
        return groups.reversed().stream()
                .filter(group -> commits.containsKey(new GroupPartition(group, fetched.topic(), fetched.partition())))
                .filter(group -> spans.getOrDefault(group, new Span(0, 0)).last() >= since)
                .findFirst()
                .orElse(groups.getLast());
    }

    boolean wasFetched(TopicPartition partition, long offset) {
        Map.Entry<Long, Long> range = fetchedRanges
                .getOrDefault(partition, Collections.emptyNavigableMap())
                .floorEntry(offset);
        return range != null && offset < range.getValue();
    }

    /** Whether the group's last commit has raised its offset in a partition from which records were fetched. */
    boolean hasAdvanced(String group, Effect committed) {
        List<Commit> all =
                commits.getOrDefault(new GroupPartition(group, committed.topic(), committed.partition()), List.of());
        return fetchedEnds.containsKey(Topics.target(committed.topic(), committed.partition()))
                && (all.size() < 2
                        || all.getLast().offset() > all.get(all.size() - 2).offset());
    }

    void onCommitted(InterceptedRequest request, Commit commit, Effect effect) {
        var key = new GroupPartition(request.group(), effect.topic(), effect.partition());
        if (request.transactionalId().isEmpty()) {
            groupsOfClient.computeIfAbsent(commit.client(), _ -> new LinkedHashSet<>(List.of(request.group())));
        } else {
            pendingOffsets
                    .computeIfAbsent(request.transactionalId(), _ -> new ArrayList<>())
                    .add(new PendingOffset(key, commit));
        }
        onActive(commit.event(), request.group());
        if (commit.offset() == fetchedEnd(key)) {
            caughtUp.add(request.group());
        } else if (commit.offset() == fetchedEnd(key) - 1) {
            lowCommits.computeIfAbsent(request.group(), _ -> new HashSet<>()).add(List.of(key, commit.offset()));
        }
        lastReaders.putIfAbsent(key, commit.client());
        commits.computeIfAbsent(key, _ -> new ArrayList<>()).add(commit);
    }

    void onAccepted(String group, Commit commit, Effect effect) {
        var key = new GroupPartition(group, effect.topic(), effect.partition());
        lastReaders.put(key, commit.client());
        accepted.computeIfAbsent(key, _ -> new TreeMap<>()).putIfAbsent(effect.firstOffset(), commit);
    }

    Optional<Commit> acceptance(GroupPartition key, long offset) {
        return Optional.ofNullable(accepted.get(key))
                .map(ranges -> ranges.floorEntry(offset))
                .map(Map.Entry::getValue)
                .filter(range -> offset < range.offset());
    }

    /** Copies what the checkers of the logs need. */
    Consumption copy() {
        Consumption copy = new Consumption();
        copy.firstFetched.putAll(firstFetched);
        commits.forEach((key, each) -> copy.commits.put(key, List.copyOf(each)));
        accepted.forEach((key, each) -> copy.accepted.put(key, new TreeMap<>(each)));
        copy.replays.addAll(replays);
        copy.lastReaders.putAll(lastReaders);
        copy.hasDisturbedCommits = hasDisturbedCommits;
        copy.lastFailedCommit = lastFailedCommit;
        pendingOffsets.forEach((id, each) -> copy.pendingOffsets.put(id, List.copyOf(each)));
        transactionEnds.forEach((id, each) -> copy.transactionEnds.put(id, new TreeSet<>(each)));
        fetchedRanges.forEach((key, each) -> copy.fetchedRanges.put(key, new TreeMap<>(each)));
        copy.lastKill = lastKill;
        copy.caughtUp.addAll(caughtUp);
        lowCommits.forEach((group, each) -> copy.lowCommits.put(group, Set.copyOf(each)));
        joins.forEach((group, each) -> copy.joins.put(group, new TreeSet<>(each)));
        deliveries.forEach((key, each) -> copy.deliveries.put(key, new TreeMap<>(each)));
        return copy;
    }
}
