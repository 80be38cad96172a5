package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.BatchValidator;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProducePolicy;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.queue.leader.DeadLetter;
import dev.balsa.broker.queue.leader.DeadLetterSink;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Writes the dead letters of the partitions that this broker leads. Those of one partition go to one partition of the
 * dead-letter topic, so that a redrive keeps their order. The leaders of both partitions check the rights of the
 * principal that has set the topic, and the write counts toward its quota. Thread-safe and non-blocking.
 */
public final class DeadLetterWriter implements DeadLetterSink {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** As for a Produce request. */
    private static final long MAX_QUOTA_DEBT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The queue whose records a batch of dead letters holds. */
    public record Origin(String group, String topic) {}

    private record Key(String group, PartitionId source, String topic) {}

    private record Pending(DeadLetter deadLetter, CompletableFuture<Void> written) {
        int addedBytes() {
            return (int) RecordBatcher.maxBytes(DeadLetterHeaders.of(deadLetter));
        }

        long maxBytes() {
            return (long) RecordBatcher.FRAMING_BYTES + deadLetter.sizeBytes() + addedBytes();
        }
    }

    private final DeliveryDependencies shared;
    private final DeadLetterRights rights;
    private final ByteBudget budget;
    private final BatchValidator validator;

    /** Bounded by the callers. */
    private final Map<Key, List<Pending>> pending = new HashMap<>();

    /** All dead letters count as one connection. */
    private final ByteBudget.Share share;

    /** Runs one task at a time, which keeps the order and bounds the decoded records to one batch. */
    private final Executor executor;

    public DeadLetterWriter(DeliveryDependencies shared, ClientMemory memory, AccessControl accessControl) {
        this.shared = shared;
        var account = new MemoryAccount(memory, new ClientMemory.Shares());
        rights = new DeadLetterRights(shared.metadata(), accessControl, account);
        budget = memory.produce();
        share = account.produceShare();
        executor = shared.encoding().forConnectionOf(account);
        validator = new BatchValidator(shared.wallClock()::millis);
    }

    public HealthCheck healthCheck() {
        return new DeadLetterHealth(rights);
    }

    @Override
    public CompletableFuture<Void> write(DeadLetter deadLetter) {
        var key = new Key(deadLetter.group(), deadLetter.source(), deadLetter.topic());
        CompletableFuture<Void> written = new CompletableFuture<>();
        if (add(key, new Pending(deadLetter, written))) {
            executor.execute(() -> flush(key, take(key)));
        }
        return written.exceptionallyCompose(thrown -> Futures.failed(explain(deadLetter, Futures.failure(thrown))));
    }

    /** Returns whether the dead letter is the first of its key. */
    private synchronized boolean add(Key key, Pending deadLetter) {
        List<Pending> deadLetters = pending.computeIfAbsent(key, _ -> new ArrayList<>());
        deadLetters.add(deadLetter);
        return deadLetters.size() == 1;
    }

    private synchronized List<Pending> take(Key key) {
        return Objects.requireNonNull(pending.remove(key));
    }

    private void flush(Key key, List<Pending> deadLetters) {
        try {
            var origin = new Origin(key.group(), key.source().topic());
            var _ = rights.authorize(origin, key.topic());
            var target = new PartitionId(
                    key.topic(), key.source().partition() % shared.router().partitionCount(key.topic()));
            RecordBatcher batcher = shared.batcher(target);
            for (List<Pending> batch : batcher.divide(deadLetters, Pending::maxBytes)) {
                var _ = send(origin, target, batcher, batch).whenComplete((_, thrown) -> {
                    for (Pending deadLetter : batch) {
                        if (thrown == null) {
                            deadLetter.written().complete(null);
                        } else {
                            deadLetter.written().completeExceptionally(thrown);
                        }
                    }
                });
            }
        } catch (FailureException | RuntimeException e) {
            deadLetters.forEach(deadLetter -> deadLetter.written().completeExceptionally(e));
        }
    }

    private CompletableFuture<?> send(
            Origin origin, PartitionId target, RecordBatcher batcher, List<Pending> deadLetters) {
        long sizeBytes = deadLetters.stream().mapToLong(Pending::maxBytes).sum();
        if (!budget.tryAcquire(share, sizeBytes)) {
            return Futures.failed(Failures.throttled("this broker has too many batches in flight; wait for them"));
        }
        int allowanceBytes = deadLetters.getFirst().addedBytes();
        return Futures.of(() -> batcher.encode(copies(deadLetters)))
                .thenCompose(batch -> shared.router().route(target) instanceof PartitionRouter.Target.Remote remote
                        ? shared.peers()
                                .appendDeadLetters(remote.leader().leaderId(), origin, target, batch, allowanceBytes)
                                .thenRun(() -> {})
                        : append(origin, target, batch, allowanceBytes))
                .whenComplete((_, _) -> budget.release(share, sizeBytes));
    }

