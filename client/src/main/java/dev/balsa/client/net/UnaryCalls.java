package dev.balsa.client.net;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Asynchronous unary RPCs whose results are delivered through an executor, usually an {@link Inbox}. */
public final class UnaryCalls {
    private final BrokerChannels channels;
    private final Executor owner;

    public UnaryCalls(BrokerChannels channels, Executor owner) {
        this.channels = channels;
        this.owner = owner;
    }

    /**
     * The result of a call.
     *
     * @param <R> the response type
     */
    public sealed interface Outcome<R> {
        /** @param <R> the response type */
        record Success<R>(R value) implements Outcome<R> {}

        /** @param <R> the response type */
        record Failed<R>(BrokerFailure failure) implements Outcome<R> {}
    }

    /**
     * Receives the result on the owner thread, exactly once.
     *
     * @param <R> the response type
     */
    @FunctionalInterface
    public interface Receiver<R> {
        void onComplete(Outcome<R> outcome);
    }

    /** Starts a call without blocking. It completes within {@code timeoutMs}. */
    public <Q, R> void start(
            String endpoint, MethodDescriptor<Q, R> method, Q request, long timeoutMs, Receiver<R> receiver) {
        ManagedChannel channel;
        try {
            channel = channels.get(endpoint);
        } catch (IllegalArgumentException e) {
            // A broker advertised a malformed address.
            BrokerFailure failure =
                    BrokerFailure.ofClient(Status.Code.UNAVAILABLE, "cannot connect: " + e.getMessage());
            owner.execute(() -> receiver.onComplete(new Outcome.Failed<>(failure)));
            return;
        }
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(Math.max(1, timeoutMs), TimeUnit.MILLISECONDS);
        ClientCalls.asyncUnaryCall(
                channel.newCall(method, options), request, new ResponseObserver<>(endpoint, channel, receiver));
    }

    private final class ResponseObserver<R> implements StreamObserver<R> {
        private final String endpoint;
        private final ManagedChannel channel;
        private final Receiver<R> receiver;
        private @Nullable R response;

        ResponseObserver(String endpoint, ManagedChannel channel, Receiver<R> receiver) {
            this.endpoint = endpoint;
            this.channel = channel;
            this.receiver = receiver;
        }

        @Override
        public void onNext(R value) {
            response = value;
        }

        @Override
        public void onError(Throwable error) {
            BrokerFailure failure = BrokerFailure.of(error);
            if (failure.needsNewConnection()) {
                channels.discard(endpoint, channel);
            }
            owner.execute(() -> receiver.onComplete(new Outcome.Failed<>(failure)));
        }

        @Override
        public void onCompleted() {
            R value = response;
            if (value == null) {
                onError(Status.INTERNAL
                        .withDescription("the call ended without a response")
                        .asRuntimeException());
            } else {
                owner.execute(() -> receiver.onComplete(new Outcome.Success<>(value)));
            }
        }
    }
}
