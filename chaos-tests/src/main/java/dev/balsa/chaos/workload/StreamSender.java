package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.IndexedWriteResult;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.simulation.engine.InvariantViolation;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A producer that pipelines batches for all partitions on produce streams, one stream per iteration, with or without
 * forwarding. After an error it resumes the partition. If idempotent, it resends its batches on the same and on later
 * streams. It throws {@link InvariantViolation} if a stream breaks the ordering rules of {@code ProduceStream}.
 */
public final class StreamSender extends RawClient {
    private static final int MAX_IN_FLIGHT = 5;
    private static final int MAX_REQUESTS = 16;
    private static final int MAX_PAUSE_MS = 200;

    /** The chance, before each request, that the client cancels the stream with its writes in flight. */
    private static final double CANCEL_CHANCE = 0.02;

    /** Streams without an acknowledgement after which the producer abandons a partition's batches. */
    private static final int MAX_FRUITLESS_STREAMS = 12;

    private record Batch(PendingOperation operation, PartitionWrite write) {}

    /** The state of a partition that outlasts a stream. */
    private static final class SendQueue {
        private final TopicPartition partition;

        /** Batches without an outcome, in the order of their first attempts. */
        private final List<Batch> open = new ArrayList<>();

        private int epoch;
        private int sequence;
        private int fruitlessStreams;

        SendQueue(TopicPartition partition) {
            this.partition = partition;
        }
    }

    /** @param mustFail whether it was sent without resume after the client had received an error */
    private record Attempt(long correlationId, int writeIndex, Batch batch, boolean mustFail) {}

    private final boolean isIdempotent;
    private final List<SendQueue> queues;
    private @Nullable InitProducerResponse producer;

    public StreamSender(ClientProcess process, WorkloadContext context, boolean isIdempotent) {
        super(process, context);
        this.isIdempotent = isIdempotent;
        this.queues = context.partitions().stream().map(SendQueue::new).toList();
    }

    @Override
    public void act() {
        if (isIdempotent && producer == null) {
            call(
                    ProduceServiceGrpc.getInitProducerMethod(),
                    InitProducerRequest.getDefaultInstance(),
                    response -> {
                        producer = response;
                        queues.forEach(queue -> queue.epoch = response.getProducerEpoch());
                        endIteration();
                    },
                    _ -> endIteration());
        } else {
            new Session().open();
        }
    }

    private Batch newBatch(SendQueue queue, AckLevel acks) {
        long[] values = context.nextValues(random.between(1, 3));
        PartitionWrite.Builder write = producer == null
                ? RawProduce.write(queue.partition, values)
                : RawProduce.write(
                        queue.partition,
                        new ProducerStamp(producer.getProducerId(), (short) queue.epoch, queue.sequence, false),
                        values);
        queue.sequence = ProducerStamp.sequenceAfter(queue.sequence, values.length);
        Batch batch = new Batch(
                invoke(new Request.Send(queue.partition.toString(), acks, isIdempotent, values)), write.build());
        queue.open.add(batch);
        return batch;
    }

    /** The state of a partition on one stream. */
    private final class Pipeline {
        private final SendQueue queue;
        private final Deque<Attempt> inFlight = new ArrayDeque<>();
        private boolean hasFailed;

        /** Whether a write since the last resume is known not to be in the log, so that no later one may be. */
        private boolean hasGap;

        Pipeline(SendQueue queue) {
            this.queue = queue;
        }

        void addWrite(ProduceStreamRequest.Builder request, AckLevel acks) {
            boolean resumes = hasFailed && inFlight.isEmpty() && random.chance(0.8);
            if (inFlight.size() == MAX_IN_FLIGHT || (hasFailed && !inFlight.isEmpty())) {
                return;
            }
            if (resumes) {
                hasFailed = false;
                hasGap = false;
            }
            Batch batch = queue.open.stream()
                    .filter(open -> inFlight.stream()
                            .noneMatch(attempt -> attempt.batch().equals(open)))
                    .findFirst()
                    .orElseGet(() -> newBatch(queue, acks));
            inFlight.add(new Attempt(request.getCorrelationId(), request.getWritesCount(), batch, hasFailed));
            // A wrong epoch fails one write in the middle of a pipeline.
            int leaderEpoch = random.chance(0.05) ? Integer.MAX_VALUE : 0;
            request.addWrites(batch.write().toBuilder().setResume(resumes).setLeaderEpoch(leaderEpoch));
        }

