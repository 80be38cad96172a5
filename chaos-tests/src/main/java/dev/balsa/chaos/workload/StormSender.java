package dev.balsa.chaos.workload;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that creates a retry storm: it repeatedly sends each batch to all brokers until one
 * acknowledges it, so duplicates arrive both concurrently and much later. The batch must appear in the log once.
 * Sequences are per partition, so it writes to only one. Abandoning a batch bumps the epoch, so that delayed copies
 * cannot be appended after later batches.
 */
final class StormSender implements Client {
    private static final int BATCH = 3;
    private static final int TIMEOUT_MS = 2_000;
    /** Interval between rounds. Copies from earlier rounds may still be in flight. */
    private static final long ROUND_MS = 150;

    private static final int MAX_ROUNDS = 40;

    private final int process;
    private final WorkloadContext context;
    private final TopicPartition partition;
    private final RawCalls calls;
    private @Nullable InitProducerResponse producer;
    private int epoch;
    private int sequence;

    StormSender(int process, WorkloadContext context) {
        this.process = process;
        this.context = context;
        this.partition = context.partitions().get(process % context.partitions().size());
        this.calls = new RawCalls(context.bootstrap(), process);
    }

    @Override
    public void act() {
        InitProducerResponse known = producer;
        if (known == null) {
            initProducer();
            return;
        }
        long[] numbers = LongStream.generate(context.values()::getAndIncrement)
                .limit(BATCH)
                .toArray();
        Request.Send request = new Request.Send(partition.toString(), AckLevel.ALL, true, numbers);
        ProduceRequest produce = request(known, numbers);
        long operation = context.history().invoked(process, request);
        Storm storm = new Storm();
        storm.run(produce);
        Appended appended = storm.appended;
        if (appended != null) {
            context.history().succeeded(process, operation, request, RawProduce.sent(appended));
            sequence = ProducerStamp.sequenceAfter(sequence, BATCH);
            return;
        }
        if (storm.isAllDefinite) {
            context.history().rejected(process, operation, request, storm.error);
        } else {
            context.history().unknown(process, operation, request, storm.error);
        }
        epoch++;
        sequence = 0;
    }

    private void initProducer() {
        RawCalls.Outcome<InitProducerResponse> outcome =
                calls.call(channel -> ProduceServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .initProducer(InitProducerRequest.getDefaultInstance()));
        if (outcome instanceof RawCalls.Outcome.Done<InitProducerResponse>(InitProducerResponse response)) {
            producer = response;
            epoch = response.getProducerEpoch();
        }
    }

    private ProduceRequest request(InitProducerResponse known, long[] numbers) {
        RecordBatchBuilder batch = new RecordBatchBuilder(1_024);
        for (long number : numbers) {
            batch.append(number, null, ByteBuffer.wrap(RecordValue.encode(number)), List.of());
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
        private @Nullable Appended appended;
        private boolean isAllDefinite = true;
        private String error = "no response";

        void run(ProduceRequest produce) {
            BlockingQueue<Future<ProduceResponse>> responses = new LinkedBlockingQueue<>();
            int inFlight = 0;
            for (int round = 0; round < MAX_ROUNDS && appended == null; round++) {
                for (Channel channel : calls.all()) {
                    ListenableFuture<ProduceResponse> copy = ProduceServiceGrpc.newFutureStub(channel)
                            .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .produce(produce);
                    copy.addListener(() -> responses.add(copy), Runnable::run);
                    inFlight++;
                }
                inFlight -= awaitResponses(responses, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ROUND_MS));
            }
            // A request still in flight may yet be written.
            isAllDefinite &= inFlight == 0;
        }

        /** Returns the number of responses received. */
        private int awaitResponses(BlockingQueue<Future<ProduceResponse>> responses, long untilNanos) {
            int received = 0;
            try {
                while (appended == null) {
                    Future<ProduceResponse> next = responses.poll(untilNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
                    if (next == null) {
                        return received;
                    }
                    received++;
                    onResponse(next);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return received;
        }

        private void onResponse(Future<ProduceResponse> response) throws InterruptedException {
            try {
                onResponse(response.get().getResults(0));
            } catch (ExecutionException e) {
                onFailure(
                        e.getCause() instanceof StatusRuntimeException status
                                ? FailedCall.of(status)
                                : new FailedCall(String.valueOf(e.getCause()), false));
            }
        }

        private void onResponse(PartitionWriteResult result) {
            if (result.hasAppended()) {
                appended = result.getAppended();
            } else {
                onFailure(FailedCall.of(result.getError()));
            }
        }

        private void onFailure(FailedCall failure) {
            error = failure.reason();
            isAllDefinite &= failure.isDefinite();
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
