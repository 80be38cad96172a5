package dev.balsa.kafka.transaction;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import dev.balsa.proto.v1.ListTransactionsRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TopicData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Lists and describes transactional ids for admin clients (KIP-664). */
public final class TransactionListings {
    /** Each read ends on the pool that serves all calls, whose queue one request must not fill. */
    private static final int MAX_IN_FLIGHT = 100;

    private static final Map<TransactionState, String> NAMES = Map.of(
            TransactionState.TRANSACTION_STATE_EMPTY, "Empty",
            TransactionState.TRANSACTION_STATE_ONGOING, "Ongoing",
            TransactionState.TRANSACTION_STATE_PREPARE_COMMIT, "PrepareCommit",
            TransactionState.TRANSACTION_STATE_PREPARE_ABORT, "PrepareAbort",
            TransactionState.TRANSACTION_STATE_COMPLETE_COMMIT, "CompleteCommit",
            TransactionState.TRANSACTION_STATE_COMPLETE_ABORT, "CompleteAbort");

    /** Kafka has these states too. */
    private static final Set<String> UNUSED_NAMES = Set.of("Dead", "PrepareEpochFence");

    /** A transaction in the response, without its id. */
    private static final int LISTED_BYTES = 64;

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
                                2,
                                ListTransactionsRequestData.class,
                                TransactionListings::list)
                        .withErrors(TransactionListings::listingError)
                        .withNote("The duration of an ended transaction counts from its end."));
    }

    /** The admin client repeats a listing only after COORDINATOR_LOAD_IN_PROGRESS. */
    private static Errors listingError(Failure failure) {
        return failure.reason() == ErrorReason.NO_LEADER || failure.reason() == ErrorReason.THROTTLED
                ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                : KafkaErrors.coordinator(failure);
    }

    private static CompletableFuture<DescribeTransactionsResponseData> describe(
            KafkaRequest request, DescribeTransactionsRequestData body) {
        List<Supplier<CompletableFuture<DescribeTransactionsResponseData.TransactionState>>> reads = new ArrayList<>();
        body.transactionalIds().stream().distinct().forEach(name -> reads.add(() -> describe(request, name)));
        return Chunks.run(reads, MAX_IN_FLIGHT).thenApply(new DescribeTransactionsResponseData()::setTransactionStates);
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
            // A transaction that is open in a partition which is not listed here counts as hanging.
            for (TopicPartition partition :
                    found.hasStartedAtMs() ? found.getPartitionsList() : found.getAwaitingMarkersList()) {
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
        ListTransactionsRequest.Builder query = ListTransactionsRequest.newBuilder()
                .setNoForward(true)
                .addAllProducerIds(body.producerIdFilters())
                .setIdPattern(Objects.requireNonNullElse(body.transactionalIdPattern(), ""));
        if (body.durationFilter() >= 0) {
            query.setOlderThanMs(body.durationFilter());
        }
        NAMES.forEach((state, name) -> {
            if (body.stateFilters().contains(name)) {
                query.addStates(state);
            }
        });
        if (!body.stateFilters().isEmpty() && query.getStatesCount() == 0) {
            // No transaction has this state, whereas an empty filter would match all.
            query.addStates(TransactionState.TRANSACTION_STATE_UNSPECIFIED);
        }
        List<String> unknown = body.stateFilters().stream()
                .filter(name -> !NAMES.containsValue(name) && !UNUSED_NAMES.contains(name))
                .distinct()
                .toList();
        return addPages(request, query.build(), new ListTransactionsResponseData().setUnknownStateFilters(unknown));
    }

    /** The client asks every broker, so each lists only the ids that it coordinates. */
    private static CompletableFuture<ListTransactionsResponseData> addPages(
            KafkaRequest request, ListTransactionsRequest query, ListTransactionsResponseData response) {

        return request.api().transactions().list(request, query).thenCompose(page -> {
            try {
                request.memory()
                        .reserveListing((long) LISTED_BYTES * page.getTransactionsCount() + page.getSerializedSize());
            } catch (FailureException e) {
                return CompletableFuture.failedFuture(e);
            }
            for (TransactionDescription found : page.getTransactionsList()) {

                response.transactionStates()
                        .add(new ListTransactionsResponseData.TransactionState()
                                .setTransactionalId(found.getTransactionalId())
                                .setProducerId(found.getProducerId())
                                .setTransactionState(name(found.getState())));
            }
            return page.getNextStartAfter().isEmpty()
                    ? CompletableFuture.completedFuture(response)
                    : addPages(
                            request,
                            query.toBuilder()
                                    .setStartAfter(page.getNextStartAfter())
                                    .build(),
                            response);
        });
    }

    private static String name(TransactionState state) {
        return NAMES.getOrDefault(state, "Unknown");
    }
}