        void onResult(long correlationId, IndexedWriteResult indexed) {
            context.coverage().count(Invariant.PRODUCE_STREAM);
            Attempt attempt = inFlight.poll();
            if (attempt == null
                    || attempt.correlationId() != correlationId
                    || attempt.writeIndex() != indexed.getWriteIndex()) {
                throw violation("has a result out of order, for request " + correlationId);
            }
            PartitionWriteResult result = indexed.getResult();
            if (result.hasAppended()) {
                if (attempt.mustFail() || (hasGap && !result.getAppended().getDuplicate())) {
                    throw violation("accepted request " + correlationId + " after a failed write, without resume");
                }
                queue.open.remove(attempt.batch());
                queue.fruitlessStreams = 0;
                attempt.batch().operation().succeeded(RawProduce.sent(result.getAppended()));
                return;
            }
            FailedCall failure = FailedCall.of(result.getError());
            hasFailed = true;
            hasGap |= failure.isDefinite();
            if (!isIdempotent) {
                queue.open.remove(attempt.batch());
                attempt.batch().operation().failed(failure);
            }
        }

        void onClosed(FailedCall cause) {
            if (!queue.open.isEmpty() && (!isIdempotent || ++queue.fruitlessStreams == MAX_FRUITLESS_STREAMS)) {
                queue.open.forEach(batch -> batch.operation().unknown(cause));
                queue.open.clear();
                queue.epoch++;
                queue.sequence = 0;
                queue.fruitlessStreams = 0;
            }
        }

        InvariantViolation violation(String what) {
            return Invariant.PRODUCE_STREAM.violation(
                    "The stream of process " + process.number() + " to " + queue.partition + " " + what);
        }
    }

    /** One stream. */
    private final class Session implements StreamObserver<ProduceStreamResponse> {
        private final List<Pipeline> pipelines =
                queues.stream().map(Pipeline::new).toList();
        private final boolean forwards = random.chance(0.4);
        private final AckLevel acks = isIdempotent || random.chance(0.7) ? AckLevel.ALL : AckLevel.LEADER;
        private int requestsLeft = random.between(1, MAX_REQUESTS);
        private boolean isClosed;

        void open() {
            int broker = random.between(0, process.brokerCount() - 1);
            send(ClientCalls.asyncBidiStreamingCall(
                    process.newCall(broker, ProduceServiceGrpc.getProduceStreamMethod(), MAX_TIMEOUT_MS), this));
        }

        private void send(StreamObserver<ProduceStreamRequest> requests) {
            if (isClosed) {
                return;
            }
            if (random.chance(CANCEL_CHANCE)) {
                requests.onError(Status.CANCELLED.asException());
                return;
            }
            if (requestsLeft == 0) {
                requests.onCompleted();
                return;
            }
            ProduceStreamRequest.Builder request = ProduceStreamRequest.newBuilder()
                    .setCorrelationId(requestsLeft--)
                    .setForward(forwards)
                    .setAcks(RawProduce.wire(acks))
                    .setTimeoutMs(random.chance(0.2) ? random.between(1, 300) : RawProduce.TIMEOUT_MS);
            pipelines.stream().filter(_ -> random.chance(0.7)).forEach(pipeline -> pipeline.addWrite(request, acks));
            if (request.getWritesCount() > 0) {
                requests.onNext(request.build());
            }
            // Bursts fill the pipeline, and pauses let faults strike an open stream.
            process.schedule(random.chance(0.5) ? 0 : random.between(1, MAX_PAUSE_MS), () -> send(requests));
        }

        @Override
        public void onNext(ProduceStreamResponse response) {
            for (IndexedWriteResult result : response.getResultsList()) {
                pipelines
                        .get(result.getResult().getTarget().getPartition())
                        .onResult(response.getCorrelationId(), result);
            }
        }

        @Override
        public void onError(Throwable thrown) {
            close(new FailedCall(Status.fromThrowable(thrown).getCode().name(), false));
        }

        @Override
        public void onCompleted() {
            for (Pipeline pipeline : pipelines) {
                if (!pipeline.inFlight.isEmpty()) {
                    throw pipeline.violation("completed without the results of all writes");
                }
            }
            close(new FailedCall("no acknowledgement", false));
        }

        private void close(FailedCall cause) {
            isClosed = true;
            pipelines.forEach(pipeline -> pipeline.onClosed(cause));
            endIteration();
        }
    }
}
