package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** The groups of a {@link KafkaSource}. */
record KafkaGroups(Admin admin, KafkaCalls calls) {
    private static final String OFFSETS_TOPIC = "__consumer_offsets";
    private static final Position NEGATIVE = new Position(-1, "");

    /** Bounds the partitions, over all groups, that one request for pending offsets names. */
    private static final int MAX_ASKED_PARTITIONS = 50_000;

    List<Group> list() {
        var listed = admin.listGroups().all();
        // Kafka lists the groups of its live brokers, and is silent about the others.
        var described = calls.find(
                admin.describeTopics(List.of(OFFSETS_TOPIC)).allTopicNames(),
                error -> error instanceof UnknownTopicOrPartitionException || error instanceof AuthorizationException);
        if (described.orElse(Map.of()).values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition ->
                        partition.leader() == null || partition.leader().isEmpty())) {
            throw MirrorException.unavailable(
                    "a partition of " + OFFSETS_TOPIC + " has no leader at the source, so its groups are unknown");
        }
        return calls.get(listed).stream()
                .map(group -> new Group(
                        group.groupId(), group.type().equals(Optional.of(GroupType.SHARE)), hasMembers(group)))
                .toList();
    }

    /** The members of other protocols, such as Connect's workers, consume nothing as such. */
    private static boolean hasMembers(GroupListing group) {
        GroupState state = group.groupState().orElse(GroupState.UNKNOWN);
        return state != GroupState.EMPTY
                && state != GroupState.DEAD
                && List.of("consumer", "share", "streams").contains(group.protocol());
    }

    private static Set<String> names(Collection<Group> groups, boolean isShare) {
        return groups.stream()
                .filter(group -> group.isShare() == isShare)
                .map(Group::name)
                .collect(Collectors.toSet());
    }

    /** Kafka's admin client returns null for every negative offset. */
    Lookup<String, Map<TopicPartition, Position>> positions(Collection<Group> groups) {
        Set<String> shares = names(groups, true);
        var committed = admin.listConsumerGroupOffsets(names(groups, false).stream()
                .collect(Collectors.toMap(name -> name, _ -> new ListConsumerGroupOffsetsSpec())));
        var starts = admin.listShareGroupOffsets(
                shares.stream().collect(Collectors.toMap(name -> name, _ -> new ListShareGroupOffsetsSpec())));
        return KafkaCalls.collect(groups.stream().map(Group::name).toList(), name -> {
            Map<TopicPartition, Position> positions = new TreeMap<>();
            if (shares.contains(name)) {
                calls.find(starts.partitionsToOffsetInfo(name), GroupIdNotFoundException.class::isInstance)
                        .orElse(Map.of())
                        .forEach((partition, start) -> positions.put(
                                KafkaCalls.fromKafka(partition),
                                start == null ? NEGATIVE : new Position(start.startOffset(), "")));
            } else {
                calls.find(committed.partitionsToOffsetAndMetadata(name), GroupIdNotFoundException.class::isInstance)
                        .orElse(Map.of())
                        .forEach((partition, offset) -> positions.put(
                                KafkaCalls.fromKafka(partition),
                                offset == null ? NEGATIVE : new Position(offset.offset(), offset.metadata())));
            }
            return positions;
        });
    }

    /**
     * Kafka keeps a pending offset in the group's partition of the offsets topic, whose last stable offset it holds
     * back. Balsa has no such topic.
     */
    Collection<String> inTransactions(Collection<String> groups) {
        try {
            var described = calls.find(
                    admin.describeTopics(List.of(OFFSETS_TOPIC)).allTopicNames(),
                    UnknownTopicOrPartitionException.class::isInstance);
            if (described.isEmpty()) {
                return mayHaveOpenTransactions() ? groups : List.of();
            }
            int count = Objects.requireNonNull(described.get().get(OFFSETS_TOPIC))
                    .partitions()
                    .size();
            var ends = latestOffsets(count, IsolationLevel.READ_UNCOMMITTED);
            var stable = latestOffsets(count, IsolationLevel.READ_COMMITTED);
            return groups.stream()
                    .filter(group -> {
                        int hash = group.hashCode();
                        int partition = hash == Integer.MIN_VALUE ? 0 : Math.absExact(hash) % count;
                        return stable.get(partition) < ends.get(partition);
                    })
                    .toList();
        } catch (MirrorException e) {
            if (e.kind() != MirrorException.Kind.REJECTED) {
                throw e;
            }
            return groups;
        }
    }

    private List<Long> latestOffsets(int partitions, IsolationLevel isolation) {
        var names = IntStream.range(0, partitions)
                .mapToObj(number -> KafkaCalls.toKafka(new TopicPartition(OFFSETS_TOPIC, number)))
                .toList();
        var listed = admin.listOffsets(
                names.stream().collect(Collectors.toMap(name -> name, _ -> OffsetSpec.latest())),
                new ListOffsetsOptions(isolation));
        return names.stream()
                .map(name -> calls.get(listed.partitionResult(name)).offset())
                .toList();
    }

    private boolean mayHaveOpenTransactions() {
        var open = new ListTransactionsOptions()
                .filterStates(List.of(TransactionState.ONGOING, TransactionState.PREPARE_COMMIT));
        return new KafkaSecurity(admin, calls).hidesTransactions()
                || !calls.get(admin.listTransactions(open).all()).isEmpty();
    }

    Lookup<String, List<TopicPartition>> pendingOffsets(Map<String, List<TopicPartition>> partitions) {
        Lookup<String, List<TopicPartition>> pending = new Lookup<>();
        int most = partitions.values().stream().mapToInt(List::size).max().orElse(1);
        partitions.entrySet().stream()
                .gather(Gatherers.windowFixed(Math.max(1, MAX_ASKED_PARTITIONS / Math.max(1, most))))
                .map(some -> unstable(some.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue))))
                .forEach(some -> {
                    pending.values().putAll(some.values());
                    pending.errors().putAll(some.errors());
                });
        return pending;
    }

    /** Kafka's admin client omits a partition whose offset is not stable. */
    private Lookup<String, List<TopicPartition>> unstable(Map<String, List<TopicPartition>> partitions) {
        Map<String, ListConsumerGroupOffsetsSpec> specs = new HashMap<>();
        partitions.forEach((group, own) ->
                specs.put(group, new ListConsumerGroupOffsetsSpec().topicPartitions(KafkaCalls.toKafka(own))));
        var result = admin.listConsumerGroupOffsets(specs, new ListConsumerGroupOffsetsOptions().requireStable(true));
        return KafkaCalls.collect(partitions.keySet(), group -> {
            var stable = calls.get(result.partitionsToOffsetAndMetadata(group));
            return partitions.getOrDefault(group, List.of()).stream()
                    .filter(each -> !stable.containsKey(KafkaCalls.toKafka(each)))
                    .toList();
        });
    }

    Lookup<String, Set<String>> assignedTopics(Collection<Group> groups) {
        var consumers = admin.describeConsumerGroups(names(groups, false)).describedGroups();
        var shares = admin.describeShareGroups(names(groups, true)).describedGroups();
        return KafkaCalls.collect(groups.stream().map(Group::name).toList(), name -> {
            Set<String> topics = new TreeSet<>();
            if (shares.containsKey(name)) {
                calls.get(shares.get(name))
                        .members()
                        .forEach(member ->
                                member.assignment().topicPartitions().forEach(each -> topics.add(each.topic())));
                return topics;
            }
            var described =
                    calls.find(Objects.requireNonNull(consumers.get(name)), GroupIdNotFoundException.class::isInstance);
            if (described.isPresent()) {
                described
                        .get()
                        .members()
                        .forEach(member ->
                                member.assignment().topicPartitions().forEach(each -> topics.add(each.topic())));
            } else {
                calls.get(admin.describeStreamsGroups(List.of(name)).all())
                        .values()
                        .forEach(group -> group.subtopologies().forEach(part -> topics.addAll(part.sourceTopics())));
            }
            return topics;
        });
    }
}
