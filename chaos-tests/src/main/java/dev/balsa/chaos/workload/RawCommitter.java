package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;

/**
 * Commits end offsets for a group without members, like a consumer without lag, and fetches them. Such commits have no
 * sequence number, so one with an unknown outcome may be applied after a later one; the client then switches to a new
 * group.
 */
final class RawCommitter extends RawClient {
    private int groups;

    private int iteration;

    RawCommitter(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        RawOffsets offsets = new RawOffsets(this, context.group() + "-raw-" + process.number() + "-" + groups);
        if (iteration++ % 2 == 0) {
            commit(offsets, context.partition(iteration / 2));
        } else {
            fetch(offsets);
        }
    }

    private void commit(RawOffsets offsets, TopicPartition partition) {
        fetchEndOffset(
                partition,
                end -> offsets.commit("", new RawOffsets.CommitAttempt("", 0, 0, partition, end), isOutcomeKnown -> {
                    if (context.coverage().allows(Allowance.LATE_COMMIT, !isOutcomeKnown)) {
                        groups++;
                    }
                    endIteration();
                }),
                _ -> endIteration());
    }

    private void fetch(RawOffsets offsets) {
        PendingOperation operation = invoke(new Request.Committed(offsets.group()));
        offsets.fetch(
                committed -> {
                    operation.succeeded(new Response.Offsets(committed));
                    endIteration();
                },
                failure -> {
                    operation.rejected(failure);
                    endIteration();
                });
    }
}
