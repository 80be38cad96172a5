package dev.balsa.kafka.group;

import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.kafka.protocol.ClientSoftware;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;

/** Serves OffsetFetch. Requests for one group are converted to and from the batched form of version 8. */
final class OffsetFetches {
    private static final int GROUP_ERROR_VERSION = 2;
    private static final int BATCHED_VERSION = 8;
    private static final int TOPIC_ID_VERSION = 10;
    private static final long NO_OFFSET = -1;

    private OffsetFetches() {}

    static CompletableFuture<OffsetFetchResponseData> fetch(KafkaRequest request, OffsetFetchRequestData body) {
        boolean isBatched = request.version() >= BATCHED_VERSION;
        List<OffsetFetchRequestGroup> asked = isBatched ? firstOfEachGroup(body.groups()) : List.of(batched(body));
        boolean disconnects = asked.size() == 1
                && asked.getFirst().topics() != null
                && ClientSoftware.of(request.connection().orElseThrow()).repeatsOffsetFetchByDisconnect();
        return Parts.each(asked, group -> fetch(request, group, body.requireStable()), (group, failure) -> {
                    Errors error = KafkaErrors.coordinator(failure);
                    if (disconnects && error.exception() instanceof RetriableException) {
                        // Failing the whole request closes the connection.
                        throw error.exception(failure.message());
                    }
                    return failed(request, group, error);
                })
                .thenApply(groups ->
                        isBatched ? new OffsetFetchResponseData().setGroups(groups) : single(groups.getFirst()));
    }

    private static CompletableFuture<OffsetFetchResponseGroup> fetch(
            KafkaRequest request, OffsetFetchRequestGroup group, boolean requireStable) {
        OffsetApi offsets = request.api().offsets();
        if (group.topics() == null) {
            return offsets.fetch(request, group.groupId(), List.of(), requireStable)
                    .thenApply(fetched -> all(group, fetched));
        }
        Map<Uuid, String> names = names(request, group);
        Function<OffsetFetchRequestTopics, Optional<String>> name = topic -> request.version() >= TOPIC_ID_VERSION
                ? Optional.ofNullable(names.get(topic.topicId()))
                : Optional.of(topic.name());
        Set<PartitionId> partitions = new LinkedHashSet<>();
        for (OffsetFetchRequestTopics topic : group.topics()) {
            name.apply(topic)
                    .ifPresent(known ->
                            topic.partitionIndexes().forEach(index -> partitions.add(new PartitionId(known, index))));
        }
        return offsets.fetch(request, group.groupId(), List.copyOf(partitions), requireStable)
                .thenCompose(fetched -> {
                    if (!names.equals(names(request, group))) {
                        // A topic has appeared or gone meanwhile, so the offsets of a name may belong to another id.
                        return fetch(request, group, requireStable);
                    }
                    Map<PartitionId, OffsetApi.Fetched> unreported = new HashMap<>();
                    fetched.forEach(one -> unreported.put(one.offset().partition(), one));
                    return CompletableFuture.completedFuture(asAsked(
                            group,
                            (topic, index) -> name.apply(topic)
                                    .map(known -> Stream.ofNullable(unreported.remove(new PartitionId(known, index)))
                                            .map(OffsetFetches::partition))
                                    .orElseGet(() -> Stream.of(withoutOffset(index, Errors.UNKNOWN_TOPIC_ID)))));
                });
    }

    /** Repeating a group would otherwise multiply the size of the response. */
    private static List<OffsetFetchRequestGroup> firstOfEachGroup(List<OffsetFetchRequestGroup> groups) {
        Map<String, OffsetFetchRequestGroup> first = new LinkedHashMap<>();
        groups.forEach(group -> first.putIfAbsent(group.groupId(), group));
        return List.copyOf(first.values());
    }

    private static Map<Uuid, String> names(KafkaRequest request, OffsetFetchRequestGroup group) {
        Map<Uuid, String> names = new HashMap<>();
        for (OffsetFetchRequestTopics topic : group.topics()) {
            TopicImage image = request.cluster().topic(topic.topicId());
            if (image != null) {
                names.put(topic.topicId(), image.name());
            }
        }
        return names;
    }

