package dev.balsa.kafka.cluster;

import dev.balsa.broker.api.admin.MetadataApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.AuthorizedOperations;
import dev.balsa.kafka.protocol.KafkaCluster;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Describes topics like a Metadata request, in pages that are ordered by name and partition (KIP-966). */
public final class TopicPartitionsHandler {
    private static final int MAX_PARTITIONS = 2_000;

    private TopicPartitionsHandler() {}

    public static ApiHandler<?> api() {
        return ApiHandler.of(
                        ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                        0,
                        0,
                        DescribeTopicPartitionsRequestData.class,
                        TopicPartitionsHandler::handle)
                .withNote("There are no eligible leader replicas.");
    }

    private static CompletableFuture<DescribeTopicPartitionsResponseData> handle(
            KafkaRequest request, DescribeTopicPartitionsRequestData body) throws FailureException {
        if (!request.api().access().isLoaded()) {
            // Clients retry no error of this request, but ask another broker after a disconnect.
            String reason = "this broker is still catching up with the cluster's metadata";
            request.connection().orElseThrow().close(reason);
            throw Errors.BROKER_NOT_AVAILABLE.exception(reason);
        }
        SortedSet<String> names = new TreeSet<>();
        body.topics().forEach(topic -> names.add(topic.name()));
        var start = new Cursor();
        if (body.cursor() != null) {
            start.setTopicName(body.cursor().topicName())
                    .setPartitionIndex(body.cursor().partitionIndex());
            if (start.partitionIndex() < 0 || !(names.isEmpty() || names.contains(start.topicName()))) {
                throw Errors.INVALID_REQUEST.exception(
                        "the cursor is outside the requested topics; use the one of the last response");
            }
        }
        MetadataApi.View view =
                request.api().metadata().describe(request, List.copyOf(names.tailSet(start.topicName())));
        view.topics().forEach(topic -> names.add(topic.name()));
        names.removeAll(view.errors().keySet());
        var response = page(
                request,
                view,
                names.tailSet(start.topicName()),
                start,
                Math.clamp(body.responsePartitionLimit(), 1, MAX_PARTITIONS));
        view.errors()
                .forEach((name, denial) -> response.topics()
                        .add(new DescribeTopicPartitionsResponseTopic()
                                .setName(name)
                                .setErrorCode(KafkaErrors.of(denial).code())));
        return CompletableFuture.completedFuture(response);
    }

    private static DescribeTopicPartitionsResponseData page(
            KafkaRequest request, MetadataApi.View view, SortedSet<String> names, Cursor start, int limit)
            throws FailureException {
        AuthorizedOperations rights = AuthorizedOperations.of(request);
        Map<String, TopicImage> topics =
                view.topics().stream().collect(Collectors.toMap(TopicImage::name, topic -> topic));
        Set<Integer> listening = MetadataHandlers.nodes(request, view).keySet();
        Set<Integer> live = MetadataHandlers.liveBrokers(view);
        var response = new DescribeTopicPartitionsResponseData();
        int remaining = limit;
        for (String name : names) {
            if (remaining == 0) {
                return response.setNextCursor(new Cursor().setTopicName(name));
            }
            var described = new DescribeTopicPartitionsResponseTopic()
                    .setName(name)
                    .setTopicAuthorizedOperations(rights.onTopic(name));
            response.topics().add(described);
            TopicImage topic = topics.get(name);
            if (topic == null) {
                described.setErrorCode(MetadataHandlers.missing(name, null).code());
                continue;
            }
            described.setTopicId(KafkaCluster.topicId(topic)).setIsInternal(TopicName.isInternal(name));
            int first = name.equals(start.topicName()) ? start.partitionIndex() : 0;
            for (int index = first; index < topic.partitions().size(); index++, remaining--) {
                if (remaining == 0) {
                    return response.setNextCursor(
                            new Cursor().setTopicName(name).setPartitionIndex(index));
                }
                described
                        .partitions()
                        .add(convert(MetadataHandlers.describe(
                                request.api().metadata(), topic.partitions().get(index), listening, live)));
            }
        }
        return response;
    }

    private static DescribeTopicPartitionsResponsePartition convert(MetadataResponsePartition partition) {
        return new DescribeTopicPartitionsResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setLeaderId(partition.leaderId())
                .setLeaderEpoch(partition.leaderEpoch())
                .setReplicaNodes(partition.replicaNodes())
                .setIsrNodes(partition.isrNodes())
                .setOfflineReplicas(partition.offlineReplicas())
                .setEligibleLeaderReplicas(List.of())
                .setLastKnownElr(List.of());
    }
}
