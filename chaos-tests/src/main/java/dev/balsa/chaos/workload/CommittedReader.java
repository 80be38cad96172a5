package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import java.util.HashMap;
import java.util.Map;

/** Reads all partitions round-robin with read_committed, and now and then queries a last stable offset. */
final class CommittedReader extends RawClient {
    private static final double QUERY_CHANCE = 0.15;

    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private int iteration;

    CommittedReader(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(iteration++);
        if (random.chance(QUERY_CHANCE)) {
            queryStableOffset(partition, this::endIteration);
            return;
        }
        poll(
                partition,
                positions.getOrDefault(partition, 0L),
                new Request.Poll(null, true, Request.NO_TRANSACTION),
                nextOffset -> {
                    positions.put(partition, nextOffset);
                    endIteration();
                });
    }
}
