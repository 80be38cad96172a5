package dev.balsa.kafka.fetch;

import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchApi.FoundOffset;
import dev.balsa.broker.api.fetch.FetchApi.OffsetKind;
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
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Serves ListOffsets and OffsetForLeaderEpoch. */
public final class OffsetLookups {
    private static final int FIRST_VERSION_WITH_LEADER_EPOCH = 4;
    private static final int MAX_IN_FLIGHT = 1_000;

    private OffsetLookups() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(ApiKeys.LIST_OFFSETS, 1, 11, ListOffsetsRequestData.class, OffsetLookups::listOffsets)
                        .withErrors(KafkaErrors::read)
                        .withNote("With `read_committed`, a lookup by time skips aborted records."),
                ApiHandler.of(
                                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                                2,
                                4,
                                OffsetForLeaderEpochRequestData.class,
                                OffsetLookups::endOffsets)
                        .withErrors(KafkaErrors::read)
                        .withNote(
                                "Returns the high watermark for every epoch, because a new leader never truncates fetched records."));
    }

    static Isolation isolation(byte level) {
        return level == 0 ? Isolation.READ_UNCOMMITTED : Isolation.READ_COMMITTED;
    }

    private static CompletableFuture<ListOffsetsResponseData> listOffsets(
            KafkaRequest request, ListOffsetsRequestData body) {
        var response = new ListOffsetsResponseData();
        List<Supplier<CompletableFuture<Boolean>>> lookups = new ArrayList<>();
        for (ListOffsetsTopic topic : body.topics()) {
            var topicResponse = new ListOffsetsTopicResponse().setName(topic.name());
            response.topics().add(topicResponse);
            for (ListOffsetsPartition partition : topic.partitions()) {
                var result = new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                topicResponse.partitions().add(result);
                var lookup = new Lookup(
                        request,
                        new PartitionId(topic.name(), partition.partitionIndex()),
                        isolation(body.isolationLevel()));
                lookups.add(() -> lookup.inEpoch(partition.currentLeaderEpoch(), partition.timestamp())
                        .handle((found, thrown) -> {
                            if (thrown != null) {
                                result.setErrorCode(error(thrown).code());
                                return false;
                            }
                            result.setOffset(found.offset());
                            found.match().ifPresent(match -> result.setTimestamp(match.timestampMs()));
                            if (request.version() >= FIRST_VERSION_WITH_LEADER_EPOCH) {
                                result.setLeaderEpoch(found.leaderEpoch());
                            }
                            return true;
                        }));
            }
        }
        return Chunks.run(lookups, MAX_IN_FLIGHT).thenApply(_ -> response);
    }

    private static CompletableFuture<OffsetForLeaderEpochResponseData> endOffsets(
            KafkaRequest request, OffsetForLeaderEpochRequestData body) {
        var response = new OffsetForLeaderEpochResponseData();
        List<Supplier<CompletableFuture<EpochEndOffset>>> lookups = new ArrayList<>();
        for (OffsetForLeaderTopic topic : body.topics()) {
            var topicResponse = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(topicResponse);
            for (OffsetForLeaderPartition partition : topic.partitions()) {
                var result = new EpochEndOffset().setPartition(partition.partition());
                topicResponse.partitions().add(result);
                var id = new PartitionId(topic.topic(), partition.partition());
                lookups.add(() -> new Lookup(request, id, Isolation.READ_UNCOMMITTED)
                        .inEpoch(partition.currentLeaderEpoch(), ListOffsetsRequest.LATEST_TIMESTAMP)
                        .handle((found, thrown) -> thrown != null
                                ? result.setErrorCode(error(thrown).code())
                                : result.setEndOffset(found.offset())
                                        .setLeaderEpoch(Math.min(
                                                partition.leaderEpoch(),
                                                request.cluster().leader(id).leaderEpoch()))));
            }
        }
        return Chunks.run(lookups, MAX_IN_FLIGHT).thenApply(_ -> response);
    }

    private static Errors error(Throwable thrown) {
        return Futures.cause(thrown) instanceof ApiException kafka
                ? Errors.forException(kafka)
                : KafkaErrors.read(Futures.failure(thrown));
    }

    private record Lookup(KafkaRequest request, PartitionId partition, Isolation isolation) {
        /** @param leaderEpoch the epoch that the client believes to be current, or a negative number */
        CompletableFuture<FoundOffset> inEpoch(int leaderEpoch, long timestamp) {
            return find(timestamp).thenApply(found -> {
                int currentEpoch = request.cluster().leader(partition).leaderEpoch();
                if (leaderEpoch > 0 && leaderEpoch != currentEpoch) {
                    throw (leaderEpoch < currentEpoch ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH)
                            .exception();
                }
                return found;
            });
        }

        private CompletableFuture<FoundOffset> find(long timestamp) {
            if (timestamp >= 0) {
                return query(OffsetKind.TIMESTAMP, timestamp);
            }
            if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
                return query(OffsetKind.LATEST, 0);
            }
            if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
                return query(OffsetKind.MAX_TIMESTAMP, 0);
            }
            if (timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
                return query(OffsetKind.EARLIEST_LOCAL, 0);
            }
            if (timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
                return query(OffsetKind.LATEST_TIERED, 0);
            }
            if (timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
                return query(OffsetKind.EARLIEST_PENDING_UPLOAD, 0);
            }
            boolean isEarliest = timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP;
            return query(OffsetKind.EARLIEST, 0).thenApply(found -> isEarliest ? found : FoundOffset.NONE);
        }

        private CompletableFuture<FoundOffset> query(OffsetKind kind, long timestampMs) {
            var query = new FetchApi.OffsetQuery(partition, kind, timestampMs, null, isolation);
            return request.api()
                    .fetch()
                    .listOffsets(request, List.of(query), null)
                    .thenCompose(results -> results.getFirst().toFuture());
        }
    }
}
