package dev.balsa.broker.api;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Appends record batches to partitions. Batches are validated on the calling thread. */
public final class ProduceApi {
    private static final int MAX_WRITES = 4_096;
    /** Supplies a batch once its partition is known to be led by this broker. */
    public interface Payload {
        /**
         * @param maxBatchBytes the batch size limit, at which an encoder may stop early
         * @return one RecordBatch v2, which the caller must not modify afterwards
         */
        ByteBuffer batch(int maxBatchBytes) throws FailureException;
    }
    /**
     * One batch for one partition.
     *
     * @param leaderEpoch the only leader epoch in which to append, or 0 for any
     * @param resume in a {@link ProduceSession}, acknowledges the partition's earlier failure so that writes are
     *     accepted again
     */
    public record Write(PartitionId partition, Payload payload, int leaderEpoch, boolean resume) {
        CheckedBatch validate(PartitionReplica replica, ProducerIds producerIds) throws FailureException {
            int maxBatchBytes = replica.settings().maxBatchBytes();
            CheckedBatch batch = CheckedBatch.of(payload.batch(maxBatchBytes), maxBatchBytes);
            producerIds.check(batch);
            return batch;
        }
    }
    /**
     * @param writes 1 to 4,096; writes to the same partition are appended in order
     * @param timeoutMs 0 for the default
     * @param sizeBytes the decoded size of the request, charged to the produce budget
     */
    public record Request(List<Write> writes, Acks acks, int timeoutMs, long sizeBytes) {
        void validate(int maxWrites) throws FailureException {
            Failures.checkRange("the number of writes", writes.size(), 1, maxWrites);
            if (timeoutMs < 0) {
                throw Failures.invalid("timeout_ms is " + timeoutMs + "; use 0 for the default or a positive number")
                        .toException();
            }
        }

        long timeoutNanos(RequestContext context) {
            return timeoutMs == 0 ? context.timeoutNanos() : context.timeoutNanos(timeoutMs);
        }
    }

    private final PartitionRouter router;
    private final ProducerIds producerIds;
    private final ByteBudget budget;
    private final MonotonicClock clock;

    public ProduceApi(PartitionRouter router, ProducerIds producerIds, ByteBudget budget, MonotonicClock clock) {
        this.router = router;
        this.producerIds = producerIds;
        this.budget = budget;
        this.clock = clock;
    }
    /** Allocates an id for an idempotent producer, which starts at epoch 0. */
    public CompletableFuture<Long> initProducer(RequestContext context) {
        CompletableFuture<Long> id = new CompletableFuture<>();
        producerIds.next(id::complete, failure -> id.completeExceptionally(failure.toException()));
        return id;
    }
    /**
     * Appends the batches. Cancelling the request does not abort them.
     *
     * @param forwarding handles partitions led by other brokers; if null, they fail with {@code NOT_LEADER}
     * @return one result per write, in order
     * @throws FailureException {@code INVALID_REQUEST}, or {@code THROTTLED} if the produce budget is exhausted
     */
    public CompletableFuture<List<Result<ProduceOutcome.Appended>>> produce(
            RequestContext context, Request request, @Nullable Forwarding<ProduceOutcome.Appended> forwarding)
            throws FailureException {
        request.validate(MAX_WRITES);
        long timeoutNanos = request.timeoutNanos(context);
        long deadlineNanos = clock.nanos() + timeoutNanos;
        ByteBudget.Share share = context.memory().produceShare();
        if (!budget.tryAcquire(share, request.sizeBytes())) {
            throw overBudget().toException();
        }
        Map<PartitionId, WritePipeline> queues = new HashMap<>();
        try {
            return router.<Write, ProduceOutcome.Appended>fanOut(
                            request.writes(),
                            Write::partition,
                            forwarding,
                            timeoutNanos,
                            (write, replica, onValue, onFailure) -> {
                                WritePipeline queue =
                                        queues.computeIfAbsent(write.partition(), _ -> new WritePipeline());
                                Consumer<ProduceOutcome> done =
                                        outcome -> result(outcome, router).match(onValue, onFailure);
                                try {
                                    replica.produce(new ProduceWrite(
                                            write.validate(replica, producerIds),
                                            request.acks(),
                                            write.leaderEpoch(),
                                            deadlineNanos,
                                            queue,
                                            false,
                                            done));
                                } catch (FailureException e) {
                                    queue.fail();
                                    onFailure.accept(e.failure());
                                }
                            })
                    .whenComplete((_, _) -> budget.release(share, request.sizeBytes()));
        } catch (RuntimeException e) {
            budget.release(share, request.sizeBytes());
            throw e;
        }
    }
    /** Opens a pipelined session and asks the client for its first request. */
    public ProduceSession openSession(RequestContext context, ResponseStream stream, ProduceSession.Client client) {
        return new ProduceSession(router, producerIds, budget, clock, context, stream, client);
    }

    static Result<ProduceOutcome.Appended> result(ProduceOutcome outcome, PartitionRouter router) {
        return switch (outcome) {
            case ProduceOutcome.Appended appended -> new Result.Ok<>(appended);
            case ProduceOutcome.Rejected(Failure failure) -> router.failed(failure);
        };
    }

    static Failure overBudget() {
        return Failures.throttled("this broker has too many batches in flight; nothing was written, try again shortly");
    }
}
