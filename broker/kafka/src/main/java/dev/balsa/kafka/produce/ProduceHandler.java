package dev.balsa.kafka.produce;

import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaConnection;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** Appends the batches of Produce requests without conversion, since Balsa stores Kafka's batch format. */
public final class ProduceHandler {
    /** Bounds a response, whose record errors can be far larger than the compressed records. */
    private static final int MAX_RECORD_ERRORS = 20_000;

    private static final int FIRST_VERSION_WITH_ZSTD = 7;
    private static final int FIRST_VERSION_WITH_LEADER_HINT = 10;
    private static final int FIRST_VERSION_WITH_TOPIC_IDS = 13;

    private ProduceHandler() {}

    public static ApiHandler<?> api() {
        return ApiHandler.of(ApiKeys.PRODUCE, 3, 13, ProduceRequestData.class, ProduceHandler::handle)
                .withNote("`acks=all` waits for the disks of a majority, and `acks=1` for the leader's.");
    }

    private static CompletableFuture<ProduceResponseData> handle(KafkaRequest request, ProduceRequestData body) {
        Acks acks = acks(body.acks());
        var response = new ProduceResponseData();
        List<ProduceApi.Write> writes = new ArrayList<>();
        List<PartitionProduceResponse> pending = new ArrayList<>();
        long sizeBytes = 0;
        for (TopicProduceData topic : body.topicData()) {
            var topicResponse = new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            response.responses().add(topicResponse);
            String name = topicName(request, topic);
            for (PartitionProduceData partition : topic.partitionData()) {
                var result = new PartitionProduceResponse()
                        .setIndex(partition.index())
                        .setBaseOffset(-1);
                topicResponse.partitionResponses().add(result);
                if (name == null) {
                    result.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
                } else if (request.version() < FIRST_VERSION_WITH_ZSTD && isZstd(partition)) {
                    result.setErrorCode(Errors.UNSUPPORTED_COMPRESSION_TYPE.code());
                } else if (partition.records() instanceof MemoryRecords records) {
                    // Kafka has no way to acknowledge a failure. Sequence numbers keep an idempotent producer in order.
                    writes.add(new ProduceApi.Write(
                            new PartitionId(name, partition.index()), _ -> records.buffer(), 0, true));
                    pending.add(result);
                    sizeBytes += records.sizeInBytes();
                } else {
                    result.setErrorCode(Errors.INVALID_RECORD.code());
                }
            }
        }
        if (writes.isEmpty()) {
            return CompletableFuture.completedFuture(checked(response, acks));
        }
        KafkaConnection connection = request.connection().orElseThrow();
        return connection
                .state(
                        ProduceStream.class,
                        () -> new ProduceStream(request.api().produce(), connection))
                .submit(new ProduceApi.Request(
                        writes, acks, Math.max(0, body.timeoutMs()), sizeBytes, transactionalId(body)))
                .thenApply(results -> {
                    int recordErrors = 0;
                    for (int i = 0; i < results.size(); i++) {
                        PartitionProduceResponse result = pending.get(i);
                        results.get(i)
                                .match(
                                        appended -> describe(appended, result),
                                        failure -> describe(failure, result, request, response));
                        if (results.get(i) instanceof Result.Failed<?>(Failure failure)) {
                            result.setRecordErrors(recordErrors(failure, MAX_RECORD_ERRORS - recordErrors));
                            recordErrors += result.recordErrors().size();
                        }
                    }
                    // Without it, the client would send more and time out while the broker holds that back (KIP-219).
                    response.setThrottleTimeMs(request.api().produce().throttleTimeMs(request));
                    return checked(response, acks);
                });
    }

    private static boolean isZstd(PartitionProduceData partition) {
        try {
            return partition.records() instanceof MemoryRecords records
                    && RecordBatch.of(records.buffer()).compressionType() == CompressionType.ZSTD;
        } catch (InvalidBatchException reportedByTheSession) {
            return false;
        }
    }

    private static List<BatchIndexAndErrorMessage> recordErrors(Failure failure, int maxErrors) {
        return failure.recordErrors().stream()
                .flatMap(errors -> errors.indexes().stream()
                        .limit(maxErrors)
                        .mapToObj(index -> new BatchIndexAndErrorMessage()
                                .setBatchIndex(index)
                                .setBatchIndexErrorMessage(errors.message())))
                .sorted(Comparator.comparingInt(BatchIndexAndErrorMessage::batchIndex))
                .limit(maxErrors)
                .toList();
    }

    private static @Nullable String transactionalId(ProduceRequestData body) {
        return body.transactionalId() == null || body.transactionalId().isEmpty() ? null : body.transactionalId();
    }

    private static @Nullable String topicName(KafkaRequest request, TopicProduceData topic) {
        if (request.version() < FIRST_VERSION_WITH_TOPIC_IDS) {
            return topic.name();
        }
        TopicImage image = request.cluster().topic(topic.topicId());
        return image == null ? null : image.name();
    }

    private static Acks acks(short acks) {
        return switch (acks) {
            case 0 -> Acks.NONE;
            case 1 -> Acks.LEADER;
            case -1 -> Acks.QUORUM;
            default -> throw Errors.INVALID_REQUIRED_ACKS.exception("acks is " + acks + "; use 0, 1 or all");
        };
    }

    /** Fails a request without acknowledgement if one of its writes has failed, which closes the connection. */
    private static ProduceResponseData checked(ProduceResponseData response, Acks acks) {
        if (acks == Acks.NONE) {
            for (TopicProduceResponse topic : response.responses()) {
                for (PartitionProduceResponse partition : topic.partitionResponses()) {
                    Errors.forCode(partition.errorCode()).maybeThrow();
                }
            }
        }
        return response;
    }

    private static void describe(ProduceOutcome.Appended appended, PartitionProduceResponse result) {
        result.setBaseOffset(appended.baseOffset()).setLogStartOffset(appended.logStartOffset());
        if (appended.timestampType() == dev.balsa.broker.metadata.TimestampType.LOG_APPEND_TIME) {
            result.setLogAppendTimeMs(appended.appendTimeMs());
        }
    }

    private static void describe(
            Failure failure, PartitionProduceResponse result, KafkaRequest request, ProduceResponseData response) {
        Errors error = KafkaErrors.of(failure);
        // A denial would reveal the name behind a topic id.
        result.setErrorCode(error.code())
                .setErrorMessage(error == Errors.TOPIC_AUTHORIZATION_FAILED ? null : failure.message());
        if (error == Errors.UNKNOWN_PRODUCER_ID) {
            // Without a log start offset, the Java producer repeats the batch instead of raising its epoch.
            result.setLogStartOffset(0);
        }
        LeaderAndEpoch leader = failure.leader();
        if (error == Errors.NOT_LEADER_OR_FOLLOWER
                && leader != null
                && request.version() >= FIRST_VERSION_WITH_LEADER_HINT) {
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
    }
}
