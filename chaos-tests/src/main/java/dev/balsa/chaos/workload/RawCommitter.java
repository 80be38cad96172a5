package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;

/**
 * Commits and fetches offsets for a group without members. Such commits have no sequence number, so one with an unknown
 * outcome may be applied after a later one; the client then switches to a new group.
 */
final class RawCommitter extends RawClient {
    private int groups;
    private long nextOffset = 1;
    private int turn;

    RawCommitter(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        RawOffsets offsets = new RawOffsets(this, context.group() + "-raw-" + process.number() + "-" + groups);
        if (turn++ % 2 == 0) {
            commit(offsets, context.partition(turn / 2));
        } else {
            fetch(offsets);
        }
    }

    private void commit(RawOffsets offsets, TopicPartition partition) {
        offsets.commit("", new RawOffsets.CommitAttempt("", 0, 0, partition, nextOffset++), isOutcomeKnown -> {
            if (!isOutcomeKnown) {
                groups++;
            }
            endTurn();
        });
    }

    private void fetch(RawOffsets offsets) {
        PendingOperation operation = invoke(new Request.Committed(offsets.group()));
        offsets.fetch(
                committed -> {
                    operation.succeeded(new Response.Offsets(committed));
                    endTurn();
                },
                failure -> {
                    operation.rejected(failure);
                    endTurn();
                });
    }
}
