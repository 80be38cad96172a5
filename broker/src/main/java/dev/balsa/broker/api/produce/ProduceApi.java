package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Appends record batches to partitions. See {@link WriteValidation} for the threads that validate them. */
public final class ProduceApi {
    private static final int MAX_WRITES = 4_096;
    private static final long MIN_TIMEOUT_NANOS = 1_000_000;

    /**
     * Delaying responses cannot slow down a client that does not wait for them, so beyond this delay its requests are
     * rejected.
     */
    private static final long MAX_QUOTA_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);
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
     * @param acceptsUnknownProducer whether a producer without state in the partition may start at any sequence, as in
     *     Kafka. The batch may then repeat a forgotten one, or overtake the producer's first.
     */
    public record Write(
            PartitionId partition, Payload payload, int leaderEpoch, boolean resume, boolean acceptsUnknownProducer) {
        public Write(PartitionId partition, Payload payload, int leaderEpoch, boolean resume) {
            this(partition, payload, leaderEpoch, resume, false);
        }

        /** Returns a write that charges its batch to a quota. Only the partition's leader obtains the batch. */
        Write chargedTo(Quotas.Meter meter, boolean resumes) {
            Payload charged = maxBatchBytes -> {
                ByteBuffer batch = payload.batch(maxBatchBytes);
                meter.charge(batch.remaining());
                return batch;
            };
            return new Write(partition, charged, leaderEpoch, resumes, acceptsUnknownProducer);
        }
    }

    /**
     * @param writes 1 to 4,096; writes to the same partition are appended in order
     * @param timeoutMs 0 for the default
     * @param sizeBytes the decoded size of the request, charged to the produce budget
     * @param transactionalId if not null, all batches must be transactional and {@code acks} must be all. Each
     *     partition registers with the transaction coordinator before it appends the first batch of a transaction.
     */
    public record Request(
            List<Write> writes,
            Acks acks,
            int timeoutMs,
            long sizeBytes,
            @Nullable String transactionalId) {
        /** A request outside any transaction. */
        public Request(List<Write> writes, Acks acks, int timeoutMs, long sizeBytes) {
            this(writes, acks, timeoutMs, sizeBytes, null);
        }

        void validate(int maxWrites) throws FailureException {
            Failures.checkRange("the number of writes", writes.size(), 1, maxWrites);
            if (transactionalId != null && acks != Acks.QUORUM) {
                throw Failures.invalid(
                                "a transaction needs acks=all, so that no failover loses a part of it; set acks to QUORUM")
                        .toException();
            }
            if (timeoutMs < 0) {
                throw Failures.invalid("timeout_ms is " + timeoutMs + "; use 0 for the default or a positive number")
                        .toException();
            }
        }

        /** Returns why the principal may not write to a topic in this request, or null. */
        @Nullable
        Failure denial(Access access, String topic) {
            Failure denial = transactionalId == null
                    ? null
                    : access.denial(AclOperation.WRITE, Resource.transactionalId(transactionalId));
            return denial == null ? access.denial(AclOperation.WRITE, Resource.topic(topic)) : denial;
        }

        long timeoutNanos(RequestContext context) {
            return timeoutMs == 0 ? context.timeoutNanos() : context.timeoutNanos(timeoutMs);
        }
    }

    private final PartitionRouter router;
    private final ProducerIds producerIds;
    private final WriteValidation validation;
    private final TopicAutoCreation topics;
    private final ByteBudget budget;
    private final MonotonicClock clock;
    private final AccessControl accessControl;
    private final Quotas quotas;

    public ProduceApi(
            PartitionRouter router,
            ProducerIds producerIds,
            WriteValidation validation,
            TopicAutoCreation topics,
            ByteBudget budget,
            MonotonicClock clock,
            AccessControl accessControl,
            Quotas quotas) {
        this.accessControl = accessControl;
        this.quotas = quotas;
        this.validation = validation;
        this.topics = topics;
        this.router = router;
        this.producerIds = producerIds;
        this.budget = budget;
        this.clock = clock;
    }

    /** Allocates an id for an idempotent producer, which starts at epoch 0. */
    public CompletableFuture<Long> initProducer(RequestContext context) {
        return Futures.attempt(() -> {
            Access access = accessControl.of(context);
            // An id grants nothing. With it, a producer learns from its first write which topic it is denied.
            if (!access.mayDescribeSomeTopic()) {
                access.require(AclOperation.IDEMPOTENT_WRITE, Resource.CLUSTER);
            }
            CompletableFuture<Long> id = new CompletableFuture<>();
            producerIds.next(id::complete, failure -> id.completeExceptionally(failure.toException()));
            return id;
        });
    }

    /**
     * Appends the batches, after creating unknown topics if that is enabled. Cancelling the request does not abort
     * them. The response to a principal over its quota is delayed.
     *
     * @param forwarding handles partitions led by other brokers; if null, they fail with {@code NOT_LEADER}
     * @return one result per write, in order
     * @throws FailureException {@code INVALID_REQUEST}, or {@code THROTTLED} if the produce budget is exhausted or the
     *     principal is far over its quota
     */
    public CompletableFuture<List<Result<ProduceOutcome.Appended>>> produce(
            RequestContext context, Request request, @Nullable Forwarding<ProduceOutcome.Appended> forwarding)
            throws FailureException {
        Access access = accessControl.of(context);
        request.validate(MAX_WRITES);
        Quotas.Meter meter = quotas.meter(context, Quota.Direction.PRODUCE);
        long excessNanos = meter.delayNanos() - MAX_QUOTA_DELAY_NANOS;
        if (excessNanos > 0) {
            throw Failures.throttled(
                            "this principal is over its produce quota; nothing was written, send fewer concurrent requests")
                    .withRetryAfterMs(1 + TimeUnit.NANOSECONDS.toMillis(excessNanos))
                    .toException();
        }
        long timeoutNanos = request.timeoutNanos(context);
        long deadlineNanos = clock.nanos() + timeoutNanos;
        ByteBudget.Share share = context.memory().produceShare();
        if (!budget.tryAcquire(share, request.sizeBytes())) {
            throw overBudget().toException();
        }
        try {
            List<String> names = request.writes().stream()
                    .map(write -> write.partition().topic())
                    .toList();
            return topics.ensure(access, access.isRestricted() ? creatable(access, names) : names)
                    .thenCompose(failures -> write(access, meter, request, forwarding, deadlineNanos)
                            .thenApply(results -> countErrors(explain(results, names, failures))))
                    .whenComplete((_, _) -> budget.release(share, request.sizeBytes()))
                    .thenCompose(results ->
                            meter.awaitPaid((deadlineNanos - clock.nanos()) / 2).thenApply(_ -> results));
        } catch (RuntimeException e) {
            budget.release(share, request.sizeBytes());
            throw e;
        }
    }

    private static List<String> creatable(Access access, List<String> names) {
        return names.stream()
                .distinct()
                .filter(name -> access.allows(AclOperation.WRITE, Resource.topic(name)) && access.mayCreateTopic(name))
                .toList();
    }

    private CompletableFuture<List<Result<ProduceOutcome.Appended>>> write(
            Access access,
            Quotas.Meter meter,
            Request request,
            @Nullable Forwarding<ProduceOutcome.Appended> forwarding,
            long deadlineNanos) {
        Map<PartitionId, WritePipeline> pipelines = new HashMap<>();
        TaskSequence sequence = validation.newSequence(access.context());
        RequestRegistration registration = validation.newRegistration(request, router, access);
        return router.fanOut(
                request.writes(),
                Write::partition,
                topic -> request.denial(access, topic),
                forwarding,
                Math.max(MIN_TIMEOUT_NANOS, deadlineNanos - clock.nanos()),
                (write, replica, onValue, onFailure) -> validation
                        .prepare(
                                // A request has no way to acknowledge the failure of one of its own writes.
                                write.chargedTo(meter, false), replica, request.acks(), deadlineNanos, registration)
                        .start(
                                sequence,
                                pipelines.computeIfAbsent(write.partition(), _ -> new WritePipeline()),
                                outcome -> result(outcome, router).match(onValue, onFailure)));
    }

    private <T> List<Result<T>> countErrors(List<Result<T>> results) {
        for (Result<T> result : results) {
            if (result instanceof Result.Failed<T>(Failure failure)) {
                router.observer().onProduceError(failure.reason());
            }
        }
        return results;
    }

    /** Replaces {@code UNKNOWN_TOPIC} with the reason why the topic was not created. */
    private static <T> List<Result<T>> explain(
            List<Result<T>> results, List<String> topics, Map<String, Failure> failures) {
        List<Result<T>> explained = new ArrayList<>(results);
        for (int i = 0; i < results.size(); i++) {
            Failure cause = failures.get(topics.get(i));
            if (cause != null
                    && results.get(i) instanceof Result.Failed<T>(Failure failure)
                    && failure.reason() == ErrorReason.UNKNOWN_TOPIC) {
                explained.set(i, new Result.Failed<>(cause));
            }
        }
        return explained;
    }

    /** Opens a pipelined session and asks the client for its first request. */
    public ProduceSession openSession(RequestContext context, ResponseStream stream, ProduceSession.Client client) {
        return new ProduceSession(
                router,
                validation,
                budget,
                clock,
                accessControl,
                quotas.meter(context, Quota.Direction.PRODUCE),
                context,
                stream,
                client);
    }

    /** The time until the principal is within its produce quota again, in milliseconds; 0 if it is now. */
    public int throttleTimeMs(RequestContext context) {
        long delayNanos = quotas.meter(context, Quota.Direction.PRODUCE).delayNanos();
        return (int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toMillis(delayNanos));
    }

    /**
     * Watches a stream that the front end serves as a series of requests instead of a session.
     *
     * @param onRevoked must end the stream; called on any thread
     */
    public ProduceStreamWatch watchStream(RequestContext context, Consumer<Failure> onRevoked) {
        return new ProduceStreamWatch(accessControl, context, onRevoked);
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
