package dev.balsa.client.net;

import dev.balsa.proto.v1.Reason;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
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

    public ClientNetwork network() {
        return channels.network();
    }

    public Connection connection(ClientNetwork.Route route) {
        return channels.get(route.endpoint());
    }

    /**
     * Starts a call to a leader or coordinator. The caller reports errors within the response to {@link
     * ClientNetwork#onFailure}.
     *
     * @return cancels the call
     */
    public <Q, R> Runnable start(
            ClientNetwork.Route route, MethodDescriptor<Q, R> method, Q request, long timeoutMs, Receiver<R> receiver) {
        if (!route.isForwarded()) {
            return start(route.endpoint(), method, request, timeoutMs, receiver);
        }
        if (Forwarding.needsSession(request)) {
            Reason reason = Reason.REASON_FETCH_SESSION_NOT_FOUND;
            String message = route.leader() + " is unreachable";
            return fail(new BrokerFailure(reason, Status.Code.NOT_FOUND, message, true, null, 0), receiver);
        }
        return start(route.endpoint(), method, Forwarding.allow(request), timeoutMs, outcome -> {
            if (outcome instanceof Outcome.Failed<R> failed) {
                network().onFailure(route, failed.failure());
            }
            receiver.onComplete(outcome);
        });
    }

    /**
     * Starts a call without blocking.
     *
     * @param timeoutMs see {@link Connection#newCall}
     * @return cancels the call, which then fails
     */
    public <Q, R> Runnable start(
            String endpoint, MethodDescriptor<Q, R> method, Q request, long timeoutMs, Receiver<R> receiver) {
        ClientCall<Q, R> call;
        try {
            call = channels.get(endpoint).newCall(method, request, timeoutMs);
        } catch (IllegalArgumentException e) {
            // A broker advertised a malformed address.
            return fail(BrokerFailure.ofClient(Status.Code.UNAVAILABLE, "cannot connect: " + e.getMessage()), receiver);
        }
        ClientCalls.asyncUnaryCall(call, request, new ResponseObserver<>(receiver));
        return () -> call.cancel("no response from " + endpoint, null);
    }

    private <R> Runnable fail(BrokerFailure failure, Receiver<R> receiver) {
        owner.execute(() -> receiver.onComplete(new Outcome.Failed<>(failure)));
        return () -> {};
    }

    private final class ResponseObserver<R> implements StreamObserver<R> {
        private final Receiver<R> receiver;
        private @Nullable R response;

        ResponseObserver(Receiver<R> receiver) {
            this.receiver = receiver;
        }

        @Override
        public void onNext(R value) {
            response = value;
        }

        @Override
        public void onError(Throwable error) {
            BrokerFailure failure = BrokerFailure.of(error);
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
