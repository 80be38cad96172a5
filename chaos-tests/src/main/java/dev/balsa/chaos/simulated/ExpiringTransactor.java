package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.DescribeTransactionRequest;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A transactional producer that commits, aborts, abandons or stalls its transactions, and continues after any idle
 * time. Each time it has initialized its id again, it tries to commit as the former producer.
 */
final class ExpiringTransactor extends ExpiringClient {
    private static final double STALL_CHANCE = 0.15;
    private static final double ABANDON_CHANCE = 0.1;
    private static final double COMMIT_CHANCE = 0.6;

    private final ExpiringRecords records;
    private final String id;

    /** The identity of the current or next transaction; null before the first initialization. */
    private @Nullable TransactionalProducer producer;

    private boolean mustInitialize = true;
    private boolean mayHaveCommitted;

    /** The coordinator has stored a change of the id at this time or later. */
    private long usedMs;

    ExpiringTransactor(
            ClientProcess process, WorkloadContext context, ExpiryOracle expiry, ExpiringRecords records, String id) {
        super(process, context, expiry);
        this.records = records;
        this.id = id;
    }

    @Override
    void round() {
        if (mustInitialize) {
            initialize();
        } else {
            ExpiringRecords.Transaction transaction = records.begin(id);
            write(transaction, 0, size -> {
                usedMs = transaction.beganMs();
                long stallMs = random.chance(STALL_CHANCE)
                        ? random.between(1_000, 2 * expiry.options().producerMs())
                        : 0;
                pauseUntil(process.nowMs() + stallMs, () -> write(transaction, size, _ -> conclude(transaction)));
            });
        }
    }

    private void initialize() {
        long invokedMs = process.nowMs();
        ask(
                TransactionServiceGrpc.getInitTransactionsMethod(),
                InitTransactionsRequest.newBuilder()
                        .setTransactionalId(id)
                        .setTransactionTimeoutMs(random.pick(List.of(2_000, 12_000)))
                        .setInstanceId(new UUID(random.nextLong(), random.nextLong()).toString())
                        .build(),
                response -> {
                    TransactionalProducer former = mayHaveCommitted ? null : producer;
                    producer = identity(response.getProducerId(), response.getProducerEpoch());
                    usedMs = invokedMs;
                    mustInitialize = false;
                    mayHaveCommitted = false;
                    if (former == null) {
                        round();
                    } else {
                        commitInVain(
                                former, this::round, ErrorReason.PRODUCER_FENCED, ErrorReason.UNKNOWN_TRANSACTIONAL_ID);
                    }
                });
    }

    private TransactionalProducer identity(long producerId, int epoch) {
        return TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .build();
    }

    /** @param then receives the next sequence */
    private void write(ExpiringRecords.Transaction transaction, int sequence, IntConsumer then) {
        TransactionalProducer current = Objects.requireNonNull(producer);
        ExpiringRecords.Batch batch = records.newBatch(
                ProducerSequence.newBuilder()
                        .setProducerId(current.getProducerId())
                        .setProducerEpoch(current.getProducerEpoch())
                        .setBaseSequence(sequence)
                        .build(),
                random.between(1, 2),
                transaction);
        produce(
                batch.request(),
                appended -> {
                    records.onAcknowledged(batch, appended.getBaseOffset());
                    then.accept(sequence + batch.size());
                },
                failure -> {
                    if (failure.is(ErrorReason.UNKNOWN_PRODUCER) || failure.is(ErrorReason.OUT_OF_ORDER_SEQUENCE)) {
                        records.onSequenceLost(transaction);
                        end(transaction, false);
                    } else {
                        onFailure(transaction, failure);
                    }
                });
    }

    private void conclude(ExpiringRecords.Transaction transaction) {
        if (random.chance(ABANDON_CHANCE)) {
            startOver();
        } else {
            end(transaction, random.chance(COMMIT_CHANCE));
        }
    }

    private void end(ExpiringRecords.Transaction transaction, boolean commits) {
        long invokedMs = process.nowMs();
        mayHaveCommitted = commits;
        records.setOutcome(
                transaction, commits ? ExpiringRecords.Outcome.UNKNOWN : ExpiringRecords.Outcome.NOT_COMMITTED);
        ask(
                TransactionServiceGrpc.getEndTransactionMethod(),
                endRequest(Objects.requireNonNull(producer), commits),
                response -> {
                    if (commits) {
                        records.setOutcome(transaction, ExpiringRecords.Outcome.COMMITTED);
                        usedMs = invokedMs;
                    }
                    mayHaveCommitted = false;
                    producer = identity(response.getProducerId(), response.getProducerEpoch());
                    nextRound(expiry.options().transactionalIdMs());
                },
                failure -> onFailure(transaction, failure));
    }

    private void onFailure(ExpiringRecords.Transaction transaction, FailedCall failure) {
        if (failure.is(ErrorReason.TRANSACTION_ABORTED)) {
            end(transaction, false);
        } else if (failure.is(ErrorReason.UNKNOWN_TRANSACTIONAL_ID)) {
            expiry.onIdExpired(id + " is unknown", usedMs);
            startOver();
        } else if (failure.is(ErrorReason.PRODUCER_FENCED) || failure.is(ErrorReason.INVALID_TRANSACTION_STATE)) {
            startOver();
        }
    }

    private void startOver() {
        mustInitialize = true;
        nextRound(expiry.options().transactionalIdMs());
    }

    /** Sends a commit that must fail with one of these errors, unless a rollback has restored its producer. */
    private void commitInVain(TransactionalProducer former, Runnable then, ErrorReason... reasons) {
        context.coverage().count(Invariant.EXPIRING_TRANSACTIONS);
        ask(
                TransactionServiceGrpc.getEndTransactionMethod(),
                endRequest(former, true),
                _ -> {
                    if (!context.coverage()
                            .allows(
                                    Allowance.ROLLED_BACK_OPERATION,
                                    context.rollbacks().isActive())) {
                        throw Invariant.EXPIRING_TRANSACTIONS.violation(
                                "The fenced or expired epoch " + former.getProducerEpoch() + " of producer "
                                        + former.getProducerId() + " committed as " + id);
                    }
                },
                on(then, reasons));
    }

    private static EndTransactionRequest endRequest(TransactionalProducer identity, boolean commits) {
        return EndTransactionRequest.newBuilder()
                .setTransaction(identity)
                .setOutcome(
                        commits
                                ? TransactionOutcome.TRANSACTION_OUTCOME_COMMIT
                                : TransactionOutcome.TRANSACTION_OUTCOME_ABORT)
                .build();
    }

    @Override
    void awaitExpiry() {
        ask(
                TransactionServiceGrpc.getDescribeTransactionMethod(),
                DescribeTransactionRequest.newBuilder().setTransactionalId(id).build(),
                _ -> {},
                on(this::resume, ErrorReason.UNKNOWN_TRANSACTIONAL_ID));
    }

    private void resume() {
        expiry.onIdExpired(id + " is not described", usedMs);
        commitInVain(Objects.requireNonNull(producer), this::onExpired, ErrorReason.UNKNOWN_TRANSACTIONAL_ID);
    }
}
