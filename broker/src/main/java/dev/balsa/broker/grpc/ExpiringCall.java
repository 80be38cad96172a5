package dev.balsa.broker.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Ends a stream when the token that opened it expires. The handler sees a cancellation, and the client a lost
 * connection, after which it reconnects with its current token. The monitor orders the end with the handler's writes.
 */
final class ExpiringCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private boolean isClosed;
    private volatile boolean hasExpired;

    ExpiringCall(ServerCall<Q, R> call) {
        super(call);
    }

    /** Starts the countdown, and returns the listener to use in place of the handler's. */
    Listener<Q> listen(Listener<Q> handler, ScheduledExecutorService timer, long remainingMs) {
        Future<?> countdown = timer.schedule(this::expire, remainingMs, TimeUnit.MILLISECONDS);
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onMessage(Q message) {
                if (!hasExpired) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onCancel() {
                countdown.cancel(false);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                countdown.cancel(false);
                if (hasExpired) {
                    super.onCancel();
                } else {
                    super.onComplete();
                }
            }
        };
    }

    private synchronized void expire() {
        if (!isClosed) {
            hasExpired = true;
            close(
                    Status.UNAVAILABLE.withDescription(
                            "the token of this stream has expired; reopen it with a new one"),
                    new Metadata());
        }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!hasExpired) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(R message) {
        if (!hasExpired) {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!isClosed) {
            isClosed = true;
            super.close(status, trailers);
        }
    }

    @Override
    public boolean isCancelled() {
        return hasExpired || super.isCancelled();
    }
}
