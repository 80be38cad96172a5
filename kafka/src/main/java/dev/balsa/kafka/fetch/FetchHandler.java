package dev.balsa.kafka.fetch;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.BatchRecords;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Serves Fetch requests from the partition leader. Each is a full request: fetch sessions (KIP-227) are declined. */
public final class FetchHandler {
    private static final int FIRST_VERSION_WITH_TOPIC_IDS = 13;
    private static final int FIRST_VERSION_WITH_LEADER_HINT = 16;
    private static final int MAX_WAIT_MS = 30_000;
    private static final int MAX_BYTES = 8 << 20;

    /** The Java consumer repeats a failed fetch at once, for as long as its metadata names the same leader. */
    private static final long ERROR_DELAY_MS = 20;

    private final KafkaRequest request;
    private final Isolation isolation;
    private final FetchResponseData response = new FetchResponseData();
    private final List<FetchApi.Partition> partitions = new ArrayList<>();
    private final List<PartitionData> results = new ArrayList<>();
    private boolean hasErrors;
    private boolean hasRecords;

    private FetchHandler(KafkaRequest request, Isolation isolation) {
        this.request = request;
        this.isolation = isolation;
    }

    public static ApiHandler<?> api() {
        return ApiHandler.of(
                        ApiKeys.FETCH,
                        4,
                        18,
                        FetchRequestData.class,
                        (request, body) ->
                                new FetchHandler(request, OffsetLookups.isolation(body.isolationLevel())).fetch(body))
                .withErrors(KafkaErrors::read)
                .withNote("From the leader only, at most 8 MiB at a time, and without fetch sessions.");
    }

    private CompletableFuture<FetchResponseData> fetch(FetchRequestData body) {
        if (body.sessionEpoch() > 0) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
        }
        body.topics().forEach(this::add);
        ScheduledExecutorService loop = request.connection().orElseThrow().loop();
        CompletableFuture<FetchResponseData> done = new CompletableFuture<>();
        var _ = read(body)
                .whenCompleteAsync(
                        (fetched, thrown) -> {
                            try {
                                describe(fetched, thrown);
                                if (hasErrors && !hasRecords) {
                                    var _ = loop.schedule(
                                            () -> done.complete(response), ERROR_DELAY_MS, TimeUnit.MILLISECONDS);
                                } else {
                                    done.complete(response);
                                }
                            } catch (RuntimeException e) {
                                done.completeExceptionally(e);
                            }
                        },
                        loop);
        return done;
    }

    private void add(FetchTopic topic) {
        var topicResponse = new FetchableTopicResponse().setTopic(topic.topic()).setTopicId(topic.topicId());
        response.responses().add(topicResponse);
        boolean byId = request.version() >= FIRST_VERSION_WITH_TOPIC_IDS;
        TopicImage image = byId ? request.cluster().topic(topic.topicId()) : null;
        for (FetchPartition partition : topic.partitions()) {
            var result = new PartitionData()
                    .setPartitionIndex(partition.partition())
                    .setHighWatermark(-1)
                    .setRecords(MemoryRecords.EMPTY);
            topicResponse.partitions().add(result);
            if (byId && image == null) {
                hasErrors = true;
                result.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
                continue;
            }
            results.add(result);
            partitions.add(new FetchApi.Partition(
                    new PartitionId(image == null ? topic.topic() : image.name(), partition.partition()),
                    partition.fetchOffset(),
                    Math.clamp(partition.partitionMaxBytes(), 1, MAX_BYTES),
                    Math.max(0, partition.currentLeaderEpoch()),
                    image == null ? null : image.id()));
        }
    }

    private CompletableFuture<List<Result<FetchedRecords>>> read(FetchRequestData body) {
        if (partitions.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        int maxWaitMs = hasErrors || body.minBytes() <= 0 ? 0 : Math.clamp(body.maxWaitMs(), 0, MAX_WAIT_MS);
        var fetch = new FetchApi.Request(
                partitions,
                maxWaitMs,
                Math.clamp(body.minBytes(), 0, MAX_BYTES),
                Math.clamp(body.maxBytes(), 1, MAX_BYTES),
                false,
                isolation);
        return request.api().fetch().fetch(request, fetch, null);
    }

    private void describe(@Nullable List<Result<FetchedRecords>> fetched, @Nullable Throwable thrown) {
        List<Result<FetchedRecords>> outcomes = fetched != null
                ? fetched
                : Collections.nCopies(results.size(), new Result.Failed<>(Futures.failure(thrown)));
        for (int i = 0; i < results.size(); i++) {
            FetchApi.Partition partition = partitions.get(i);
            PartitionData result = results.get(i);
            outcomes.get(i)
                    .match(
                            records -> describe(records, partition, result),
                            failure -> describe(failure, partition, result));
        }
    }

    private void describe(FetchedRecords records, FetchApi.Partition partition, PartitionData result) {
        List<ByteBuffer> batches = SyntheticBatches.withPosition(records, partition.offset(), isolation);
        hasRecords |= !batches.isEmpty();
        result.setHighWatermark(records.highWatermark())
                .setLastStableOffset(records.lastStableOffset())
                .setLogStartOffset(records.logStartOffset())
                .setRecords(BatchRecords.of(batches, records::release));
    }

    private void describe(Failure failure, FetchApi.Partition partition, PartitionData result) {
        hasErrors = true;
        Errors error = KafkaErrors.fetch(failure, partition.offset());
        LeaderAddress leader = failure.leader();
        if (error == Errors.FENCED_LEADER_EPOCH && leader != null && leader.leaderEpoch() < partition.leaderEpoch()) {
            error = Errors.UNKNOWN_LEADER_EPOCH;
        } else if (leader != null && request.version() >= FIRST_VERSION_WITH_LEADER_HINT) {
            request.cluster().node(leader.leaderId()).ifPresent(node -> {
                result.currentLeader().setLeaderId(node.id()).setLeaderEpoch(leader.leaderEpoch());
                if (response.nodeEndpoints().find(node.id()) == null) {
                    response.nodeEndpoints()
                            .add(new NodeEndpoint()
                                    .setNodeId(node.id())
                                    .setHost(node.host())
                                    .setPort(node.port())
                                    .setRack(node.rack()));
                }
            });
        }
        result.setErrorCode(error.code());
    }
}
