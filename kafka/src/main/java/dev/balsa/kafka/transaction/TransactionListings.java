package dev.balsa.kafka.transaction;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.transaction.TransactionApi;
import dev.balsa.broker.api.transaction.TransactionDescription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Lists and describes transactional ids for admin clients (KIP-664). */
public final class TransactionListings {
    private TransactionListings() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.DESCRIBE_TRANSACTIONS,
                                0,
                                0,
                                DescribeTransactionsRequestData.class,
                                TransactionListings::describe)
                        .onCoordinator(),
                ApiHandler.of(
                                ApiKeys.LIST_TRANSACTIONS,
                                0,
                                0,
                                ListTransactionsRequestData.class,
                                TransactionListings::list)
                        .onCoordinator()
                        .withNote("No filters by duration or pattern."));
    }

    private static CompletableFuture<DescribeTransactionsResponseData> describe(
            KafkaRequest request, DescribeTransactionsRequestData body) {
        return Futures.all(body.transactionalIds().stream()
                        .distinct()
                        .map(name -> describe(request, name))
                        .toList())
                .thenApply(new DescribeTransactionsResponseData()::setTransactionStates);
    }

    private static CompletableFuture<DescribeTransactionsResponseData.TransactionState> describe(
            KafkaRequest request, String name) {
        var result = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(name);
        return Futures.attempt(() -> request.api().transactions().describe(request, name))
                .handle((found, thrown) -> {
                    if (thrown != null) {
                        Failure failure = Futures.failure(thrown);
                        Errors error = failure.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID
                                ? Errors.TRANSACTIONAL_ID_NOT_FOUND
                                : KafkaErrors.coordinator(failure);
                        return result.setErrorCode(error.code());
                    }
                    Map<String, TopicData> topics = new TreeMap<>();
                    for (PartitionId partition : found.partitions()) {
                        topics.computeIfAbsent(partition.topic(), topic -> new TopicData().setTopic(topic))
                                .partitions()
                                .add(partition.partition());
                    }
                    result.topics().addAll(topics.values());
                    return result.setTransactionState(name(found.state()))
                            .setTransactionTimeoutMs(found.timeoutMs())
                            .setTransactionStartTimeMs(found.startedAtMs().orElse(-1))
                            .setProducerId(found.producer().producerId())
                            .setProducerEpoch(found.producer().epoch());
                });
    }

    private static CompletableFuture<ListTransactionsResponseData> list(
            KafkaRequest request, ListTransactionsRequestData body) {
        Set<TransactionDescription.State> states = EnumSet.allOf(TransactionDescription.State.class);
        if (!body.stateFilters().isEmpty()) {
            states.removeIf(state -> !body.stateFilters().contains(name(state)));
        }
        return addPages(
                request,
                new TransactionApi.ListQuery(states, ""),
                Set.copyOf(body.producerIdFilters()),
                new ListTransactionsResponseData());
    }

    /** The client asks every broker, so each lists only the ids that it coordinates. */
    private static CompletableFuture<ListTransactionsResponseData> addPages(
            KafkaRequest request,
            TransactionApi.ListQuery query,
            Set<Long> producerIds,
            ListTransactionsResponseData response) {
        return Futures.attempt(() -> request.api().transactions().list(request, query, true))
                .thenCompose(page -> {
                    for (TransactionDescription found : page.transactions()) {
                        if (producerIds.isEmpty()
                                || producerIds.contains(found.producer().producerId())) {
                            response.transactionStates()
                                    .add(new ListTransactionsResponseData.TransactionState()
                                            .setTransactionalId(found.transactionalId())
                                            .setProducerId(found.producer().producerId())
                                            .setTransactionState(name(found.state())));
                        }
                    }
                    return page.nextStartAfter().isEmpty()
                            ? CompletableFuture.completedFuture(response)
                            : addPages(
                                    request,
                                    new TransactionApi.ListQuery(query.states(), page.nextStartAfter()),
                                    producerIds,
                                    response);
                });
    }

    private static String name(TransactionDescription.State state) {
        return switch (state) {
            case EMPTY -> "Empty";
            case ONGOING -> "Ongoing";
            case PREPARE_COMMIT -> "PrepareCommit";
            case PREPARE_ABORT -> "PrepareAbort";
            case COMPLETE_COMMIT -> "CompleteCommit";
            case COMPLETE_ABORT -> "CompleteAbort";
        };
    }
}
