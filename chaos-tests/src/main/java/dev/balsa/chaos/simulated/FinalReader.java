package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawReader;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.client.TopicPartition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a partition from the beginning up to its end offset at the time the reader starts. */
final class FinalReader extends RawReader {
    private final TopicPartition partition;
    private @Nullable Long end;
    private boolean isDrained;

    FinalReader(ClientProcess process, WorkloadContext context, TopicPartition partition) {
        super(process, context, List.of(partition));
        this.partition = partition;
    }

    boolean isDrained() {
        return isDrained;
    }

    @Override
    public void act() {
        Long known = end;
        if (known == null) {
            fetchEndOffset(
                    partition,
                    offset -> {
                        end = offset;
                        endIteration();
                    },
                    failure -> endIteration());
            return;
        }
        if (position(partition) < known) {
            super.act();
            return;
        }
        if (!isDrained) {
            isDrained = true;
            context.history().event(new HistoryEvent.Drained(partition.toString(), known));
        }
        endIteration();
    }
}
