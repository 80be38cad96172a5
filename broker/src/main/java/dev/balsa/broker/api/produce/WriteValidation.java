package dev.balsa.broker.api.produce;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.BatchValidator;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProducePath;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WallClock;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.raft.runtime.MonotonicClock;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Validates writes and hands them to their replicas in each caller's order. An uncompressed batch costs no more than
 * receiving it and is validated at once; one that needs a codec, or is large, on a pool. Thread-safe.
 */
public final class WriteValidation {
    /** A routed write that has not reached its replica yet. */
    record Prepared(boolean isExpensive, BiConsumer<WritePipeline, Consumer<ProduceOutcome>> action) {}

    private final ProducerIds producerIds;
    private final TransactionRegistrar registrar;
    private final BatchValidator validator;
    private final MonotonicClock clock;
    private final FairExecutor pool;
    private final RequestObserver observer;

    /** @param pool decompresses; its queue holds one task per connection with unvalidated batches */
    public WriteValidation(
            ProducerIds producerIds,
            TransactionRegistrar registrar,
            WallClock wallClock,
            MonotonicClock clock,
            Executor pool,
            RequestObserver observer) {
        this.producerIds = producerIds;
        this.registrar = registrar;
        this.validator = new BatchValidator(wallClock);
        this.clock = clock;
        this.pool = new FairExecutor(pool);
        this.observer = observer;
    }

    /** Creates the sequence for one request or produce session. */
    TaskSequence newSequence(RequestContext context) {
        return new TaskSequence(pool.forConnectionOf(context.memory()));
    }

    /** Returns null unless the request is transactional. */
    @Nullable
    RequestRegistration newRegistration(ProduceApi.Request request, PartitionRouter router, Access access) {
        String transactionalId = request.transactionalId();
        return transactionalId == null
                ? null
                : new RequestRegistration(
                        registrar,
                        router,
                        transactionalId,
                        request.writes().stream()
                                .map(ProduceApi.Write::partition)
                                .distinct()
                                .filter(partition ->
                                        access.allows(AclOperation.WRITE, Resource.topic(partition.topic())))
                                .toList());
    }

    /** Obtains the batch and charges it to the quota, which thus happens only at the partition's leader. */
    Prepared prepare(
            ProduceApi.Write write,
            Access access,
            String owner,
            Quotas.Meter meter,
            ByteBudget budget,
            CallerAdmission admission,
            PartitionReplica replica,
            Acks acks,
            long deadlineNanos,
            @Nullable RequestRegistration registration) {
        Failure otherTopic =
                PartitionRouter.topicMismatch(replica, write.condition().topicId());
        if (otherTopic != null) {
            return rejected(admission, replica, otherTopic, deadlineNanos);
        }
        try {
            ProducePolicy ofTopic = replica.producePolicy();
            ByteBuffer bytes = write.payload().batch(ofTopic.batchLimit());
            meter.charge(bytes.remaining());
            ProducePolicy policy = write.condition().isMirror()
                    ? ofTopic.forMirror(BatchValidator.parse(bytes).recordCount())
                    : ofTopic;
            RecordBatch batch = BatchValidator.parse(bytes, policy);
            BatchValidator.OriginCheck origins = policy.isMirrored() ? topic -> requireWritable(access, topic) : null;
            if (!BatchValidator.isExpensive(batch, policy)) {
                return accepted(
                        validator.validate(batch, policy, origins),
                        write,
                        owner,
                        admission,
                        replica,
                        acks,
                        deadlineNanos,
                        registration);
            }
            return new Prepared(
                    true,
                    (pipeline, done) -> validateOnPool(
                                    batch,
                                    budget,
                                    policy,
                                    origins,
                                    write,
                                    owner,
                                    admission,
                                    replica,
                                    acks,
                                    deadlineNanos,
                                    registration)
                            .action()
                            .accept(pipeline, done));
        } catch (FailureException e) {
            return rejected(admission, replica, e.failure(), deadlineNanos);
        }
    }

    /** A redrive sends a mirrored dead letter to its topic, so the mirror must be allowed to write there itself. */
    private static void requireWritable(Access access, String topic) throws FailureException {
        Failure denial = access.denial(AclOperation.WRITE, Resource.topic(topic));
        if (denial != null) {
            throw new FailureException(
                    denial.reason(),
                    "the batch has dead letters that a redrive would write to topic " + topic + ": "
                            + denial.message());
        }
    }

