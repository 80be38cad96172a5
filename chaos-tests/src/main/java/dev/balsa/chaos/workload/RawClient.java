package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An event-driven client that runs both in the simulator and against real brokers. It uses only the generated method
 * descriptors, so that the client library's bugs and retries cannot mask a broker bug. It uses one broker until a call
 * fails, then switches to the next.
 *
 * <p>To keep simulation deterministic, a subclass must not block, and takes time and randomness from its process.
 */
public abstract class RawClient {
    /** No workload has a longer call timeout. */
    public static final long MAX_TIMEOUT_MS = 4_000;

    static final long TIMEOUT_MS = 3_000;

    private static final int FETCH_MAX_WAIT_MS = 20;
    private static final int FETCH_MAX_BYTES = 64 << 10;

    protected final ClientProcess process;
    protected final WorkloadContext context;
    protected final Randomness random;

    private int broker;

    protected RawClient(ClientProcess process, WorkloadContext context) {
        this.process = process;
        this.context = context;
        this.random = process.random();
        this.broker = process.number() % process.brokerCount();
    }

    /**
     * Starts an iteration of one operation, or a few related ones. The iteration must call {@link #endIteration} once,
     * in bounded time even if the cluster is down.
     */
    public abstract void act();

    /** Starts the last iteration of a client that shuts down gracefully. */
    public void shutDown() {
        endIteration();
    }

    protected final void endIteration() {
        process.onIterationEnded();
    }

    protected long timeoutMs() {
        return TIMEOUT_MS;
    }

    protected final void switchBroker() {
        broker = (broker + 1) % process.brokerCount();
    }

    /** Sends a request to the current broker and invokes exactly one of the callbacks. */
    protected final <Q, S> void call(
            MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Consumer<FailedCall> failed) {
        call(broker, method, request, done, failure -> {
            switchBroker();
            failed.accept(failure);
        });
    }

    /** Sends a request to the broker with this index and invokes exactly one of the callbacks. */
    protected final <Q, S> void call(
            int target, MethodDescriptor<Q, S> method, Q request, Consumer<S> done, Consumer<FailedCall> failed) {
        ClientCalls.asyncUnaryCall(process.newCall(target, method, timeoutMs()), request, new StreamObserver<>() {
            private @Nullable S response;

            @Override
            public void onNext(S value) {
                response = value;
            }

            @Override
            public void onError(Throwable thrown) {
                failed.accept(
                        thrown instanceof StatusRuntimeException status
                                ? FailedCall.of(status)
                                : new FailedCall(String.valueOf(thrown), false));
            }

            @Override
            public void onCompleted() {
                S given = response;
                if (given == null) {
                    failed.accept(new FailedCall("no response", false));
                } else {
                    done.accept(given);
                }
            }
        });
    }

    /** Records an invocation; call before sending the request. */
    final PendingOperation invoke(Request request) {
        return context.invoke(process.number(), request);
    }

    /**
     * Fetches from one partition and records the poll.
     *
     * @param group null if the partition is assigned manually
     * @param then receives the offset to fetch next, which is unchanged after a failure
     */
    final void poll(@Nullable String group, TopicPartition partition, long offset, LongConsumer then) {
        poll(partition, offset, new Request.Poll(group), then);
    }

    final void poll(TopicPartition partition, long offset, Request.Poll poll, LongConsumer then) {
        FetchRequest request = FetchRequest.newBuilder()
                .setIsolationLevel(isolation(poll.readCommitted()))
                .setMaxWaitMs(FETCH_MAX_WAIT_MS)
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset)
                        .setMaxBytes(FETCH_MAX_BYTES))
                .build();
        PendingOperation operation = invoke(poll);
        Consumer<FailedCall> failed = failure -> {
            operation.unknown(failure);
            then.accept(offset);
        };
        call(
                FetchServiceGrpc.getFetchMethod(),
                request,
                response -> {
                    FetchedPartition fetched = response.getPartitions(0);
                    if (fetched.hasError()) {
                        switchBroker();
                        failed.accept(FailedCall.of(fetched.getError()));
                    } else {
                        RawRead read = RawRead.of(fetched.getData(), offset);
                        operation.succeeded(new Response.Polled(List.of(read.batch(partition))));
                        then.accept(read.nextOffset());
                    }
                },
                failed);
    }

    /** Fetches the offset after the last committed record, without recording an operation. */
    protected final void fetchEndOffset(TopicPartition partition, LongConsumer done, Consumer<FailedCall> failed) {
        listLatest(partition, false, done, failed);
    }

    /** Fetches the last stable offset and records the operation. */
    final void queryStableOffset(TopicPartition partition, Runnable then) {
        PendingOperation operation = invoke(new Request.Stable(partition.toString()));
        listLatest(
                partition,
                true,
                offset -> {
                    operation.succeeded(new Response.EndOffset(offset));
                    then.run();
                },
                failure -> {
                    operation.rejected(failure);
                    then.run();
                });
    }

    static IsolationLevel isolation(boolean readCommitted) {
        return readCommitted
                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                : IsolationLevel.ISOLATION_LEVEL_UNSPECIFIED;
    }

    private void listLatest(
            TopicPartition partition, boolean readCommitted, LongConsumer done, Consumer<FailedCall> failed) {
        ListOffsetsRequest request = ListOffsetsRequest.newBuilder()
                .setIsolationLevel(isolation(readCommitted))
                .addPartitions(ListOffsetsPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setLatest(true))
                .build();
        call(
                FetchServiceGrpc.getListOffsetsMethod(),
                request,
                response -> {
                    ListedOffset listed = response.getOffsets(0);
                    if (listed.hasOffset()) {
                        done.accept(listed.getOffset());
                    } else {
                        switchBroker();
                        failed.accept(FailedCall.of(listed.getError()));
                    }
                },
                failed);
    }
}
