package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.util.List;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Reads all partitions from the beginning, and now and then lists an end offset or a last stable offset. */
final class WireReader extends WireConsumer {
    private static final double QUERY_CHANCE = 0.15;

    private final boolean readCommitted;

    WireReader(Setup setup, boolean readCommitted) {
        super(setup);
        this.readCommitted = readCommitted;
        context.recordAssignment(process.number());
        context.partitions().forEach(partition -> positions.put(partition, new Position(0, -1)));
    }

    @Override
    void runIteration() {
        if (random.chance(QUERY_CHANCE)) {
            listLatest(random.pick(context.partitions()));
            return;
        }
        fetch(new Request.Poll(null, readCommitted, Request.NO_TRANSACTION, /* session= */ true), advanced -> {
            if (!advanced.isEmpty()) {
                setup.onProgress().run();
            }
            endIteration();
        });
    }

    private void listLatest(TopicPartition partition) {
        var topic = new ListOffsetsRequestData.ListOffsetsTopic().setName(partition.topic());
        topic.partitions()
                .add(new ListOffsetsRequestData.ListOffsetsPartition()
                        .setPartitionIndex(partition.partition())
                        .setCurrentLeaderEpoch(leaderEpoch(partition))
                        .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP));
        String name = partition.toString();
        PendingOperation operation = invoke(readCommitted ? new Request.Stable(name) : new Request.End(name));
        request(
                Route.to(partition),
                new ListOffsetsRequestData()
                        .setReplicaId(-1)
                        .setIsolationLevel((byte) (readCommitted ? 1 : 0))
                        .setTopics(List.of(topic)),
                ListOffsetsResponseData.class,
                response -> {
                    operation.succeeded(new Response.EndOffset(
                            response.topics().getFirst().partitions().getFirst().offset()));
                    endIteration();
                },
                error -> {
                    operation.rejected(failure(error, true));
                    endIteration();
                });
    }
}
