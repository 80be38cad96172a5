package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsResponse;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Commits and fetches one group's offsets for a {@link RawClient}. */
record RawOffsets(RawClient client, String group) {
    /**
     * @param memberId empty for a group without members, in which case the epoch is 0
     * @param sequence increases with each of the client's commits
     */
    record CommitAttempt(String memberId, long epoch, long sequence, TopicPartition partition, long offset) {}

    /**
     * Commits an offset and records the operation.
     *
     * @param member the member's name in the history, or empty
     * @param then receives whether it succeeded
     */
    void commit(String member, CommitAttempt attempt, Consumer<Boolean> then) {
        PendingOperation operation = client.invoke(
                new Request.Commit(group, member, Map.of(attempt.partition().toString(), attempt.offset()), false));
        Consumer<FailedCall> failed = failure -> {
            operation.failed(failure);
            then.accept(false);
        };
        client.call(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                request(attempt),
                response -> {
                    if (response.getOffsets(0).hasError()) {
                        failed.accept(FailedCall.of(response.getOffsets(0).getError()));
                    } else {
                        operation.succeeded(new Response.Done());
                        then.accept(true);
                    }
                },
                failed);
    }

    /** Sends a commit again without recording it, as if a copy of the request had been delayed. */
    void repeat(CommitAttempt attempt, Runnable then) {
        client.call(OffsetServiceGrpc.getCommitOffsetsMethod(), request(attempt), _ -> then.run(), _ -> then.run());
    }

    private CommitOffsetsRequest request(CommitAttempt attempt) {
        return CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(attempt.memberId())
                .setMemberEpoch(attempt.epoch())
                // Members go without, as the API allows, so that the order by membership is checked too.
                .setCommitterId(attempt.memberId().isEmpty() ? client.process.number() + 1L : 0)
                .setCommitSequence(attempt.sequence())
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(RawProduce.wire(attempt.partition()))
                        .setOffset(attempt.offset()))
                .build();
    }

    /** Fetches all committed offsets by partition name, without recording an operation. */
    void fetch(Consumer<Map<String, Long>> done, Consumer<FailedCall> failed) {
        client.call(
                OffsetServiceGrpc.getFetchOffsetsMethod(),
                FetchOffsetsRequest.newBuilder().setGroup(group).build(),
                response -> done.accept(offsets(response)),
                failed);
    }

    /**
     * Fetches the offsets with require_stable and records the operation.
     *
     * @param then receives whether it succeeded, which it does not while a transaction has an offset pending
     */
    void fetchStable(Consumer<Boolean> then) {
        FetchOffsetsRequest request = FetchOffsetsRequest.newBuilder()
                .setGroup(group)
                .setRequireStable(true)
                .addAllPartitions(client.context.partitions().stream()
                        .map(RawProduce::wire)
                        .toList())
                .build();
        PendingOperation operation = client.invoke(new Request.Committed(group, true));
        Consumer<FailedCall> failed = failure -> {
            operation.rejected(failure);
            then.accept(false);
        };
        client.call(
                OffsetServiceGrpc.getFetchOffsetsMethod(),
                request,
                response -> response.getOffsetsList().stream()
                        .filter(FetchedOffset::hasError)
                        .findFirst()
                        .ifPresentOrElse(unstable -> failed.accept(FailedCall.of(unstable.getError())), () -> {
                            operation.succeeded(new Response.Offsets(offsets(response)));
                            then.accept(true);
                        }),
                failed);
    }

    static Map<String, Long> offsets(FetchOffsetsResponse response) {
        Map<String, Long> offsets = new TreeMap<>();
        for (FetchedOffset fetched : response.getOffsetsList()) {
            if (fetched.hasOffset()) {
                TopicPartition partition = new TopicPartition(
                        fetched.getTarget().getTopic(), fetched.getTarget().getPartition());
                offsets.put(partition.toString(), fetched.getOffset());
            }
        }
        return offsets;
    }
}