    /** Replaces the reserved headers, so that a producer cannot choose where a redrive sends its record. */
    private static List<BatchRecord> copies(List<Pending> deadLetters) throws FailureException {
        List<BatchRecord> copies = new ArrayList<>();
        for (Pending pending : deadLetters) {
            BatchRecord original;
            try {
                original = pending.deadLetter().decode();
            } catch (InvalidBatchException e) {
                throw new FailureException(
                        ErrorReason.INVALID_RECORD, "the record cannot be decoded (" + e.getMessage() + ")");
            }
            List<BatchRecord.Header> headers = new ArrayList<>(original.headers());
            headers.removeIf(header -> DeadLetterHeaders.isReserved(header.key()));
            headers.addAll(DeadLetterHeaders.of(pending.deadLetter()));
            copies.add(new BatchRecord(
                    original.offset(), original.timestampMs(), original.key(), original.value(), headers));
        }
        return copies;
    }

    /**
     * Appends dead letters to a partition that this broker leads, and completes once they are committed.
     *
     * @param allowanceBytes the size of the added headers, which do not count toward {@code max.message.bytes}
     */
    CompletableFuture<Void> append(Origin origin, PartitionId target, ByteBuffer batch, int allowanceBytes) {
        CompletableFuture<Void> committed = new CompletableFuture<>();
        long deadlineNanos = shared.clock().nanos() + TIMEOUT_NANOS;
        executor.execute(() -> {
            try {
                Quotas.Meter meter =
                        shared.quotas().meter(rights.authorize(origin, target.topic()), Quota.Direction.PRODUCE);
                if (meter.delayNanos() > MAX_QUOTA_DEBT_NANOS) {
                    throw Failures.throttled(
                                    "the principal that has set it is over its produce quota; wait, or raise it with `balsa quota set`")
                            .toException();
                }
                PartitionReplica replica = shared.router().localLeader(target);
                ProducePolicy policy = forDeadLetters(replica.producePolicy(), allowanceBytes);
                int sizeBytes = batch.remaining();
                // A broker has replaced the origins that the records had.
                CheckedBatch checked = validator.validate(BatchValidator.parse(batch, policy), policy, _ -> {});
                meter.charge(sizeBytes);
                replica.produce(new ProduceWrite(
                        checked,
                        Acks.QUORUM,
                        /* leaderEpoch= */ 0,
                        deadlineNanos,
                        new WritePipeline(),
                        /* resume= */ false,
                        null,
                        outcome -> {
                            switch (outcome) {
                                case ProduceOutcome.Appended _ -> committed.complete(null);
                                case ProduceOutcome.Rejected(Failure failure) ->
                                    committed.completeExceptionally(failure.toException());
                            }
                        }));
            } catch (FailureException | RuntimeException e) {
                committed.completeExceptionally(e);
            }
        });
        return committed;
    }

    /** The timestamps come from a broker, so the limits for those of clients do not apply. */
    private static ProducePolicy forDeadLetters(ProducePolicy policy, long allowanceBytes) throws FailureException {
        if (policy.cleanup().compacts()) {
            throw FailureException.invalid(
                    "compaction would delete dead letters that share a key; set its option cleanup.policy=delete");
        }
        return new ProducePolicy(
                Math.clamp(policy.maxMessageBytes() + allowanceBytes, 0, Integer.MAX_VALUE),
                Math.clamp(policy.maxDecompressedBytes() + allowanceBytes, 0, Integer.MAX_VALUE),
                policy.replicaLimit(),
                policy.timestampType(),
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                policy.cleanup(),
                policy.compression(),
                /* isMirrored= */ false);
    }

    private static Failure explain(DeadLetter deadLetter, Failure cause) {
        boolean isRejected =
                cause.reason() == ErrorReason.RECORD_TOO_LARGE || cause.reason() == ErrorReason.INVALID_RECORD;
        return Failure.of(
                cause.reason(),
                "dead-letter topic " + TopicName.quoted(deadLetter.topic()) + ": " + cause.message()
                        + (isRejected
                                ? "; or unset the group's dead-letter topic, which drops all unwritten dead letters"
                                : ""));
    }
}
