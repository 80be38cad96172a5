package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsResponse;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Commits and fetches offsets with raw calls. */
final class RawOffsets {
    private static final long DEADLINE_MS = 3_000;

    /**
     * @param member empty for a group without members, in which case epoch and sequence are 0
     * @param sequence increases with each of the member's commits
     */
    record CommitAttempt(
            String group, String member, long epoch, long sequence, TopicPartition partition, long offset) {
        static CommitAttempt withoutMember(String group, TopicPartition partition, long offset) {
            return new CommitAttempt(group, "", 0, 0, partition, offset);
        }
    }

    private RawOffsets() {}

    /** Returns the failure, or null on success. */
    static @Nullable FailedCall commit(RawCalls calls, CommitAttempt attempt) {
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(attempt.group())
                .setMemberId(attempt.member())
                .setMemberEpoch(attempt.epoch())
                .setCommitSequence(attempt.sequence())
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(RawProduce.wire(attempt.partition()))
                        .setOffset(attempt.offset()))
                .build();
        RawCalls.Outcome<CommitOffsetsResponse> outcome =
                calls.call(channel -> OffsetServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS)
                        .commitOffsets(request));
        return switch (outcome) {
            case RawCalls.Outcome.Done<CommitOffsetsResponse>(CommitOffsetsResponse response) ->
                response.getOffsets(0).hasError()
                        ? FailedCall.of(response.getOffsets(0).getError())
                        : null;
            case RawCalls.Outcome.Failed<CommitOffsetsResponse>(FailedCall failure) -> failure;
        };
    }

    /** Returns all committed offsets of a group. */
    static RawCalls.Outcome<Map<TopicPartition, Long>> committed(RawCalls calls, String group) {
        RawCalls.Outcome<FetchOffsetsResponse> outcome = calls.call(channel -> OffsetServiceGrpc.newBlockingStub(
                        channel)
                .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS)
                .fetchOffsets(FetchOffsetsRequest.newBuilder().setGroup(group).build()));
        return switch (outcome) {
            case RawCalls.Outcome.Failed<FetchOffsetsResponse>(FailedCall failure) ->
                new RawCalls.Outcome.Failed<>(failure);
            case RawCalls.Outcome.Done<FetchOffsetsResponse>(FetchOffsetsResponse response) -> {
                Map<TopicPartition, Long> offsets = new HashMap<>();
                for (FetchedOffset fetched : response.getOffsetsList()) {
                    if (fetched.hasOffset()) {
                        offsets.put(
                                new TopicPartition(
                                        fetched.getTarget().getTopic(),
                                        fetched.getTarget().getPartition()),
                                fetched.getOffset());
                    }
                }
                yield new RawCalls.Outcome.Done<>(offsets);
            }
        };
    }

    static Response.Offsets toHistory(Map<TopicPartition, Long> offsets) {
        Map<String, Long> names = new TreeMap<>();
        offsets.forEach((partition, offset) -> names.put(partition.toString(), offset));
        return new Response.Offsets(names);
    }
}
