package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.ResponseStream;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.routing.Forwarding;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BatchLimit;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Appends record batches to partitions. See {@link WriteValidation} for the threads that validate them. */
public final class ProduceApi {
    static final int MAX_WRITES = 4_096;

    /**
     * Delaying responses cannot slow down a client that does not wait for them, so beyond this delay its requests are
     * rejected.
     */
    private static final long MAX_QUOTA_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Supplies a batch once its partition is known to be led by this broker. */
    public interface Payload {
        /**
         * @param limit the size at which an encoder may stop early
         * @return one RecordBatch v2, which the caller must not modify afterwards
         */
        ByteBuffer batch(BatchLimit limit) throws FailureException;
    }

    /**
     * One batch for one partition.
     *
     * @param leaderEpoch the only leader epoch in which to append, or 0 for any
     * @param resume acknowledges the partition's earlier failure in a {@link ProduceSession}, so that writes are
     *     accepted again; false in any other request
     * @param acceptsUnknownProducer whether a producer without state in the partition may start at any sequence, as in
     *     Kafka. The batch may then repeat a forgotten one, or overtake the producer's first.
     */
    public record Write(
            PartitionId partition,
            Payload payload,
            int leaderEpoch,
            boolean resume,
            boolean acceptsUnknownProducer,
            WriteCondition condition) {
        public Write(PartitionId partition, Payload payload, int leaderEpoch, boolean resume) {
            this(partition, payload, leaderEpoch, resume, false, WriteCondition.NONE);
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

        void validate() throws FailureException {
            Failures.checkRange("the number of writes", writes.size(), 1, MAX_WRITES);
            if (transactionalId != null && acks != Acks.QUORUM) {
                throw FailureException.invalid(
                        "a transaction needs acks=all, so that no failover loses a part of it; set acks to QUORUM");
            }
            for (Write write : writes) {
                write.condition().validate(acks);
            }
            if (timeoutMs < 0) {
                throw FailureException.invalid(
                        "timeout_ms is " + timeoutMs + "; use 0 for the default or a positive number");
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
    }

    private final WritePath.Dependencies shared;
    private final ProducerIds producerIds;
    private final AccessControl accessControl;
    private final Quotas quotas;
    private final KeyPartitioner partitioner;

    public ProduceApi(
            PartitionRouter router,
            ProducerIds producerIds,
            WriteValidation validation,
            Admission admission,
            TopicAutoCreation topics,
            ByteBudget budget,
            MonotonicClock clock,
            AccessControl accessControl,
            Quotas quotas,
            Interception interception) {
        this.accessControl = accessControl;
        this.quotas = quotas;
        this.producerIds = producerIds;
        this.shared = new WritePath.Dependencies(router, validation, admission, topics, budget, clock, interception);
        this.partitioner = new KeyPartitioner(shared, accessControl);
    }

    public KeyPartitioner partitioner() {
        return partitioner;
    }

    /** Allocates an id for an idempotent producer, which starts at epoch 0. */
    public CompletableFuture<Long> initProducer(RequestContext context) {
        return accessControl.serve(context, access -> {
            // An id grants nothing. With it, a producer learns from its first write which topic it is denied.
            if (!access.mayDescribeSomeTopic()) {
                access.require(AclOperation.IDEMPOTENT_WRITE, Resource.CLUSTER);
            }
            return producerIds.next(access.owner());
        });
    }

    /**
     * Appends the batches, after creating unknown topics if that is enabled. Cancelling the request drops only those
     * that await {@link Admission}. The response to a principal over its quota is delayed. Fails with
     * {@code INVALID_REQUEST}, or with {@code THROTTLED} if the produce budget is exhausted or the principal is far
     * over its quota.
     *
     * @param forwarding sends the writes at the given positions to their leader; if null, they fail with
     *     {@code NOT_LEADER}
     * @return one result per write, in order
     */
    public CompletableFuture<List<Result<ProduceOutcome.Appended>>> produce(
            RequestContext context,
            Request request,
            @Nullable Forwarding<List<Integer>, ProduceOutcome.Appended> forwarding) {
        return accessControl.serve(context, access -> {
            request.validate();
            Quotas.Meter meter = quotas.meter(context, Quota.Direction.PRODUCE);
            long excessNanos = meter.delayNanos() - MAX_QUOTA_DELAY_NANOS;
            if (excessNanos > 0) {
                throw Failures.throttled("this principal is over its produce quota; nothing was written, send fewer"
                                + " concurrent requests")
                        .withRetryAfterMs(1 + TimeUnit.NANOSECONDS.toMillis(excessNanos))
                        .toException();
            }
            WritePath path = new WritePath(shared, context, meter);
            long deadlineNanos = path.deadlineNanos(request);
            if (!path.charge(request.sizeBytes())) {
                throw WritePath.overBudget().toException();
            }
            AtomicReference<@Nullable Throwable> lost = new AtomicReference<>();
            return path.prepareLater(access, request, true, true, forwarding, lost::set)
                    .thenCompose(prepared -> startAll(path, request.writes(), prepared))
                    .whenComplete((_, _) -> path.release(request.sizeBytes()))
                    .thenCompose(results -> lost.get() != null
                            ? CompletableFuture.failedFuture(lost.get())
                            : meter.awaitPaid((deadlineNanos - shared.clock().nanos()) / 2)
                                    .thenApply(_ -> results));
        });
    }

    private static CompletableFuture<List<Result<ProduceOutcome.Appended>>> startAll(
            WritePath path, List<Write> writes, List<WriteValidation.Prepared> prepared) {
        Map<PartitionId, WritePipeline> pipelines = new HashMap<>();
        List<CompletableFuture<Result<ProduceOutcome.Appended>>> results = new ArrayList<>(writes.size());
        for (int i = 0; i < writes.size(); i++) {
            CompletableFuture<ProduceOutcome> outcome = new CompletableFuture<>();
            results.add(outcome.thenApply(path::report));
            WritePipeline pipeline = pipelines.computeIfAbsent(writes.get(i).partition(), _ -> new WritePipeline());
            path.start(prepared.get(i), pipeline, outcome::complete);
        }
        return Futures.all(results);
    }

    /** Opens a pipelined session and asks the client for its first request. */
    public ProduceSession openSession(RequestContext context, ResponseStream stream, ProduceSession.Client client) {
        Quotas.Meter meter = quotas.meter(context, Quota.Direction.PRODUCE);
        return new ProduceSession(new WritePath(shared, context, meter), accessControl, meter, context, stream, client);
    }

    /** The time until the principal is within its produce quota again, in milliseconds; 0 if it is now. */
    public int throttleTimeMs(RequestContext context) {
        long delayNanos = quotas.meter(context, Quota.Direction.PRODUCE).delayNanos();
        return (int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toMillis(delayNanos));
    }
}
