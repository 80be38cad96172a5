package dev.balsa.kafka.produce;

import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.produce.ProduceSession;
import dev.balsa.broker.api.produce.WriteCondition;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.kafka.protocol.ClientSoftware;
import dev.balsa.kafka.protocol.KafkaConnection;
import dev.balsa.kafka.protocol.KafkaErrors;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Feeds one connection's Produce requests to a {@link ProduceSession}, which keeps overlapping requests in order and
 * applies backpressure. Its state is confined to the connection's event loop.
 */
final class ProduceStream implements ProduceSession.Client, ResponseStream {
    private static final class Pending {
        private final long id;
        private final ProduceApi.Request request;
        private final SortedMap<Integer, Result<ProduceOutcome.Appended>> results = new TreeMap<>();
        private final CompletableFuture<List<Result<ProduceOutcome.Appended>>> done = new CompletableFuture<>();

        Pending(long id, ProduceApi.Request request) {
            this.id = id;
            this.request = request;
        }
    }

    private final KafkaConnection connection;
    private final ProduceSession session;
    private final Queue<Pending> queued = new ArrayDeque<>();
    private final Map<Long, Pending> submitted = new HashMap<>();

    /** The partitions whose last write failed and will be retried. */
    private final Set<PartitionId> retrying = new HashSet<>();

    /** The partitions to which a producer has sent its first batch, without an acknowledgement so far. */
    private final Set<PartitionId> starting = new HashSet<>();

    private long nextId;
    private boolean permitted;

    /** The event loop's thread, while it submits requests. */
    private volatile @Nullable Thread submitter;

    private @Nullable Throwable failure;

    ProduceStream(ProduceApi api, KafkaConnection connection) {
        this.connection = connection;
        this.session = api.openSession(connection, this, this);
    }

    /** Returns one result per write, in order. */
    CompletableFuture<List<Result<ProduceOutcome.Appended>>> submit(ProduceApi.Request request) {
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        Pending pending = new Pending(nextId++, request);
        queued.add(pending);
        submitQueued();
        return pending.done;
    }

    private void submitQueued() {
        submitter = Thread.currentThread();
        while (permitted && !queued.isEmpty()) {
            Pending next = queued.remove();
            permitted = false;
            try {
                if (ClientSoftware.of(connection).recoversFromUnknownProducer()) {
                    session.submit(next.id, next.request, null);
                } else {
                    submitAcceptingUnknownProducers(next);
                }
                submitted.put(next.id, next);
            } catch (FailureException | RuntimeException e) {
                permitted = true;
                next.done.completeExceptionally(e);
            }
        }
        submitter = null;
    }

    /**
     * As in Kafka, a producer continues its sequence after its state has expired or its topic was created again. A
     * batch still cannot overtake the producer's first one on this connection.
     */
    private void submitAcceptingUnknownProducers(Pending next) throws FailureException {
        ProduceApi.Request request = next.request;
        List<ProduceApi.Write> writes = new ArrayList<>();
        List<PartitionId> started = new ArrayList<>();
        for (ProduceApi.Write write : request.writes()) {
            if (isFirstBatch(write)) {
                started.add(write.partition());
            }
            writes.add(new ProduceApi.Write(
                    write.partition(),
                    write.payload(),
                    write.leaderEpoch(),
                    write.resume(),
                    !starting.contains(write.partition()),
                    WriteCondition.NONE));
        }
        session.submit(
                next.id,
                new ProduceApi.Request(
                        writes, request.acks(), request.timeoutMs(), request.sizeBytes(), request.transactionalId()),
                null);
        // Only now, since the session limits the number of partitions.
        starting.addAll(started);
    }

    private static boolean isFirstBatch(ProduceApi.Write write) throws FailureException {
        try {
            RecordBatch batch = RecordBatch.of(write.payload().batch(BatchLimit.HIGHEST));
            return batch.hasProducerId() && batch.baseSequence() == 0;
        } catch (InvalidBatchException reportedByTheSession) {
            return false;
        }
    }

    @Override
    public void requestNext() {
        if (Thread.currentThread().equals(submitter)) {
            // A task would let Raft run between the requests of one read, and replicate and sync each of them alone.
            permitted = true;
            return;
        }
        connection.loop().execute(() -> {
            permitted = true;
            submitQueued();
        });
    }

    @Override
    public void send(long correlationId, List<ProduceSession.WriteResult> results) {
        connection.loop().execute(() -> {
            Pending pending = submitted.get(correlationId);
            if (pending == null) {
                return;
            }
            results.forEach(write -> pending.results.put(write.index(), track(write.partition(), write.result())));
            if (pending.results.size() == pending.request.writes().size()) {
                submitted.remove(correlationId);
                pending.done.complete(List.copyOf(pending.results.values()));
            }
        });
    }

    /**
     * If a producer's first batch fails, the partition does not know the producer of the second. Clients expect a gap
     * in the sequence there, and would take an unknown producer for lost state.
     */
    private Result<ProduceOutcome.Appended> track(PartitionId partition, Result<ProduceOutcome.Appended> result) {
        if (!(result instanceof Result.Failed<ProduceOutcome.Appended>(Failure cause))) {
            retrying.remove(partition);
            starting.remove(partition);
        } else if (cause.reason().isRetriable() || KafkaErrors.isInjected(cause)) {
            retrying.add(partition);
        } else if (cause.reason() == ErrorReason.UNKNOWN_PRODUCER && retrying.contains(partition)) {
            return new Result.Failed<>(Failure.of(ErrorReason.OUT_OF_ORDER_SEQUENCE, cause.message()));
        }
        return result;
    }

    /** The connection stops reading requests while responses are unread. */
    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void onReady(Runnable handler) {}

    @Override
    public void setStalled(boolean stalled) {}

    @Override
    public void complete() {
        connection.close("its produce session has ended");
    }

    /** The outcome of the writes in flight is unknown, which only a lost connection tells a Kafka producer. */
    @Override
    public void fail(Throwable error) {
        Failure cause = Futures.failure(error);
        connection.close(cause.message());
        connection.loop().execute(() -> {
            FailureException ended = cause.toException();
            failure = ended;
            Stream.concat(submitted.values().stream(), queued.stream())
                    .forEach(pending -> pending.done.completeExceptionally(ended));
            submitted.clear();
            queued.clear();
        });
    }
}
