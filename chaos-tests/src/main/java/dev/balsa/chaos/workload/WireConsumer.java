package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;

/** Fetches from leaders, in sessions that the code of Kafka's own consumer maintains and verifies. */
abstract class WireConsumer extends WireClient {
    private static final int MAX_WAIT_MS = 50;
    /** Kafka's consumer throws for any other error, even a retriable one. */
    private static final Set<Errors> FETCH_ERRORS = Set.of(
            Errors.NOT_LEADER_OR_FOLLOWER,
            Errors.REPLICA_NOT_AVAILABLE,
            Errors.KAFKA_STORAGE_ERROR,
            Errors.OFFSET_NOT_AVAILABLE,
            Errors.FENCED_LEADER_EPOCH,
            Errors.UNKNOWN_LEADER_EPOCH,
            Errors.UNKNOWN_TOPIC_OR_PARTITION,
            Errors.UNKNOWN_TOPIC_ID,
            Errors.FETCH_SESSION_ID_NOT_FOUND,
            Errors.INVALID_FETCH_SESSION_EPOCH);

    /** What a Kafka client receives for a corrupt object, and for an unavailable object store. */
    private static final Set<Errors> STORE_ERRORS = Set.of(Errors.CORRUPT_MESSAGE, Errors.NOT_LEADER_OR_FOLLOWER);

    /** @param leaderEpoch that of the last batch, or -1 */
    record Position(long offset, int leaderEpoch) {}

    final Map<TopicPartition, Position> positions = new TreeMap<>();

    private final Map<String, FetchSessionHandler> sessions = new HashMap<>();
    private final FailingReads failingReads = new FailingReads();
    private final int partitionBytes = random.pick(List.of(4 << 10, 64 << 10));
    private int iteration;

    WireConsumer(Setup setup) {
        super(setup);
    }

    @Override
    boolean accepts(ApiKeys api, Errors error) {
        if (api != ApiKeys.FETCH) {
            return isRetriable(error);
        }
        // A member that ran during a rollback may have committed the position of a lost record.
        return FETCH_ERRORS.contains(error)
                || (error == Errors.CORRUPT_MESSAGE && setup.load().hasStoreFaults)
                || context.coverage()
                        .allows(
                                Allowance.ROLLED_BACK_OPERATION,
                                error == Errors.OFFSET_OUT_OF_RANGE
                                        && context.rollbacks().hasBegun());
    }

    /** Fetches the next partition, and the others of its leader. Passes those that had records. */
    final void fetch(Request.Poll poll, Consumer<List<TopicPartition>> then) {
        TopicPartition next = List.copyOf(positions.keySet()).get(iteration++ % positions.size());
        resolve(Route.to(next), leader -> fetch(leader, poll, then), () -> then.accept(List.of()));
    }

    private void fetch(String leader, Request.Poll poll, Consumer<List<TopicPartition>> then) {
        List<TopicPartition> partitions = positions.keySet().stream()
                .filter(partition -> endpoint(Route.to(partition)).equals(Optional.of(leader)))
                .toList();
        FetchSessionHandler session =
                sessions.computeIfAbsent(leader, _ -> new FetchSessionHandler(new LogContext(), 0));
        FetchSessionHandler.Builder wanted = session.newBuilder();
        for (TopicPartition partition : partitions) {
            wanted.add(
                    new org.apache.kafka.common.TopicPartition(partition.topic(), partition.partition()),
                    new FetchRequest.PartitionData(
                            topicId,
                            position(partition).offset(),
                            -1,
                            partitionBytes,
                            Optional.of(leaderEpoch(partition))));
        }
        var changes = wanted.build();
        short version = version(ApiKeys.FETCH);
        FetchRequest request = FetchRequest.Builder.forConsumer(version, MAX_WAIT_MS, 1, changes.toSend())
                .isolationLevel(poll.readCommitted() ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED)
                .metadata(changes.metadata())
                .removed(changes.toForget())
                .build(version);
        PendingOperation operation = invoke(poll);
        Consumer<Errors> failed = error -> {
            operation.unknown(failure(error, false));
            partitions.forEach(partition -> forget(Route.to(partition)));
            then.accept(List.of());
        };
        exchange(
                leader,
                request.data(),
                response -> {
                    FetchResponse fetched = (FetchResponse) response;
                    if (session.handleResponse(fetched, version)) {
                        then.accept(deliver(fetched.data(), partitions, poll.readCommitted(), operation));
                    } else if (fetched.error() == Errors.NONE) {
                        throw Invariant.KAFKA_ERRORS.violation(fetched + " has other partitions than " + request);
                    } else {
                        failed.accept(fetched.error());
                    }
                },
                () -> {
                    session.handleError(LOST.exception());
                    failed.accept(LOST);
                });
    }

