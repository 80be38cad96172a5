package dev.balsa.testkit.verdict;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.testkit.json.Arguments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Tracks what consumers have fetched and committed. Not thread-safe. */
final class Consumption {
    /** @param fault the rule that hit the request, or empty */
    record Commit(int event, String client, long offset, String fault) {}

    /**
     * A point at which an application may have repeated work.
     *
     * @param since the event at which it first got the input that it now gets again
     * @param input the topic that is read again, or empty after a transaction whose outcome the client did not learn
     */
    record Replay(int since, int event, String input, String description) {}

    record GroupPartition(String group, String topic, int partition) {}

    /** A fetch names no group, so it counts for the group that its client id has last joined or committed for. */
    private final Map<String, String> groupOfClient = new HashMap<>();
    /** By end offset, the event that first delivered the records before it. */
    private final Map<GroupPartition, NavigableMap<Long, Integer>> deliveries = new HashMap<>();

    final Map<GroupPartition, Long> firstFetched = new HashMap<>();
    final Map<GroupPartition, List<Commit>> commits = new HashMap<>();
    final Map<GroupPartition, String> lastReaders = new HashMap<>();
    /** The ranges that share groups have accepted, by first offset. A commit's offset is the end of its range. */
    final Map<GroupPartition, NavigableMap<Long, Commit>> accepted = new HashMap<>();

    final List<Replay> replays = new ArrayList<>();
    /** The transactional ids that commit offsets within their transactions. */
    final Set<String> atomicPipelines = new HashSet<>();

    /** Whether a fault may have kept a live member from committing. */
    boolean hasDisturbedCommits;

    void onMember(String client, String group) {
        groupOfClient.put(client, group);
    }

    void onFetched(int event, String client, Effect fetched) {
        String group = groupOfClient.get(client);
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
                    fetched.topic(),
                    "group " + Arguments.quoted(group) + " read " + fetched.topic() + "-" + fetched.partition()
                            + " again from offset " + fetched.firstOffset()));
        }
        if (delivered.isEmpty() || delivered.lastKey() < fetched.endOffset()) {
            delivered.put(fetched.endOffset(), event);
        }
    }

    void onCommitted(InterceptedRequest request, Commit commit, Effect effect) {
        if (request.transactionalId().isEmpty()) {
            groupOfClient.putIfAbsent(commit.client(), request.group());
        } else {
            atomicPipelines.add(request.transactionalId());
        }
        var key = new GroupPartition(request.group(), effect.topic(), effect.partition());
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

    Consumption copy() {
        Consumption copy = new Consumption();
        copy.firstFetched.putAll(firstFetched);
        commits.forEach((key, each) -> copy.commits.put(key, List.copyOf(each)));
        accepted.forEach((key, each) -> copy.accepted.put(key, new TreeMap<>(each)));
        copy.replays.addAll(replays);
        copy.lastReaders.putAll(lastReaders);
        copy.hasDisturbedCommits = hasDisturbedCommits;
        copy.atomicPipelines.addAll(atomicPipelines);
        return copy;
    }
}
