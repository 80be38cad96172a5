package dev.balsa.broker.peer;

import dev.balsa.broker.error.FailureException;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;

/** Registers the handlers of {@link PeerCalls}. Handlers must be added before the peer listener is bound. */
public interface PeerHandlers {
    /**
     * Serves one method. The call fails with what the handler throws or its future fails with; an exception other than
     * {@link FailureException} reaches another broker as {@code INTERNAL}.
     */
    interface Handler<Q, R> {
        CompletableFuture<R> handle(Call call, Q request) throws FailureException;
    }

    /** The lifetime of the call that a handler serves. Thread-safe. */
    interface Call {
        /** The time until the caller's deadline, or {@link Long#MAX_VALUE} if it has none. */
        long remainingNanos();

        /** The time available for processing, which leaves time for the response to reach the caller. */
        long timeoutNanos();

        boolean isCancelled();

        /** Adds a listener, which runs on any thread, and may also run when the call ends normally. */
        void onCancel(Runnable listener);
    }

    /**
     * Serves a method on the peer listener, and to this broker's own calls. The handler runs on a worker thread for
     * other brokers, and on the caller's thread for this one.
     *
     * @throws IllegalArgumentException if the method has a handler already
     */
    <Q, R> void add(MethodDescriptor<Q, R> method, Handler<Q, R> handler);
}
