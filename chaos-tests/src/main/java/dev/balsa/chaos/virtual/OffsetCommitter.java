package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsResponse;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.Map;
import java.util.TreeMap;

/**
 * Commits and fetches offsets for a group without members. A commit with an unknown outcome may still be applied after
 * a later one, so the client then switches to a new group.
 */
final class OffsetCommitter extends VirtualClient {
    private int groups;
    private long next = 1;
    private int turn;

    OffsetCommitter(VirtualClientContext context, int number) {
        super(context, number);
    }

    @Override
    String load() {
        return "raw-commit";
    }

    @Override
    VirtualClient successor(int other) {
        return new OffsetCommitter(context, other);
    }

    private String group() {
        return "group-" + number + "-" + groups;
    }

    @Override
    void act() {
        if (turn++ % 2 == 0) {
            commit(context.partitions().get(turn / 2 % context.partitions().size()));
        } else {
            fetchOffsets();
        }
    }

    private void commit(TopicPartition partition) {
        long offset = next++;
        Request request = new Request.Commit(group(), "", Map.of(partition.toString(), offset), false);
        CommitOffsetsRequest commit = CommitOffsetsRequest.newBuilder()
                .setGroup(group())
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset))
                .build();
        long operation = context.history().invoked(number, request);
        call(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                commit,
                response -> onCommitResponse(operation, request, response),
                failure -> onFailure(operation, request, failure));
    }

    private void onCommitResponse(long operation, Request request, CommitOffsetsResponse response) {
        if (response.getOffsets(0).hasError()) {
            onFailure(operation, request, FailedCall.of(response.getOffsets(0).getError()));
        } else {
            context.history().succeeded(number, operation, request, new Response.Done());
            scheduleNext();
        }
    }

    private void onFailure(long operation, Request request, FailedCall failure) {
        if (failure.isDefinite()) {
            context.history().rejected(number, operation, request, failure.reason());
        } else {
            context.history().unknown(number, operation, request, failure.reason());
            groups++;
        }
        scheduleNext();
    }

    private void fetchOffsets() {
        Request request = new Request.Committed(group());
        long operation = context.history().invoked(number, request);
        call(
                OffsetServiceGrpc.getFetchOffsetsMethod(),
                FetchOffsetsRequest.newBuilder().setGroup(group()).build(),
                response -> {
                    context.history().succeeded(number, operation, request, offsets(response));
                    scheduleNext();
                },
                failure -> {
                    // Reads have no side effects, so the failure is definite.
                    context.history().rejected(number, operation, request, failure.reason());
                    scheduleNext();
                });
    }

    private static Response.Offsets offsets(FetchOffsetsResponse response) {
        Map<String, Long> offsets = new TreeMap<>();
        for (FetchedOffset fetched : response.getOffsetsList()) {
            if (fetched.hasOffset()) {
                TopicPartition partition = new TopicPartition(
                        fetched.getTarget().getTopic(), fetched.getTarget().getPartition());
                offsets.put(partition.toString(), fetched.getOffset());
            }
        }
        return new Response.Offsets(offsets);
    }
}
