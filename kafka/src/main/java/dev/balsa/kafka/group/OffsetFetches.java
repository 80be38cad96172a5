package dev.balsa.kafka.group;

import dev.balsa.broker.api.group.GroupOffset;
import dev.balsa.broker.api.group.OffsetApi;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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
    private static final long NO_OFFSET = -1;

    private OffsetFetches() {}

    static CompletableFuture<OffsetFetchResponseData> fetch(KafkaRequest request, OffsetFetchRequestData body) {
        boolean isBatched = request.version() >= BATCHED_VERSION;
        List<OffsetFetchRequestGroup> asked = isBatched ? firstOfEachGroup(body.groups()) : List.of(batched(body));
        boolean mayBeOfConsumer = asked.size() == 1 && asked.getFirst().topics() != null;
        return Parts.each(asked, group -> fetch(request, group, body.requireStable()), (group, failure) -> {
                    Errors error = KafkaErrors.coordinator(failure);
                    if (mayBeOfConsumer && error.exception() instanceof RetriableException) {
                        // Failing the whole request closes the connection, which makes every consumer retry.
                        throw error.exception(failure.message());
                    }
                    return failed(request, group, failure);
                })
                .thenApply(groups ->
                        isBatched ? new OffsetFetchResponseData().setGroups(groups) : single(groups.getFirst()));
    }

    private static CompletableFuture<OffsetFetchResponseGroup> fetch(
            KafkaRequest request, OffsetFetchRequestGroup group, boolean requireStable) {
        List<PartitionId> partitions = partitions(group);
        // Only a null list asks for all offsets.
        boolean asksForNone = group.topics() != null && partitions.isEmpty();
        return request.api()
                .offsets()
                .fetch(request, group.groupId(), partitions, requireStable)
                .thenApply(fetched -> response(group, asksForNone ? List.of() : fetched));
    }

    /** Repeating a group would otherwise multiply the size of the response. */
    private static List<OffsetFetchRequestGroup> firstOfEachGroup(List<OffsetFetchRequestGroup> groups) {
        Map<String, OffsetFetchRequestGroup> first = new LinkedHashMap<>();
        groups.forEach(group -> first.putIfAbsent(group.groupId(), group));
        return List.copyOf(first.values());
    }

    private static List<PartitionId> partitions(OffsetFetchRequestGroup group) {
        return group.topics() == null
                ? List.of()
                : group.topics().stream()
                        .flatMap(topic ->
                                topic.partitionIndexes().stream().map(index -> new PartitionId(topic.name(), index)))
                        .distinct()
                        .toList();
    }

    private static OffsetFetchResponseGroup failed(
            KafkaRequest request, OffsetFetchRequestGroup group, Failure failure) {
        List<PartitionId> reported = request.version() < GROUP_ERROR_VERSION ? partitions(group) : List.of();
        return response(
                        group,
                        reported.stream()
                                .map(partition ->
                                        new OffsetApi.Fetched(new GroupOffset(partition, null, null), failure))
                                .toList())
                .setErrorCode(KafkaErrors.coordinator(failure).code());
    }

    private static OffsetFetchResponseGroup response(OffsetFetchRequestGroup group, List<OffsetApi.Fetched> offsets) {
        Map<String, OffsetFetchResponseTopics> topics = new LinkedHashMap<>();
        for (OffsetApi.Fetched fetched : offsets) {
            PartitionId id = fetched.offset().partition();
            CommittedOffset committed = fetched.offset().committed();
            var partition = new OffsetFetchResponsePartitions()
                    .setPartitionIndex(id.partition())
                    .setCommittedOffset(NO_OFFSET);
            if (committed != null) {
                partition
                        .setCommittedOffset(committed.offset())
                        .setCommittedLeaderEpoch(committed.leaderEpoch())
                        .setMetadata(committed.metadata());
            }
            if (fetched.error() != null) {
                partition.setErrorCode(KafkaErrors.coordinator(fetched.error()).code());
            }
            topics.computeIfAbsent(id.topic(), name -> new OffsetFetchResponseTopics().setName(name))
                    .partitions()
                    .add(partition);
        }
        return new OffsetFetchResponseGroup().setGroupId(group.groupId()).setTopics(List.copyOf(topics.values()));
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
