package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** A minimal non-idempotent producer that sends raw calls to any broker and never retries. */
final class RawSender implements Client {
    private static final int BATCH = 2;
    private static final int TIMEOUT_MS = 3_000;

    private final int process;
    private final WorkloadContext context;
    private final AckLevel acks;
    private final RawCalls calls;
    private int turn;

    RawSender(int process, WorkloadContext context, AckLevel acks) {
        this.process = process;
        this.context = context;
        this.acks = acks;
        this.calls = new RawCalls(context.bootstrap(), process);
        this.turn = process;
    }

    @Override
    public void act() {
        TopicPartition partition =
                context.partitions().get(turn++ % context.partitions().size());
        long[] numbers = LongStream.generate(context.values()::getAndIncrement)
                .limit(BATCH)
                .toArray();
        RecordList.Builder records = RecordList.newBuilder();
        for (long number : numbers) {
            records.addRecords(Record.newBuilder().setValue(ByteString.copyFrom(RecordValue.encode(number))));
        }
        ProduceRequest produce = ProduceRequest.newBuilder()
                .setAcks(RawProduce.wire(acks))
                .setTimeoutMs(TIMEOUT_MS)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setRecords(records))
                .build();
        Request.Send request = new Request.Send(partition.toString(), acks, false, numbers);
        long operation = context.history().invoked(process, request);
        RawCalls.Outcome<ProduceResponse> outcome = calls.call(channel -> ProduceServiceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(2L * TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .produce(produce));
        switch (outcome) {
            case RawCalls.Outcome.Done<ProduceResponse>(ProduceResponse response) ->
                onResponse(operation, request, response.getResults(0));
            case RawCalls.Outcome.Failed<ProduceResponse>(FailedCall failure) -> onFailure(operation, request, failure);
        }
    }

    private void onResponse(long operation, Request.Send request, PartitionWriteResult result) {
        if (result.hasAppended()) {
            Appended appended = result.getAppended();
            context.history().succeeded(process, operation, request, RawProduce.sent(appended));
        } else {
            calls.switchBroker();
            onFailure(operation, request, FailedCall.of(result.getError()));
        }
    }

    private void onFailure(long operation, Request.Send request, FailedCall failure) {
        if (failure.isDefinite()) {
            context.history().rejected(process, operation, request, failure.reason());
        } else {
            context.history().unknown(process, operation, request, failure.reason());
        }
    }

    @Override
    public void crash() {
        close();
    }

    @Override
    public void close() {
        calls.close();
    }
}
