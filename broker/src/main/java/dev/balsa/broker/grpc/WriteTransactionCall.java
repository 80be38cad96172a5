package dev.balsa.broker.grpc;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.produce.SplitWrite;
import dev.balsa.broker.api.transaction.TransactionMessages;
import dev.balsa.broker.api.transaction.TransactionWrite;
import dev.balsa.broker.coordinator.transaction.TransactionReply;
import dev.balsa.broker.coordinator.transaction.TransactionSettings;
import dev.balsa.broker.coordinator.transaction.WriteRequestId;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommittedWrite;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionOffsets;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Turns one {@code WriteTransaction} request into the produce and offset commit requests of its transaction. */
final class WriteTransactionCall implements TransactionWrite.Content {
    private static final int DIGEST_BYTES = 16;

    private final GrpcCall call;
    private final WriteTransactionRequest request;
    private final List<SplitWrite> split;
    private final List<PartitionWrite> parts;
    private final ProduceService produce;
    private final OffsetService offsets;

    WriteTransactionCall(
            GrpcCall call,
            WriteTransactionRequest request,
            List<SplitWrite> split,
            ProduceService produce,
            OffsetService offsets) {
        this.call = call;
        this.request = request;
        this.split = split;
        this.parts = SplitWrite.flatten(split);
        this.produce = produce;
        this.offsets = offsets;
    }

    /** @throws FailureException {@code INVALID_REQUEST} */
    static void validate(WriteTransactionRequest request) throws FailureException {
        if (request.getWritesCount() == 0 && !request.hasOffsets()) {
            throw FailureException.invalid("the request has neither writes nor offsets; add at least one");
        }
        if (request.hasOffsets() && request.getOffsets().getOffsetsCount() == 0) {
            throw FailureException.invalid("offsets is set and lists no offset; add one, or omit the field");
        }
        for (PartitionWrite write : request.getWritesList()) {
            if (write.getRecords().getRecordsCount() == 0
                    || write.hasProducer()
                    || write.getResume()
                    || write.hasExpectedEndOffset()
                    || !write.getTopicId().isEmpty()
                    || write.getLeaderEpoch() != 0) {
                throw FailureException.invalid(
                        "a write of WriteTransaction needs a target and at least one record; omit its other fields");
            }
        }
    }

    TransactionWrite request() {
        List<PartitionId> partitions = new ArrayList<>();
        parts.forEach(write -> partitions.add(CommonMessages.partition(write.getTarget())));
        // A write that could not be split is authorized too, but has no partition that could be a duplicate.
        Set<PartitionId> listed = new HashSet<>(partitions);
        for (SplitWrite write : split) {
            PartitionId target = CommonMessages.partition(write.original().getTarget());
            if (write.failure() != null && listed.add(target)) {
                partitions.add(target);
            }
        }
        List<Integer> counts = split.stream().map(SplitWrite::partitionCount).toList();
        WriteRequestId id = new WriteRequestId(
                request.getSequence(), digest(), counts.stream().allMatch(count -> count == 0) ? List.of() : counts);
        return new TransactionWrite(request.getTransactionalId(), id, partitions, request.getTimeoutMs(), this);
    }

    /** Covers what is written. It leaves out the member's identity, which may change between attempts. */
    private String digest() {
        WriteTransactionRequest.Builder content = WriteTransactionRequest.newBuilder()
                .addAllWrites(request.getWritesList())
                .setOffsets(request.getOffsets().toBuilder()
                        .clearMemberId()
                        .clearMemberEpoch()
                        .clearInstanceId());
        try (var out = new DigestOutputStream(OutputStream.nullOutputStream(), MessageDigest.getInstance("SHA-256"))) {
            content.build().writeTo(out);
            return HexFormat.of().formatHex(out.getMessageDigest().digest(), 0, DIGEST_BYTES);
        } catch (IOException | NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256, and the stream does no I/O", e);
        }
    }

    @Override
    public CompletableFuture<List<Long>> produce(TransactionIdentity transaction) {
        // Reported only now, because the coordinator first looks for an attempt that has committed.
        for (SplitWrite write : split) {
            if (write.failure() != null) {
                return Futures.failed(write.failure()
                        .with("topic", write.original().getTarget().getTopic()));
            }
        }
        if (request.getWritesCount() == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        ProducerSequence producer = ProducerSequence.newBuilder()
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.producerEpoch())
                .build();
        ProduceRequest.Builder writes = ProduceRequest.newBuilder()
                .setTransactionalId(transaction.transactionalId())
                .setTimeoutMs(timeoutMs());
        parts.forEach(write -> writes.addWrites(write.toBuilder().setProducer(producer)));
        return produce.produce(call, writes.build(), call.sizeBytes(request)).thenCompose(this::baseOffsets);
    }

    /** Fails with the error that a retry cannot cure, if there is one. */
    private CompletableFuture<List<Long>> baseOffsets(List<Result<ProduceOutcome.Appended>> results) {
        List<Long> baseOffsets = new ArrayList<>();
        List<Failure> failures = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            TopicPartition target = parts.get(i).getTarget();
            results.get(i)
                    .match(
                            appended -> baseOffsets.add(appended.baseOffset()),
                            failure -> failures.add(failure.with("topic", target.getTopic())
                                    .with("partition", Integer.toString(target.getPartition()))));
        }
        return failures.isEmpty()
                ? CompletableFuture.completedFuture(baseOffsets)
                : Futures.failed(Collections.min(
                        failures, Comparator.comparing(error -> error.reason().isRetriable())));
    }

    @Override
    public CompletableFuture<?> commitOffsets(TransactionIdentity transaction) {
        if (!request.hasOffsets()) {
            return CompletableFuture.completedFuture(true);
        }
        TransactionOffsets given = request.getOffsets();
        CommitOffsetsRequest commit = CommitOffsetsRequest.newBuilder()
                .setTransaction(TransactionMessages.message(transaction))
                .setGroup(given.getGroup())
                .addAllOffsets(given.getOffsetsList())
                .setMemberId(given.getMemberId())
                .setMemberEpoch(given.getMemberEpoch())
                .setInstanceId(given.getInstanceId())
                .build();
        return offsets.commitInTransaction(call, commit, call.timeoutNanos(timeoutMs()));
    }

    private int timeoutMs() {
        return request.getTimeoutMs() == 0 ? TransactionSettings.DEFAULT_WRITE_TIMEOUT_MS : request.getTimeoutMs();
    }

    WriteTransactionResponse response(TransactionReply.Written written) {
        WriteTransactionResponse.Builder response =
                WriteTransactionResponse.newBuilder().setDuplicate(written.isDuplicate());
        for (int i = 0; i < request.getWritesCount(); i++) {
            // The attempt that committed may have seen fewer partitions than this one.
            int count = written.partitionCounts().isEmpty()
                    ? 0
                    : written.partitionCounts().get(i);
            for (SplitWrite.Part part : SplitWrite.of(request.getWrites(i), count, request.getSequence())
                    .parts()) {
                PartitionWrite write = part.write();
                long baseOffset = written.baseOffsets().get(response.getWritesCount());
                response.addWrites(CommittedWrite.newBuilder()
                        .setTarget(CommonMessages.target(CommonMessages.partition(write.getTarget())))
                        .setWriteIndex(i)
                        .addAllRecordIndexes(part.recordIndexes())
                        .setBaseOffset(baseOffset)
                        .setLastOffset(baseOffset + write.getRecords().getRecordsCount() - 1));
            }
        }
        return response.build();
    }
}
