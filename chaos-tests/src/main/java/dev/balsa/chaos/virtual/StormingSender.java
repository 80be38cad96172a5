package dev.balsa.chaos.virtual;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.RawProduce;
import dev.balsa.chaos.workload.RecordValue;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that resends a batch, to one broker at a time or to all, until it is acknowledged. The batch
 * must appear in the log once. Sequences are per partition, so it writes to only one. Abandoning a batch bumps the
 * epoch, so that delayed copies cannot be appended after later batches.
 */
final class StormingSender extends VirtualClient {
    private static final int BATCH = 2;
    private static final int TIMEOUT_MS = 2_000;
    private static final int ROUND_MS = 150;
    private static final int MAX_ROUNDS = 60;

    private final TopicPartition partition;
    private @Nullable InitProducerResponse producer;
    private int epoch;
    private int sequence;

    StormingSender(VirtualClientContext context, int number) {
        super(context, number);
        this.partition = context.partitions().get(number % context.partitions().size());
    }

    @Override
    String load() {
        return "storm";
    }

    @Override
    VirtualClient successor(int other) {
        return new StormingSender(context, other);
    }

    @Override
    void act() {
        InitProducerResponse known = producer;
        if (known == null) {
            call(
                    ProduceServiceGrpc.getInitProducerMethod(),
                    InitProducerRequest.getDefaultInstance(),
                    response -> {
                        producer = response;
                        epoch = response.getProducerEpoch();
                        scheduleNext();
                    },
                    failure -> scheduleNext());
            return;
        }
        long[] numbers = context.numbers().take(BATCH);
        Request.Send request = new Request.Send(partition.toString(), AckLevel.ALL, true, numbers);
        new Storm(context.history().invoked(number, request), request, produce(known, numbers)).round();
    }

    private ProduceRequest produce(InitProducerResponse known, long[] numbers) {
        RecordBatchBuilder batch = new RecordBatchBuilder(1_024);
        for (long value : numbers) {
            batch.append(value, null, ByteBuffer.wrap(RecordValue.encode(value)), List.of());
        }
        ByteBuffer bytes = batch.build(new ProducerStamp(known.getProducerId(), (short) epoch, sequence, false));
        return ProduceRequest.newBuilder()
                .setAcks(RawProduce.wire(AckLevel.ALL))
                .setTimeoutMs(TIMEOUT_MS)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setEncodedBatch(ByteString.copyFrom(bytes)))
                .build();
    }

    /** All copies of one batch. */
    private final class Storm {
        private final long operation;
        private final Request.Send request;
        private final ProduceRequest produce;
        private final boolean isBroadcast = random.chance(0.5);
        private int rounds;
        private int inFlight;
        private boolean isAllDefinite = true;
        private boolean isDone;
        private String error = "no response";

        Storm(long operation, Request.Send request, ProduceRequest produce) {
            this.operation = operation;
            this.request = request;
            this.produce = produce;
        }

        void round() {
            if (isDone) {
                return;
            }
            if (rounds++ >= MAX_ROUNDS) {
                abandon();
                return;
            }
            int first = random.between(0, channelCount() - 1);
            for (int i = 0; i < (isBroadcast ? channelCount() : 1); i++) {
                inFlight++;
                call(
                        (first + i) % channelCount(),
                        ProduceServiceGrpc.getProduceMethod(),
                        produce,
                        response -> onResponse(response.getResults(0)),
                        this::onFailure);
            }
            process.in(VirtualRun.us(ROUND_MS), this::round);
        }

        private void onResponse(PartitionWriteResult result) {
            if (!result.hasAppended()) {
                onFailure(FailedCall.of(result.getError()));
                return;
            }
            inFlight--;
            if (!isDone) {
                isDone = true;
                context.history().succeeded(number, operation, request, RawProduce.sent(result.getAppended()));
                sequence = ProducerStamp.sequenceAfter(sequence, BATCH);
                scheduleNext();
            }
        }

        private void onFailure(FailedCall failure) {
            inFlight--;
            error = failure.reason();
            isAllDefinite &= failure.isDefinite();
        }

        private void abandon() {
            isDone = true;
            if (isAllDefinite && inFlight == 0) {
                context.history().rejected(number, operation, request, error);
            } else {
                context.history().unknown(number, operation, request, error);
            }
            epoch++;
            sequence = 0;
            scheduleNext();
        }
    }
}
