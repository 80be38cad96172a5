package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.HashMap;
import java.util.Map;

/**
 * Commits end offsets for a group without members, like a consumer without lag, and fetches them. Sometimes a copy of
 * the previous commit follows a new one, and must have no effect.
 */
final class RawCommitter extends RawClient {
    private final Map<TopicPartition, RawOffsets.CommitAttempt> acknowledged = new HashMap<>();
    private long sequence;
    private int iteration;

    RawCommitter(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    @Override
    public void act() {
        RawOffsets offsets = new RawOffsets(this, context.group() + "-raw-" + process.number());
        if (iteration++ % 2 == 0) {
            commit(offsets, context.partition(iteration / 2));
        } else {
            fetch(offsets);
        }
    }

    private void commit(RawOffsets offsets, TopicPartition partition) {
        fetchEndOffset(
                partition,
                end -> {
                    var attempt = new RawOffsets.CommitAttempt("", 0, ++sequence, partition, end);
                    offsets.commit("", attempt, hasSucceeded -> {
                        RawOffsets.CommitAttempt earlier = hasSucceeded ? acknowledged.put(partition, attempt) : null;
                        if (earlier != null && random.chance(0.3)) {
                            offsets.repeat(earlier, this::endIteration);
                        } else {
                            endIteration();
                        }
                    });
                },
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
