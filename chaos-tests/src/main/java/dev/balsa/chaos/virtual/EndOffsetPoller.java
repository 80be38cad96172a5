package dev.balsa.chaos.virtual;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;

/** Polls the end offsets of partitions, which must cover all previously acknowledged records. */
final class EndOffsetPoller extends VirtualClient {
    private int turn;

    EndOffsetPoller(VirtualClientContext context, int number) {
        super(context, number);
    }

    @Override
    String load() {
        return "ends";
    }

    @Override
    VirtualClient successor(int other) {
        return new EndOffsetPoller(context, other);
    }

    @Override
    void act() {
        TopicPartition partition =
                context.partitions().get(turn++ % context.partitions().size());
        Request request = new Request.End(partition.toString());
        ListOffsetsRequest query = ListOffsetsRequest.newBuilder()
                .addPartitions(ListOffsetsPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setLatest(true))
                .build();
        long operation = context.history().invoked(number, request);
        call(
                FetchServiceGrpc.getListOffsetsMethod(),
                query,
                response -> onResponse(operation, request, response.getOffsets(0)),
                failure -> {
                    context.history().rejected(number, operation, request, failure.reason());
                    scheduleNext();
                });
    }

    private void onResponse(long operation, Request request, ListedOffset listed) {
        if (listed.hasOffset()) {
            context.history().succeeded(number, operation, request, new Response.EndOffset(listed.getOffset()));
        } else {
            switchBroker();
            context.history()
                    .rejected(number, operation, request, listed.getError().getReason());
        }
        scheduleNext();
    }
}