    private static OffsetFetchResponseGroup failed(KafkaRequest request, OffsetFetchRequestGroup group, Errors error) {
        OffsetFetchResponseGroup response = request.version() < GROUP_ERROR_VERSION
                ? asAsked(group, (_, index) -> Stream.of(withoutOffset(index, error)))
                : all(group, List.of());
        return response.setErrorCode(error.code());
    }

    /** @param result empty for a partition that the request repeats */
    private static OffsetFetchResponseGroup asAsked(
            OffsetFetchRequestGroup group,
            BiFunction<OffsetFetchRequestTopics, Integer, Stream<OffsetFetchResponsePartitions>> result) {
        var response = new OffsetFetchResponseGroup().setGroupId(group.groupId());
        for (OffsetFetchRequestTopics topic : group.topics()) {
            response.topics()
                    .add(new OffsetFetchResponseTopics()
                            .setName(topic.name())
                            .setTopicId(topic.topicId())
                            .setPartitions(topic.partitionIndexes().stream()
                                    .flatMap(index -> result.apply(topic, index))
                                    .toList()));
        }
        return response;
    }

    private static OffsetFetchResponseGroup all(OffsetFetchRequestGroup group, List<OffsetApi.Fetched> offsets) {
        Map<String, OffsetFetchResponseTopics> topics = new LinkedHashMap<>();
        for (OffsetApi.Fetched fetched : offsets) {
            CommittedOffset committed = fetched.offset().committed();
            if (committed != null && committed.isPlaceholder()) {
                continue;
            }
            Uuid id = TopicIds.toKafka(Objects.requireNonNull(fetched.offset().topicId()));
            topics.computeIfAbsent(
                            fetched.offset().partition().topic(),
                            name -> new OffsetFetchResponseTopics()
                                    .setName(name)
                                    .setTopicId(id))
                    .partitions()
                    .add(partition(fetched));
        }
        return new OffsetFetchResponseGroup().setGroupId(group.groupId()).setTopics(List.copyOf(topics.values()));
    }

    private static OffsetFetchResponsePartitions partition(OffsetApi.Fetched fetched) {
        Errors error = fetched.error() == null ? Errors.NONE : KafkaErrors.coordinator(fetched.error());
        OffsetFetchResponsePartitions partition =
                withoutOffset(fetched.offset().partition().partition(), error);
        CommittedOffset committed = fetched.offset().committed();
        return committed == null
                ? partition
                : partition
                        .setCommittedOffset(committed.offset())
                        .setCommittedLeaderEpoch(committed.leaderEpoch())
                        .setMetadata(committed.metadata());
    }

    private static OffsetFetchResponsePartitions withoutOffset(int index, Errors error) {
        return new OffsetFetchResponsePartitions()
                .setPartitionIndex(index)
                .setCommittedOffset(NO_OFFSET)
                .setErrorCode(error.code());
    }

    private static OffsetFetchRequestGroup batched(OffsetFetchRequestData body) {
        return new OffsetFetchRequestGroup()
                .setGroupId(body.groupId())
                .setTopics(
                        body.topics() == null
                                ? null
                                : body.topics().stream()
                                        .map(topic -> new OffsetFetchRequestTopics()
                                                .setName(topic.name())
                                                .setPartitionIndexes(topic.partitionIndexes()))
                                        .toList());
    }

    private static OffsetFetchResponseData single(OffsetFetchResponseGroup group) {
        OffsetFetchResponseData response = new OffsetFetchResponseData().setErrorCode(group.errorCode());
        for (OffsetFetchResponseTopics topic : group.topics()) {
            response.topics()
                    .add(new OffsetFetchResponseTopic()
                            .setName(topic.name())
                            .setPartitions(topic.partitions().stream()
                                    .map(partition -> new OffsetFetchResponsePartition()
                                            .setPartitionIndex(partition.partitionIndex())
                                            .setCommittedOffset(partition.committedOffset())
                                            .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                                            .setMetadata(partition.metadata())
                                            .setErrorCode(partition.errorCode()))
                                    .toList()));
        }
        return response;
    }
}
