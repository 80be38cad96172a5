package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.chaos.workload.RawRead;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads partitions round-robin, each from the beginning. */
class PartitionReader extends VirtualClient {
    private static final int MAX_WAIT_MS = 20;
    private static final int MAX_BYTES = 64 << 10;

    private final List<TopicPartition> partitions;
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private int turn;

    PartitionReader(VirtualClientContext context, int number, List<TopicPartition> partitions) {
        super(context, number);
        this.partitions = partitions;
    }

    @Override
    String load() {
        return "raw-read";
    }

    @Override
    VirtualClient successor(int other) {
        return new PartitionReader(context, other, partitions);
    }

    @Override
    void start() {
        context.history()
                .event(new HistoryEvent.Assigned(
                        number,
                        partitions.stream().map(TopicPartition::toString).toList()));
        super.start();
    }

    final long position(TopicPartition partition) {
        return positions.getOrDefault(partition, 0L);
    }

    @Override
    void act() {
        TopicPartition partition = partitions.get(turn++ % partitions.size());
        long offset = position(partition);
        FetchRequest fetch = FetchRequest.newBuilder()
                .setMaxWaitMs(MAX_WAIT_MS)
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset)
                        .setMaxBytes(MAX_BYTES))
                .build();
        Request request = new Request.Poll(null);
        long operation = context.history().invoked(number, request);
        call(
                FetchServiceGrpc.getFetchMethod(),
                fetch,
                response -> onFetchResponse(operation, request, partition, response.getPartitions(0)),
                failure -> onFailure(operation, request, failure));
    }

    private void onFetchResponse(long operation, Request request, TopicPartition partition, FetchedPartition fetched) {
        if (fetched.hasError()) {
            switchBroker();
            onFailure(operation, request, FailedCall.of(fetched.getError()));
            return;
        }
        RawRead read = RawRead.of(fetched.getData(), position(partition));
        positions.put(partition, read.nextOffset());
        context.history().succeeded(number, operation, request, new Response.Polled(List.of(read.batch(partition))));
        scheduleNext();
    }

    private void onFailure(long operation, Request request, FailedCall failure) {
        context.history().unknown(number, operation, request, failure.reason());
        scheduleNext();
    }
}