    final Position position(TopicPartition partition) {
        return Objects.requireNonNull(positions.get(partition));
    }

    private List<TopicPartition> deliver(
            FetchResponseData response,
            List<TopicPartition> partitions,
            boolean readCommitted,
            PendingOperation operation) {
        List<Response.Batch> batches = new ArrayList<>();
        List<TopicPartition> advanced = new ArrayList<>();
        for (TopicPartition partition : partitions) {
            // An incremental response omits a partition that has no news.
            FetchResponseData.PartitionData data = response.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .filter(each -> each.partitionIndex() == partition.partition())
                    .findFirst()
                    .orElseGet(() -> new FetchResponseData.PartitionData().setHighWatermark(Response.NONE));
            if (data.errorCode() != Errors.NONE.code()) {
                if (setup.load().hasStoreFaults && STORE_ERRORS.contains(Errors.forCode(data.errorCode()))) {
                    failingReads.onStoreError(partition, process.nowMs());
                }
                forget(Route.to(partition));
                continue;
            }
            Position before = position(partition);
            Response.Batch batch = read(partition, data, readCommitted);
            if (batch.offsets().length > 0) {
                advanced.add(partition);
            }
            // An empty batch in the history says that the broker had nothing more.
            if (batch.offsets().length > 0
                    || (before.equals(position(partition))
                            && !failingReads.excusesEmptyResponse(partition, process.nowMs(), context.coverage()))) {
                batches.add(batch);
            }
        }
        operation.succeeded(new Response.Polled(batches));
        return advanced;
    }

    /** Skips markers, aborted batches and records before the position, as Kafka's consumer does. */
    private Response.Batch read(TopicPartition partition, FetchResponseData.PartitionData data, boolean readCommitted) {
        List<FetchResponseData.AbortedTransaction> aborted = new ArrayList<>();
        if (readCommitted && data.abortedTransactions() != null) {
            aborted.addAll(data.abortedTransactions());
        }
        LongStream.Builder offsets = LongStream.builder();
        LongStream.Builder values = LongStream.builder();
        for (var batch : FetchResponse.recordsOrFail(data).batches()) {
            Predicate<FetchResponseData.AbortedTransaction> covers =
                    one -> one.producerId() == batch.producerId() && one.firstOffset() <= batch.lastOffset();
            long fromOffset = position(partition).offset();
            for (var record : batch) {
                if (batch.isControlBatch()) {
                    aborted.removeIf(covers.and(_ -> ControlRecordType.parse(record.key()) == ControlRecordType.ABORT));
                } else if (record.offset() >= fromOffset
                        && !(batch.isTransactional() && aborted.stream().anyMatch(covers))) {
                    offsets.add(record.offset());
                    values.add(
                            record.hasValue()
                                    ? RecordValue.decode(Utils.toArray(record.value()))
                                    : Response.Batch.FOREIGN);
                }
            }
            positions.put(partition, new Position(batch.nextOffset(), batch.partitionLeaderEpoch()));
        }
        return new Response.Batch(
                partition.toString(),
                data.highWatermark(),
                offsets.build().toArray(),
                values.build().toArray());
    }
}
