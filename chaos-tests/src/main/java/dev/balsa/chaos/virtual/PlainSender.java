package dev.balsa.chaos.virtual;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.chaos.workload.RecordValue;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;

/** A non-idempotent producer that never retries. */
final class PlainSender extends VirtualClient {
    private static final int TIMEOUT_MS = 2_000;

    private final AckLevel acks;
    private int turn;

    PlainSender(VirtualClientContext context, int number, AckLevel acks) {
        super(context, number);
        this.acks = acks;
        this.turn = number;
    }

    @Override
    String load() {
        return "raw-acks-" + acks.text();
    }

    @Override
    VirtualClient successor(int other) {
        return new PlainSender(context, other, acks);
    }

    @Override
    void act() {
        TopicPartition partition =
                context.partitions().get(turn++ % context.partitions().size());
        long[] numbers = context.numbers().take(random.between(1, 3));
        RecordList.Builder records = RecordList.newBuilder();
        for (long value : numbers) {
            records.addRecords(Record.newBuilder().setValue(ByteString.copyFrom(RecordValue.encode(value))));
        }
        ProduceRequest produce = ProduceRequest.newBuilder()
                .setAcks(RawProduce.wire(acks))
                .setTimeoutMs(TIMEOUT_MS)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setRecords(records))
                .build();
        Request.Send request = new Request.Send(partition.toString(), acks, false, numbers);
        long operation = context.history().invoked(number, request);
        call(
                ProduceServiceGrpc.getProduceMethod(),
                produce,
                response -> onResponse(operation, request, response.getResults(0)),
                failure -> onFailure(operation, request, failure));
    }

    private void onResponse(long operation, Request.Send request, PartitionWriteResult result) {
        if (result.hasAppended()) {
            context.history().succeeded(number, operation, request, RawProduce.sent(result.getAppended()));
            scheduleNext();
        } else {
            switchBroker();
            onFailure(operation, request, FailedCall.of(result.getError()));
        }
    }

    private void onFailure(long operation, Request.Send request, FailedCall failure) {
        if (failure.isDefinite()) {
            context.history().rejected(number, operation, request, failure.reason());
        } else {
            context.history().unknown(number, operation, request, failure.reason());
        }
        scheduleNext();
    }
}