    private Prepared validateOnPool(
            RecordBatch batch,
            ByteBudget budget,
            ProducePolicy policy,
            BatchValidator.@Nullable OriginCheck origins,
            ProduceApi.Write write,
            String owner,
            CallerAdmission admission,
            PartitionReplica replica,
            Acks acks,
            long deadlineNanos,
            @Nullable RequestRegistration registration) {
        if (clock.nanos() - deadlineNanos >= 0) {
            return rejected(
                    admission,
                    replica,
                    ProducePath.throttled("the batch timed out before its validation"),
                    deadlineNanos);
        }
        try {
            CheckedBatch checked = validator.validate(batch, policy, origins);
            Prepared accepted = accepted(checked, write, owner, admission, replica, acks, deadlineNanos, registration);
            return checked.sizeBytes() > 2 * batch.sizeBytes()
                    ? chargeGrowth(accepted, budget, checked.sizeBytes() - batch.sizeBytes())
                    : accepted;
        } catch (FailureException | RuntimeException e) {
            return rejected(admission, replica, Futures.failure(e), deadlineNanos);
        }
    }

    /**
     * Charges a batch that recompression has made much larger than its request, until its outcome is known. It has a
     * share of its own, since the request may fill that of its connection.
     */
    private static Prepared chargeGrowth(Prepared write, ByteBudget budget, int bytes) throws FailureException {
        ByteBudget.Share share = new ByteBudget.Share();
        if (!budget.tryAcquire(share, bytes)) {
            throw WritePath.overBudget().toException();
        }
        return new Prepared(
                false,
                (pipeline, done) -> write.action().accept(pipeline, outcome -> {
                    budget.release(share, bytes);
                    done.accept(outcome);
                }));
    }

    private Prepared accepted(
            CheckedBatch batch,
            ProduceApi.Write write,
            String owner,
            CallerAdmission admission,
            PartitionReplica replica,
            Acks acks,
            long deadlineNanos,
            @Nullable RequestRegistration registration)
            throws FailureException {
        if (batch.isTransactional() != (registration != null)) {
            throw new FailureException(
                    ErrorReason.INVALID_RECORD,
                    batch.isTransactional()
                            ? "the batch is transactional, but the request has no transactional_id; set it, or clear that attribute"
                            : "the request has a transactional_id, but the batch is not transactional; set that attribute and the producer fields");
        }
        producerIds.check(batch);
        return new Prepared(
                false,
                (pipeline, done) -> admission.produce(
                        replica,
                        new ProduceWrite(
                                batch,
                                acks,
                                write.leaderEpoch(),
                                deadlineNanos,
                                pipeline,
                                write.resume(),
                                write.acceptsUnknownProducer(),
                                write.condition().endOffset(),
                                registration == null ? null : registration.of(replica),
                                owner,
                                observed(write, batch, acks, done))));
    }

    private Consumer<ProduceOutcome> observed(
            ProduceApi.Write write, CheckedBatch batch, Acks acks, Consumer<ProduceOutcome> done) {
        String topic = write.partition().topic();
        int records = batch.recordCount();
        int bytes = batch.sizeBytes();
        long startNanos = clock.nanos();
        return outcome -> {
            if (outcome instanceof ProduceOutcome.Appended appended && !appended.duplicate()) {
                observer.onProduced(topic, records, bytes, acks, clock.nanos() - startNanos);
            }
            done.accept(outcome);
        };
    }

    /** The rejection goes through the replica's queue, so that it does not fail earlier writes. */
    static Prepared rejected(CallerAdmission admission, PartitionReplica replica, Failure failure, long deadlineNanos) {
        return admission.inOrder(
                replica.partition(),
                new Prepared(false, (pipeline, done) -> replica.reject(pipeline, failure, deadlineNanos, done)));
    }

    /** Rejects a write to a partition that this broker does not lead, or that the principal may not write to. */
    static Prepared misrouted(Failure failure) {
        return new Prepared(false, (pipeline, done) -> {
            pipeline.fail();
            done.accept(new ProduceOutcome.Rejected(failure));
        });
    }
}
