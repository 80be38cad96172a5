package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a partition from the beginning up to its end offset at the time the reader starts. */
final class FinalReader extends PartitionReader {
    private final TopicPartition partition;
    private @Nullable Long end;
    private boolean isDrained;

    FinalReader(VirtualClientContext context, int number, TopicPartition partition) {
        super(context, number, List.of(partition));
        this.partition = partition;
    }

    boolean isDrained() {
        return isDrained;
    }

    @Override
    String load() {
        return "final-read";
    }

    @Override
    void start() {
        // Joins no workload, since its operation count depends only on how much was written.
        context.history().event(new HistoryEvent.Assigned(number, List.of(partition.toString())));
        scheduleNext();
    }

    @Override
    long pauseUs() {
        return VirtualRun.us(1);
    }

    @Override
    void act() {
        Long known = end;
        if (known == null) {
            fetchEndOffset();
        } else if (position(partition) < known) {
            super.act();
        } else {
            isDrained = true;
            context.history().event(new HistoryEvent.Drained(partition.toString(), known));
        }
    }

    private void fetchEndOffset() {
        ListOffsetsRequest request = ListOffsetsRequest.newBuilder()
                .addPartitions(ListOffsetsPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setLatest(true))
                .build();
        call(
                FetchServiceGrpc.getListOffsetsMethod(),
                request,
                response -> {
                    if (response.getOffsets(0).hasOffset()) {
                        end = response.getOffsets(0).getOffset();
                    } else {
                        switchBroker();
                    }
                    scheduleNext();
                },
                failure -> scheduleNext());
    }
}
