package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;

/** Polls the end offsets of partitions, which must cover all previously acknowledged records. */
final class EndOffsetPoller extends RawClient {
    private int turn;

    EndOffsetPoller(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(turn++);
        PendingOperation operation = invoke(new Request.End(partition.toString()));
        fetchEndOffset(
                partition,
                end -> {
                    operation.succeeded(new Response.EndOffset(end));
                    endTurn();
                },
                failure -> {
                    operation.rejected(failure);
                    endTurn();
                });
    }
}
