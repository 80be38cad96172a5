package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.Map;

/**
 * Commits and fetches offsets for a group without members. Such commits have no sequence number, so one with an unknown
 * outcome may be applied after a later one; the client then switches to a new group.
 */
final class RawCommitter implements Client {
    private final int process;
    private final WorkloadContext context;
    private final RawCalls calls;
    private int groups;
    private long next = 1;
    private int turn;

    RawCommitter(int process, WorkloadContext context) {
        this.process = process;
        this.context = context;
        this.calls = new RawCalls(context.bootstrap(), process);
    }

    private String group() {
        return context.group() + "-raw-" + process + "-" + groups;
    }

    @Override
    public void act() {
        TopicPartition partition =
                context.partitions().get(turn % context.partitions().size());
        if (turn++ % 2 == 0) {
            commit(partition);
        } else {
            fetchOffsets();
        }
    }

    private void commit(TopicPartition partition) {
        long offset = next++;
        Request request = new Request.Commit(group(), "", Map.of(partition.toString(), offset), false);
        long operation = context.history().invoked(process, request);
        FailedCall failure =
                RawOffsets.commit(calls, RawOffsets.CommitAttempt.withoutMember(group(), partition, offset));
        if (failure == null) {
            context.history().succeeded(process, operation, request, new Response.Done());
        } else if (failure.isDefinite()) {
            context.history().rejected(process, operation, request, failure.reason());
        } else {
            context.history().unknown(process, operation, request, failure.reason());
            groups++;
        }
    }

    private void fetchOffsets() {
        Request request = new Request.Committed(group());
        long operation = context.history().invoked(process, request);
        switch (RawOffsets.committed(calls, group())) {
            case RawCalls.Outcome.Done<Map<TopicPartition, Long>>(Map<TopicPartition, Long> offsets) ->
                context.history().succeeded(process, operation, request, RawOffsets.toHistory(offsets));
            case RawCalls.Outcome.Failed<Map<TopicPartition, Long>>(FailedCall failure) ->
                // Reads have no side effects, so the failure is definite.
                context.history().rejected(process, operation, request, failure.reason());
        }
    }

    @Override
    public void crash() {
        close();
    }

    @Override
    public void close() {
        calls.close();
    }
}
