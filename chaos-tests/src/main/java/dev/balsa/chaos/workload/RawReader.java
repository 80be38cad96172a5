package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.client.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads partitions round-robin, each from the beginning. */
public class RawReader extends RawClient {
    private final List<TopicPartition> partitions;
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private int iteration;

    public RawReader(ClientProcess process, WorkloadContext context, List<TopicPartition> partitions) {
        super(process, context);
        this.partitions = List.copyOf(partitions);
        List<String> names = partitions.stream().map(TopicPartition::toString).toList();
        context.history().event(new HistoryEvent.Assigned(process.number(), names));
    }

    /** Returns the offset to fetch next. */
    protected final long position(TopicPartition partition) {
        return positions.getOrDefault(partition, 0L);
    }

    @Override
    public void act() {
        TopicPartition partition = partitions.get(iteration++ % partitions.size());
        poll(null, partition, position(partition), nextOffset -> {
            positions.put(partition, nextOffset);
            endIteration();
        });
    }
}
