package dev.balsa.kafka.transaction;

import dev.balsa.broker.coordinator.group.GroupTopic;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.transaction.TransactionRequest;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResultCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResultCollection;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Serves the requests of idempotent and transactional producers. */
public final class TransactionHandlers {
    /** From this version, EndTxn and TxnOffsetCommit belong to version 2 of the protocol. */
    private static final int FIRST_VERSION_OF_PROTOCOL_2 = 5;

    private static final int FIRST_VERSION_WITH_FENCED_ERROR = 2;
    private static final int FIRST_INIT_VERSION_WITH_FENCED_ERROR = 4;
    private static final int FIRST_VERSION_WITH_SEVERAL_TRANSACTIONS = 4;
    private static final int FIRST_VERSION_WITH_TOPIC_IDS = 6;
    private static final int OFFSET_BYTES = 64;

    private TransactionHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.INIT_PRODUCER_ID,
                                0,
                                5,
                                InitProducerIdRequestData.class,
                                TransactionHandlers::init)
                        .onCoordinator()
                        .withNote("No two-phase commit."),
                ApiHandler.of(
                                ApiKeys.ADD_PARTITIONS_TO_TXN,
                                0,
                                5,
                                AddPartitionsToTxnRequestData.class,
                                TransactionHandlers::addPartitions)
                        .onCoordinator(),
                ApiHandler.of(
                                ApiKeys.ADD_OFFSETS_TO_TXN,
                                0,
                                4,
                                AddOffsetsToTxnRequestData.class,
                                TransactionHandlers::addOffsets)
                        .onCoordinator(),
                ApiHandler.of(ApiKeys.END_TXN, 0, 5, EndTxnRequestData.class, TransactionHandlers::end)
                        .onCoordinator()
                        .withNote("Markers take no offset."),
                ApiHandler.of(
                                ApiKeys.TXN_OFFSET_COMMIT,
                                0,
                                6,
                                TxnOffsetCommitRequestData.class,
                                TransactionHandlers::commitOffsets)
                        .onCoordinator()
                        .withNote("All offsets of a request succeed or fail together."));
    }

    private static CompletableFuture<InitProducerIdResponseData> init(
            KafkaRequest request, InitProducerIdRequestData body) {
        String name = body.transactionalId();
        if (name == null) {
            // As in Kafka, an idempotent producer gets a new id, whichever it had before.
            return request.api()
                    .produce()
                    .initProducer(request)
                    .handle((id, thrown) -> thrown == null
                            ? new InitProducerIdResponseData().setProducerId(id)
                            : initFailed(idError(Futures.failure(thrown))));
        }
        if ((body.producerId() == -1) != (body.producerEpoch() == -1)) {
            throw new InvalidRequestException("send both the producer id and its epoch, or neither");
        }
        if (body.transactionTimeoutMs() <= 0) {
            throw Errors.INVALID_TRANSACTION_TIMEOUT.exception();
        }
        // No producer has id 0, which @platformatic/kafka sends in its first request.
        ProducerEpoch current =
                body.producerId() > 0 ? new ProducerEpoch(body.producerId(), body.producerEpoch()) : null;
        String instanceId = current == null ? "" : "kafka-" + current.producerId() + "-" + current.epoch();
        var init = new TransactionRequest.Init(name, body.transactionTimeoutMs(), instanceId, current);
        return request.api()
                .transactions()
                .init(request, init)
                .handle((next, thrown) -> thrown == null
                        ? new InitProducerIdResponseData()
                                .setProducerId(next.producerId())
                                .setProducerEpoch(next.epoch())
                        : initFailed(error(thrown, request.version() >= FIRST_INIT_VERSION_WITH_FENCED_ERROR)));
    }

    /** Without a transactional id there is no coordinator to find again. */
    private static Errors idError(Failure failure) {
        return failure.reason().isRetriable() || failure.reason() == ErrorReason.UNKNOWN_BROKER
                ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                : KafkaErrors.of(failure);
    }

    private static InitProducerIdResponseData initFailed(Errors error) {
        return new InitProducerIdResponseData().setErrorCode(error.code()).setProducerEpoch((short) -1);
    }

    private static CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
            KafkaRequest request, AddPartitionsToTxnRequestData body) {
        var response = new AddPartitionsToTxnResponseData();
        if (request.version() < FIRST_VERSION_WITH_SEVERAL_TRANSACTIONS) {
            var transaction = new TransactionIdentity(
                    body.v3AndBelowTransactionalId(), body.v3AndBelowProducerId(), body.v3AndBelowProducerEpoch());
            return addPartitions(request, transaction, body.v3AndBelowTopics())
                    .thenApply(response::setResultsByTopicV3AndBelow);
        }
        List<CompletableFuture<AddPartitionsToTxnResult>> results = new ArrayList<>();
        if (body.transactions().stream().anyMatch(AddPartitionsToTxnTransaction::verifyOnly)) {
            throw new InvalidRequestException("only Kafka brokers verify partitions; clear verify_only");
        }
        for (AddPartitionsToTxnTransaction each : body.transactions()) {
            var transaction = new TransactionIdentity(each.transactionalId(), each.producerId(), each.producerEpoch());
            results.add(addPartitions(request, transaction, each.topics())
                    .thenApply(topics -> new AddPartitionsToTxnResult()
                            .setTransactionalId(each.transactionalId())
                            .setTopicResults(topics)));
        }
        return Futures.all(results)
                .thenApply(all -> response.setResultsByTransaction(new AddPartitionsToTxnResultCollection(all)));
    }

    private static CompletableFuture<AddPartitionsToTxnTopicResultCollection> addPartitions(
            KafkaRequest request, TransactionIdentity transaction, Collection<AddPartitionsToTxnTopic> topics) {
        List<PartitionId> partitions = new ArrayList<>();
        topics.forEach(topic ->
                topic.partitions().forEach(index -> partitions.add(new PartitionId(topic.name(), index))));
        Set<PartitionId> missing = partitions.stream()
                .filter(partition -> !request.cluster().exists(partition))
                .collect(Collectors.toSet());
        return Futures.attempt(() -> {
                    for (AddPartitionsToTxnTopic topic : topics) {
                        if (TopicName.isInternal(topic.name())) {
                            TopicName.checkForUsers(topic.name());
                        }
                    }
                    return request.api()
                            .transactions()
                            .addPartitions(request, transaction, partitions)
                            .thenApply(_ -> Errors.NONE);
                })
                .exceptionally(thrown -> error(thrown, request.version() >= FIRST_VERSION_WITH_FENCED_ERROR))
                .thenApply(error -> {
                    var results = new AddPartitionsToTxnTopicResultCollection();
                    for (AddPartitionsToTxnTopic topic : topics) {
                        var result = new AddPartitionsToTxnTopicResult().setName(topic.name());
                        topic.partitions()
                                .forEach(index -> result.resultsByPartition()
                                        .add(new AddPartitionsToTxnPartitionResult()
                                                .setPartitionIndex(index)
                                                .setPartitionErrorCode(partitionError(
                                                                error, missing, new PartitionId(topic.name(), index))
                                                        .code())));
                        results.add(result);
                    }
                    return results;
                });
    }

    private static Errors partitionError(Errors error, Set<PartitionId> missing, PartitionId partition) {
        return error == Errors.UNKNOWN_TOPIC_OR_PARTITION && !missing.isEmpty() && !missing.contains(partition)
                ? Errors.OPERATION_NOT_ATTEMPTED
                : error;
    }

    private static CompletableFuture<AddOffsetsToTxnResponseData> addOffsets(
            KafkaRequest request, AddOffsetsToTxnRequestData body) {
        var transaction = new TransactionIdentity(body.transactionalId(), body.producerId(), body.producerEpoch());
        return request.api()
                .groups()
                .findCoordinator(request, body.groupId())
                .thenCompose(group -> request.api()
                        .transactions()
                        .addPartitions(
                                request, transaction, List.of(new PartitionId(GroupTopic.NAME, group.partition())))
                        .thenApply(_ -> Errors.NONE))
                .exceptionally(thrown -> error(thrown, request.version() >= FIRST_VERSION_WITH_FENCED_ERROR))
                .thenApply(error -> new AddOffsetsToTxnResponseData().setErrorCode(error.code()));
    }

    private static CompletableFuture<EndTxnResponseData> end(KafkaRequest request, EndTxnRequestData body) {
        var transaction = new TransactionIdentity(body.transactionalId(), body.producerId(), body.producerEpoch());
        boolean keepsEpoch = request.version() < FIRST_VERSION_OF_PROTOCOL_2;
        return request.api()
                .transactions()
                .end(request, new TransactionRequest.End(transaction, body.committed(), keepsEpoch))
                .handle((next, thrown) -> {
                    if (thrown == null) {
                        return new EndTxnResponseData()
                                .setProducerId(next.producerId())
                                .setProducerEpoch(next.epoch());
                    }
                    Failure failure = Futures.failure(thrown);
                    Errors error = failure.reason() == ErrorReason.TRANSACTION_ABORTED && !keepsEpoch
                            ? Errors.TRANSACTION_ABORTABLE
                            : error(failure, request.version() >= FIRST_VERSION_WITH_FENCED_ERROR);
                    return new EndTxnResponseData().setErrorCode(error.code());
                });
    }

    private static CompletableFuture<TxnOffsetCommitResponseData> commitOffsets(
            KafkaRequest request, TxnOffsetCommitRequestData body) {
        // The last offset of a repeated partition counts.
        Map<PartitionId, GroupRequest.Commit.Offset> offsets = new LinkedHashMap<>();
        int sizeBytes = body.groupId().length();
        for (TxnOffsetCommitRequestTopic topic : body.topics()) {
            TopicImage image = request.version() >= FIRST_VERSION_WITH_TOPIC_IDS
                    ? request.cluster().topic(topic.topicId())
                    : null;
            if (image == null && request.version() >= FIRST_VERSION_WITH_TOPIC_IDS) {
                return CompletableFuture.completedFuture(committed(body, Errors.UNKNOWN_TOPIC_ID));
            }
            for (TxnOffsetCommitRequestPartition partition : topic.partitions()) {
                String metadata = Objects.requireNonNullElse(partition.committedMetadata(), "");
                sizeBytes += OFFSET_BYTES + metadata.length();
                String name = image == null ? topic.name() : image.name();
                offsets.put(
                        new PartitionId(name, partition.partitionIndex()),
                        new GroupRequest.Commit.Offset(
                                        name,
                                        image == null ? null : image.id(),
                                        partition.partitionIndex(),
                                        partition.committedOffset(),
                                        partition.committedLeaderEpoch(),
                                        metadata)
                                .allowingNegative());
            }
        }
        var transaction = new TransactionIdentity(body.transactionalId(), body.producerId(), body.producerEpoch());
        var commit = new GroupRequest.Commit(
                body.groupId(),
                body.memberId(),
                Objects.requireNonNullElse(body.groupInstanceId(), ""),
                body.generationIdOrMemberEpoch(),
                0,
                List.copyOf(offsets.values()));
        return request.api()
                .offsets()
                .commitInTransaction(request, transaction, commit, sizeBytes)
                .thenApply(_ -> Errors.NONE)
                .exceptionally(thrown -> commitError(Futures.failure(thrown)))
                .thenApply(error -> committed(body, error));
    }

    private static TxnOffsetCommitResponseData committed(TxnOffsetCommitRequestData body, Errors error) {
        var response = new TxnOffsetCommitResponseData();
        for (TxnOffsetCommitRequestTopic topic : body.topics()) {
            var result =
                    new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
            topic.partitions()
                    .forEach(partition -> result.partitions()
                            .add(new TxnOffsetCommitResponsePartition()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setErrorCode(error.code())));
            response.topics().add(result);
        }
        return response;
    }

    private static Errors commitError(Failure failure) {
        return switch (failure.reason()) {
            case FENCED_MEMBER_EPOCH, STALE_MEMBER_EPOCH, PARTITION_NOT_OWNED -> Errors.ILLEGAL_GENERATION;
            case UNSTABLE_OFFSET -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            // As with Kafka. Kafka Streams recovers from this error, but shuts down after TRANSACTION_ABORTABLE.
            case TRANSACTION_ABORTED -> Errors.INVALID_PRODUCER_EPOCH;
            default -> KafkaErrors.coordinator(failure);
        };
    }

    private static Errors error(Throwable thrown, boolean knowsFenced) {
        return error(Futures.failure(thrown), knowsFenced);
    }

    /**
     * In version 1 of the protocol, a producer cannot learn the epoch that follows a timeout, so it counts as fenced.
     */
    private static Errors error(Failure failure, boolean knowsFenced) {
        return switch (failure.reason()) {
            case PRODUCER_FENCED, TRANSACTION_ABORTED ->
                knowsFenced ? Errors.PRODUCER_FENCED : Errors.INVALID_PRODUCER_EPOCH;
            case THROTTLED -> Errors.CONCURRENT_TRANSACTIONS;
            default -> KafkaErrors.coordinator(failure);
        };
    }
}
