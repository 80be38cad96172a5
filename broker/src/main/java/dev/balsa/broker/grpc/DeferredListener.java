package dev.balsa.broker.grpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a call until its handler starts on another thread. No message needs buffering, since gRPC delivers none before
 * the handler requests it. The monitor serializes the start with the call's events.
 */
final class DeferredListener<Q> extends ServerCall.Listener<Q> {
    private static final Logger LOG = LoggerFactory.getLogger(DeferredListener.class);

    private final ServerCall<Q, ?> call;
    private final Context context = Context.current();
    private ServerCall.@Nullable Listener<Q> handler;
    private boolean wasReady;
    private boolean wasHalfClosed;
    private boolean wasCancelled;

    DeferredListener(ServerCall<Q, ?> call) {
        this.call = call;
    }

    /** Starts the handler in the call's context, unless the call has been cancelled. */
    synchronized void start(Supplier<ServerCall.Listener<Q>> starter) {
        if (wasCancelled) {
            return;
        }
        Context previous = context.attach();
        try {
            ServerCall.Listener<Q> started = starter.get();
            handler = started;
            if (wasReady) {
                started.onReady();
            }
            if (wasHalfClosed) {
                started.onHalfClose();
            }
        } catch (RuntimeException e) {
            LOG.error("Failed to start {}", call.getMethodDescriptor().getFullMethodName(), e);
            handler = Objects.requireNonNullElseGet(handler, () -> new ServerCall.Listener<Q>() {});
            call.close(Status.INTERNAL.withDescription("the broker failed to start the call"), new Metadata());
        } finally {
            context.detach(previous);
        }
    }

    @Override
    public synchronized void onMessage(Q message) {
        Objects.requireNonNull(handler).onMessage(message);
    }

    @Override
    public synchronized void onHalfClose() {
        wasHalfClosed = true;
        if (handler != null) {
            handler.onHalfClose();
        }
    }

    @Override
    public synchronized void onReady() {
        wasReady = true;
        if (handler != null) {
            handler.onReady();
        }
    }

    @Override
    public synchronized void onCancel() {
        wasCancelled = true;
        if (handler != null) {
            handler.onCancel();
        }
    }

    @Override
    public synchronized void onComplete() {
        if (handler != null) {
            handler.onComplete();
        }
    }
}
