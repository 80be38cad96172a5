package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;

/** Polls the end offsets of partitions, which must cover all previously acknowledged records. */
final class EndOffsetPoller extends RawClient {
    private int iteration;

    EndOffsetPoller(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(iteration++);
        PendingOperation operation = invoke(new Request.End(partition.toString()));
        fetchEndOffset(
                partition,
                end -> {
                    operation.succeeded(new Response.EndOffset(end));
                    endIteration();
                },
                failure -> {
                    operation.rejected(failure);
                    endIteration();
                });
    }
}
