package dev.balsa.kafka.transaction;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.transaction.ProducersApi;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.AbortOpenTransactionRequest;
import dev.balsa.proto.v1.DescribeProducersRequest;
import dev.balsa.proto.v1.ProducerDescription;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Describes the producers of partitions, and aborts their open transactions, for admin clients (KIP-664). */
public final class ProducerHandlers {
    /** The partitions of a request share this many. */
    private static final int MAX_IDLE_PRODUCERS = 20_000;
    /** Each may take a place in the queue of disk reads. */
    private static final int MAX_IN_FLIGHT = 8;

    private ProducerHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_PRODUCERS,
                                0,
                                0,
                                DescribeProducersRequestData.class,
                                ProducerHandlers::describe)
                        .withNote(
                                "Every producer with an open transaction; of the others, 1,000 per partition and 20,000 per request. The epoch, sequence and timestamp are those of the last append of records. No coordinator epoch."),
                ApiHandler.of(
                                ApiKeys.WRITE_TXN_MARKERS,
                                1,
                                2,
                                WriteTxnMarkersRequestData.class,
                                ProducerHandlers::abort)
                        .withNote(
                                "Aborts only, and in all partitions of the transaction. `INVALID_TXN_STATE` if its coordinator has decided the outcome."));
    }

    private static CompletableFuture<DescribeProducersResponseData> describe(
            KafkaRequest request, DescribeProducersRequestData body) {
        // Repeating a partition must not multiply its open transactions.
        Map<String, Set<Integer>> partitions = new LinkedHashMap<>();
        body.topics()
                .forEach(topic -> partitions
                        .computeIfAbsent(topic.name(), _ -> new LinkedHashSet<>())
                        .addAll(topic.partitionIndexes()));
        int count = partitions.values().stream().mapToInt(Set::size).sum();
        int maxIdle = Math.min(ProducersApi.MAX_IDLE_PRODUCERS, MAX_IDLE_PRODUCERS / Math.max(1, count));
        var response = new DescribeProducersResponseData();
        List<Supplier<CompletableFuture<PartitionResponse>>> lookups = new ArrayList<>();
        partitions.forEach((topic, indexes) -> {
            var topicResult = new TopicResponse().setName(topic);
            response.topics().add(topicResult);
            for (int index : indexes) {
                var result = new PartitionResponse().setPartitionIndex(index);
                topicResult.partitions().add(result);
                lookups.add(() -> describePartition(request, topic, maxIdle, result));
            }
        });
        return Chunks.run(lookups, MAX_IN_FLIGHT).thenApply(_ -> response);
    }

    private static CompletableFuture<PartitionResponse> describePartition(
            KafkaRequest request, String topic, int maxIdle, PartitionResponse result) {
        DescribeProducersRequest query = DescribeProducersRequest.newBuilder()
                .setTarget(CommonMessages.target(new PartitionId(topic, result.partitionIndex())))
                .setMaxIdleProducers(maxIdle)
                .setAllowFollower(true)
                .build();
        return request.api()
                .producers()
                .describe(request, query)
                .handle((found, thrown) -> thrown == null
                        ? result.setActiveProducers(found.getProducersList().stream()
                                .map(ProducerHandlers::state)
                                .toList())
                        : result.setErrorCode(error(thrown).code()));
    }

    private static ProducerState state(ProducerDescription producer) {
        return new ProducerState()
                .setProducerId(producer.getProducerId())
                .setProducerEpoch(producer.getProducerEpoch())
                .setLastSequence(producer.getLastSequence())
                .setLastTimestamp(producer.getLastAppendTimeMs())
                .setCoordinatorEpoch(-1)
                .setCurrentTxnStartOffset(
                        producer.hasTransactionStartOffset() ? producer.getTransactionStartOffset() : -1);
    }

    private static CompletableFuture<WriteTxnMarkersResponseData> abort(
            KafkaRequest request, WriteTxnMarkersRequestData body) {
        var response = new WriteTxnMarkersResponseData();
        List<Supplier<CompletableFuture<WritableTxnMarkerPartitionResult>>> aborts = new ArrayList<>();
        for (WritableTxnMarker marker : body.markers()) {
            var markerResult = new WritableTxnMarkerResult().setProducerId(marker.producerId());
            response.markers().add(markerResult);
            for (WritableTxnMarkerTopic topic : marker.topics()) {
                var topicResult = new WritableTxnMarkerTopicResult().setName(topic.name());
                markerResult.topics().add(topicResult);
                for (int index : topic.partitionIndexes()) {
                    var result = new WritableTxnMarkerPartitionResult().setPartitionIndex(index);
                    topicResult.partitions().add(result);
                    aborts.add(() -> abortInPartition(request, marker, new PartitionId(topic.name(), index))
                            .thenApply(error -> result.setErrorCode(error.code())));
                }
            }
        }
        return Chunks.run(aborts, MAX_IN_FLIGHT).thenApply(_ -> response);
    }

    private static CompletableFuture<Errors> abortInPartition(
            KafkaRequest request, WritableTxnMarker marker, PartitionId partition) {
        if (marker.transactionResult()) {
            // Only a coordinator commits.
            return CompletableFuture.completedFuture(Errors.INVALID_REQUEST);
        }
        AbortOpenTransactionRequest abort = AbortOpenTransactionRequest.newBuilder()
                .setTarget(CommonMessages.target(partition))
                .setProducerId(marker.producerId())
                .setProducerEpoch(marker.producerEpoch())
                .build();
        return request.api()
                .producers()
                .abort(request, abort)
                .handle((_, thrown) -> thrown == null ? Errors.NONE : error(thrown));
    }

    private static Errors error(@Nullable Throwable thrown) {
        return KafkaErrors.read(Futures.failure(thrown));
    }
}
