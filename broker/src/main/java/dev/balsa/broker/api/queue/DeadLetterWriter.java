package dev.balsa.broker.api.queue;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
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
import dev.balsa.broker.partition.queue.DeadLetter;
import dev.balsa.broker.partition.queue.DeadLetterSink;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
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
 * dead-letter topic, so that a redrive keeps their order. Thread-safe and non-blocking.
 */
public final class DeadLetterWriter implements DeadLetterSink {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Pending(DeadLetter letter, CompletableFuture<Void> written) {}

    private record Copy(BatchRecord record, int addedBytes, CompletableFuture<Void> written) {}

    private final DeliveryDependencies shared;
    private final ByteBudget budget;
    private final BatchValidator validator;

    /** By dead-letter topic and source partition. Bounded by the callers. */
    private final Map<PartitionId, List<Pending>> pending = new HashMap<>();

    /** All dead letters count as one connection. */
    private final ByteBudget.Share share;

    private final Executor executor;

    public DeadLetterWriter(DeliveryDependencies shared, ClientMemory memory) {
        this.shared = shared;
        var account = new MemoryAccount(memory, new ClientMemory.Shares());
        budget = memory.produce();
        share = account.produceShare();
        executor = shared.encoding().forConnectionOf(account);
        validator = new BatchValidator(shared.wallClock()::millis);
    }

    @Override
    public CompletableFuture<Void> write(DeadLetter letter) {
        var key = new PartitionId(letter.topic(), letter.source().partition());
        CompletableFuture<Void> written = new CompletableFuture<>();
        if (add(key, new Pending(letter, written))) {
            executor.execute(() -> flush(key, take(key)));
        }
        return written.exceptionallyCompose(thrown -> Futures.failed(explain(letter, Futures.failure(thrown))));
    }

    /** Returns whether the letter is the first of its key. */
    private synchronized boolean add(PartitionId key, Pending letter) {
        List<Pending> letters = pending.computeIfAbsent(key, _ -> new ArrayList<>());
        letters.add(letter);
        return letters.size() == 1;
    }

    private synchronized List<Pending> take(PartitionId key) {
        return Objects.requireNonNull(pending.remove(key));
    }

    private void flush(PartitionId key, List<Pending> letters) {
        try {
            var target = new PartitionId(
                    key.topic(), key.partition() % shared.router().partitionCount(key.topic()));
            RecordPacker packer = shared.packer(target);
            for (List<Copy> batch :
                    packer.divide(letters.stream().map(DeadLetterWriter::copy).toList(), Copy::record)) {
                var _ = send(target, packer, batch).whenComplete((_, thrown) -> {
                    for (Copy copy : batch) {
                        if (thrown == null) {
                            copy.written().complete(null);
                        } else {
                            copy.written().completeExceptionally(thrown);
                        }
                    }
                });
            }
        } catch (FailureException | RuntimeException e) {
            letters.forEach(letter -> letter.written().completeExceptionally(e));
        }
    }

    /** Replaces the reserved headers, so that a producer cannot choose where a redrive sends its record. */
    private static Copy copy(Pending pending) {
        BatchRecord original = pending.letter().record();
        List<BatchRecord.Header> added = DeadLetterHeaders.of(pending.letter());
        List<BatchRecord.Header> headers = new ArrayList<>(original.headers());
        headers.removeIf(header -> DeadLetterHeaders.isReserved(header.key()));
        headers.addAll(added);
        return new Copy(
                new BatchRecord(original.offset(), original.timestampMs(), original.key(), original.value(), headers),
                (int) RecordPacker.maxBytes(added),
                pending.written());
    }

    private CompletableFuture<?> send(PartitionId target, RecordPacker packer, List<Copy> copies) {
        List<BatchRecord> records = copies.stream().map(Copy::record).toList();
        long sizeBytes = records.stream().mapToLong(RecordPacker::maxBytes).sum();
        if (!budget.tryAcquire(share, sizeBytes)) {
            return Futures.failed(Failures.throttled("this broker has too many batches in flight; wait for them"));
        }
        int allowanceBytes = copies.getFirst().addedBytes();
        return Futures.of(() -> packer.encode(records))
                .thenCompose(batch -> shared.router().route(target) instanceof PartitionRouter.Target.Remote remote
                        ? shared.peers()
                                .appendDeadLetters(remote.leader().leaderId(), target, batch, allowanceBytes)
                                .thenRun(() -> {})
                        : append(target, batch, allowanceBytes))
                .whenComplete((_, _) -> budget.release(share, sizeBytes));
    }

    /**
     * Appends dead letters to a partition that this broker leads, and completes once they are committed.
     *
     * @param allowanceBytes the size of the added headers, which do not count toward {@code max.message.bytes}
     */
    public CompletableFuture<Void> append(PartitionId target, ByteBuffer batch, int allowanceBytes) {
        CompletableFuture<Void> committed = new CompletableFuture<>();
        long deadlineNanos = shared.clock().nanos() + TIMEOUT_NANOS;
        executor.execute(() -> {
            try {
                PartitionReplica replica = shared.router().localLeader(target);
                ProducePolicy policy = forDeadLetters(replica.producePolicy(), allowanceBytes);
                CheckedBatch checked = validator.validate(BatchValidator.parse(batch, policy), policy);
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
            throw Failures.invalid(
                            "compaction would delete dead letters that share a key; set its option cleanup.policy=delete")
                    .toException();
        }
        return new ProducePolicy(
                Math.clamp(policy.maxMessageBytes() + allowanceBytes, 0, Integer.MAX_VALUE),
                Math.clamp(policy.maxDecompressedBytes() + allowanceBytes, 0, Integer.MAX_VALUE),
                policy.replicaLimit(),
                policy.timestampType(),
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                policy.cleanup(),
                policy.compression());
    }

    private static Failure explain(DeadLetter letter, Failure cause) {
        boolean isRefused =
                cause.reason() == ErrorReason.RECORD_TOO_LARGE || cause.reason() == ErrorReason.INVALID_RECORD;
        return Failure.of(
                cause.reason(),
                "dead-letter topic " + TopicName.quoted(letter.topic()) + ": " + cause.message()
                        + (isRefused
                                ? "; or unset the group's dead-letter topic, which drops all unwritten dead letters"
                                : ""));
    }
}
