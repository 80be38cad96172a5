package dev.balsa.kafka.transaction;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionState;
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
    private static final Map<TransactionState, String> NAMES = Map.of(
            TransactionState.TRANSACTION_STATE_EMPTY, "Empty",
            TransactionState.TRANSACTION_STATE_ONGOING, "Ongoing",
            TransactionState.TRANSACTION_STATE_PREPARE_COMMIT, "PrepareCommit",
            TransactionState.TRANSACTION_STATE_PREPARE_ABORT, "PrepareAbort",
            TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT, "CompleteCommit",
            TransactionState.TRANSACTION_STATE_COMPLETE_ABORT, "CompleteAbort");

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
        return request.api().transactions().describe(request, name).handle((found, thrown) -> {
            if (thrown != null) {
                Failure failure = Futures.failure(thrown);
                Errors error = failure.reason() == ErrorReason.UNKNOWN_TRANSACTIONAL_ID
                        ? Errors.TRANSACTIONAL_ID_NOT_FOUND
                        : KafkaErrors.coordinator(failure);
                return result.setErrorCode(error.code());
            }
            Map<String, TopicData> topics = new TreeMap<>();
            for (TopicPartition partition : found.getPartitionsList()) {
                topics.computeIfAbsent(partition.getTopic(), topic -> new TopicData().setTopic(topic))
                        .partitions()
                        .add(partition.getPartition());
            }
            result.topics().addAll(topics.values());
            return result.setTransactionState(name(found.getState()))
                    .setTransactionTimeoutMs(found.getTransactionTimeoutMs())
                    .setTransactionStartTimeMs(found.hasStartedAtMs() ? found.getStartedAtMs() : -1)
                    .setProducerId(found.getProducerId())
                    .setProducerEpoch((short) found.getProducerEpoch());
        });
    }

    private static CompletableFuture<ListTransactionsResponseData> list(
            KafkaRequest request, ListTransactionsRequestData body) {
        ListTransactionsRequest.Builder query =
                ListTransactionsRequest.newBuilder().setNoForward(true);
        NAMES.forEach((state, name) -> {
            if (body.stateFilters().contains(name)) {
                query.addStates(state);
            }
        });
        if (!body.stateFilters().isEmpty() && query.getStatesCount() == 0) {
            // No transaction has this state, whereas an empty filter would match all.
            query.addStates(TransactionState.TRANSACTION_STATE_UNSPECIFIED);
        }
        return addPages(
                request, query.build(), Set.copyOf(body.producerIdFilters()), new ListTransactionsResponseData());
    }

    /** The client asks every broker, so each lists only the ids that it coordinates. */
    private static CompletableFuture<ListTransactionsResponseData> addPages(
            KafkaRequest request,
            ListTransactionsRequest query,
            Set<Long> producerIds,
            ListTransactionsResponseData response) {
        return request.api().transactions().list(request, query).thenCompose(page -> {
            for (TransactionDescription found : page.getTransactionsList()) {
                if (producerIds.isEmpty() || producerIds.contains(found.getProducerId())) {
                    response.transactionStates()
                            .add(new ListTransactionsResponseData.TransactionState()
                                    .setTransactionalId(found.getTransactionalId())
                                    .setProducerId(found.getProducerId())
                                    .setTransactionState(name(found.getState())));
                }
            }
            return page.getNextStartAfter().isEmpty()
                    ? CompletableFuture.completedFuture(response)
                    : addPages(
                            request,
                            query.toBuilder()
                                    .setStartAfter(page.getNextStartAfter())
                                    .build(),
                            producerIds,
                            response);
        });
    }

    private static String name(TransactionState state) {
        return NAMES.getOrDefault(state, "Unknown");
    }
}
