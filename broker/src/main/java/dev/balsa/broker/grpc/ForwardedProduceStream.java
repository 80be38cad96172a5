package dev.balsa.broker.grpc;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.produce.ProduceStreamWatch;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.peer.protocol.GrpcErrors;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A produce stream whose writes may go to other brokers. It serves one request at a time as a unary produce, which
 * keeps the writes of a partition in order even if its leader changes. Thread-safe.
 */
final class ForwardedProduceStream implements StreamObserver<ProduceStreamRequest> {
    /** Estimated size of a failed partition, excluding the topic name. */
    private static final long PARTITION_BYTES = 256;

    /** Serves one request. */
    interface Producer {
        CompletableFuture<ProduceResponse> produce(ProduceRequest request) throws FailureException;
    }

    private final GrpcCall call;
    private final ServerCallStreamObserver<ProduceStreamResponse> responses;
    private final Producer producer;
    private final ProduceStreamWatch watch;
    private final Set<TopicPartition> failed = new HashSet<>();
    private boolean isServing;
    private boolean isWaitingForClient;
    private boolean isHalfClosed;
    private boolean isClosed;

    ForwardedProduceStream(
            GrpcCall call,
            ServerCallStreamObserver<ProduceStreamResponse> responses,
            ProduceApi api,
            Producer producer) {
        this.call = call;
        this.responses = responses;
        this.producer = producer;
        this.watch = api.watchStream(call, this::revoke);
        call.onReady(this::requestNextIfReady);
    }

    @Override
    public synchronized void onNext(ProduceStreamRequest request) {
        isServing = true;
        ProduceStreamResponse.Builder response =
                ProduceStreamResponse.newBuilder().setCorrelationId(request.getCorrelationId());
        ProduceRequest.Builder unary = ProduceRequest.newBuilder()
                .setAcks(request.getAcks())
                .setTimeoutMs(request.getTimeoutMs())
                .setTransactionalId(request.getTransactionalId());
        List<Integer> indexes = new ArrayList<>();
        for (int i = 0; i < request.getWritesCount(); i++) {
            PartitionWrite write = request.getWrites(i);
            if (write.getResume() && failed.remove(write.getTarget())) {
                call.memory().release(sizeBytes(write.getTarget()));
            }
            if (failed.contains(write.getTarget())) {
                Failure failure = Failure.of(
                        ErrorReason.STREAM_PARTITION_FAILED,
                        "an earlier batch of this partition failed; send it again with resume set");
                response.addResultsBuilder().setWriteIndex(i).setResult(rejected(write, failure));
            } else {
                unary.addWrites(write);
                indexes.add(i);
            }
        }
        CompletableFuture<ProduceResponse> served = indexes.isEmpty() && request.getWritesCount() > 0
                ? CompletableFuture.completedFuture(ProduceResponse.getDefaultInstance())
                : produce(unary.build());
        var _ = served.thenAccept(results -> respond(response, indexes, results))
                .exceptionally(thrown -> {
                    fail(Futures.failure(thrown));
                    return null;
                });
    }

    private CompletableFuture<ProduceResponse> produce(ProduceRequest request) {
        try {
            watch.onRequest(request.getWritesList().stream()
                    .map(write -> write.getTarget().getTopic()));
            return producer.produce(request);
        } catch (FailureException e) {
            if (!e.failure().reason().isRetriable()) {
                return CompletableFuture.failedFuture(e);
            }
            ProduceResponse.Builder response = ProduceResponse.newBuilder();
            request.getWritesList().forEach(write -> response.addResults(rejected(write, e.failure())));
            return CompletableFuture.completedFuture(response.build());
        }
    }

    private static PartitionWriteResult rejected(PartitionWrite write, Failure failure) {
        return PartitionWriteResult.newBuilder()
                .setTarget(write.getTarget())
                .setError(GrpcErrors.toPartitionError(failure))
                .build();
    }

    private synchronized void respond(
            ProduceStreamResponse.Builder response, List<Integer> indexes, ProduceResponse results) {
        if (isClosed) {
            return;
        }
        boolean isTracked = true;
        for (int i = 0; i < indexes.size(); i++) {
            PartitionWriteResult result = results.getResults(i);
            response.addResultsBuilder().setWriteIndex(indexes.get(i)).setResult(result);
            if (result.hasError() && failed.add(result.getTarget())) {
                isTracked &= call.memory().reserve(sizeBytes(result.getTarget()));
            }
        }
        isServing = false;
        responses.onNext(response.build());
        call.setStalled(true);
        if (!isTracked) {
            fail(Failure.of(
                    ErrorReason.THROTTLED,
                    "this broker has no memory to track more failed partitions of this stream; open a new one"));
        } else if (isHalfClosed) {
            onCompleted();
        } else {
            isWaitingForClient = true;
            requestNextIfReady();
        }
    }

    private static long sizeBytes(TopicPartition partition) {
        return PARTITION_BYTES + 2L * partition.getSerializedSize();
    }

    private synchronized void requestNextIfReady() {
        if (isWaitingForClient && call.isReady()) {
            isWaitingForClient = false;
            call.setStalled(false);
            responses.request(1);
        }
    }

    private synchronized void revoke(Failure failure) {
        fail(isServing ? failure.withOutcomeUnknown() : failure);
    }

    private synchronized void fail(Failure failure) {
        if (!isClosed) {
            isClosed = true;
            call.fail(failure.toException());
        }
    }

    @Override
    public synchronized void onError(Throwable thrown) {
        isClosed = true;
    }

    @Override
    public synchronized void onCompleted() {
        isHalfClosed = true;
        if (!isServing && !isClosed) {
            isClosed = true;
            call.complete();
        }
    }
}
