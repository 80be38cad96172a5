package dev.balsa.kafka.admin;

import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DeleteRecordsRequest;

/** Advances the log start offsets of partitions that this broker leads. */
public final class DeleteRecordsHandler {
    private static final int MAX_IN_FLIGHT = 1_000;

    private DeleteRecordsHandler() {}

    public static ApiHandler<?> api() {
        return ApiHandler.of(
                ApiKeys.DELETE_RECORDS, 0, 2, DeleteRecordsRequestData.class, DeleteRecordsHandler::handle);
    }

    private static CompletableFuture<DeleteRecordsResponseData> handle(
            KafkaRequest request, DeleteRecordsRequestData body) {
        var response = new DeleteRecordsResponseData();
        List<Supplier<CompletableFuture<DeleteRecordsPartitionResult>>> deletions = new ArrayList<>();
        for (DeleteRecordsTopic topic : body.topics()) {
            var topicResult = new DeleteRecordsTopicResult().setName(topic.name());
            response.topics().add(topicResult);
            for (DeleteRecordsPartition partition : topic.partitions()) {
                var result = new DeleteRecordsPartitionResult()
                        .setPartitionIndex(partition.partitionIndex())
                        .setLowWatermark(-1);
                topicResult.partitions().add(result);
                var id = new PartitionId(topic.name(), partition.partitionIndex());
                deletions.add(() -> resolve(request, id, partition.offset())
                        .thenCompose(offset ->
                                request.api().admin().deleteRecords(request, id, /* mirrorId= */ null, offset))
                        .handle((startOffset, thrown) -> thrown == null
                                ? result.setLowWatermark(startOffset)
                                : result.setErrorCode(
                                        KafkaErrors.of(Futures.failure(thrown)).code())));
            }
        }
        return Chunks.run(deletions, MAX_IN_FLIGHT).thenApply(_ -> response);
    }

    private static CompletableFuture<Long> resolve(KafkaRequest request, PartitionId partition, long offset) {
        if (offset != DeleteRecordsRequest.HIGH_WATERMARK) {
            return CompletableFuture.completedFuture(offset);
        }
        var query =
                new FetchApi.OffsetQuery(partition, FetchApi.OffsetKind.LATEST, 0, null, Isolation.READ_UNCOMMITTED);
        return request.api()
                .fetch()
                .listOffsets(request, List.of(query), null)
                .thenCompose(found -> found.getFirst().toFuture())
                .thenApply(FetchApi.FoundOffset::offset);
    }
}
