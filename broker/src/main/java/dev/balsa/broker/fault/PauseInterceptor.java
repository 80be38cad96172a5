package dev.balsa.broker.fault;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers new calls and their events while the broker is paused, then delivers them in order. Flow control bounds the
 * buffer, since no further messages are requested meanwhile.
 */
public final class PauseInterceptor implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(PauseInterceptor.class);

    private final ActiveFaults faults;
    private final Set<String> exempt;
    private final Set<BufferingListener<?>> paused = ConcurrentHashMap.newKeySet();

    /** @param exempt the services that must stay available to end the pause */
    public PauseInterceptor(ActiveFaults faults, String... exempt) {
        this.faults = faults;
        this.exempt = Set.of(exempt);
        faults.addHealListener(() -> paused.forEach(BufferingListener::drain));
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (exempt.contains(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        BufferingListener<Q> listener = new BufferingListener<>(call);
        listener.begin(() -> next.startCall(call, headers));
        return listener;
    }

    private interface Start<Q> {
        ServerCall.Listener<Q> start();
    }

    private final class BufferingListener<Q> extends ServerCall.Listener<Q> {
        private final Queue<Runnable> waiting = new ArrayDeque<>();
        private final ServerCall<Q, ?> call;
        /** Carries the call's deadline, cancellation and memory account to the thread that ends the pause. */
        private final Context context = Context.current();

        private ServerCall.@Nullable Listener<Q> handler;
        private boolean hasFailed;

        BufferingListener(ServerCall<Q, ?> call) {
            this.call = call;
        }

        void begin(Start<Q> start) {
            event(() -> handler = start.start());
        }

        private synchronized void event(Runnable event) {
            if (mustBuffer()) {
                buffer(event);
            } else {
                event.run();
            }
        }

        private boolean mustBuffer() {
            return !waiting.isEmpty() || faults.isPaused();
        }

        private void buffer(Runnable event) {
            waiting.add(context.wrap(event));
            paused.add(this);
            // The pause may have ended between the check and the enqueue.
            drain();
        }

        private synchronized void drain() {
            if (faults.isPaused()) {
                return;
            }
            paused.remove(this);
            for (Runnable event = waiting.poll(); event != null; event = waiting.poll()) {
                try {
                    event.run();
                } catch (RuntimeException e) {
                    fail(e);
                }
            }
        }

        /** Ends the call, as gRPC does when a handler throws. Propagating would leave the other calls paused. */
        private void fail(RuntimeException cause) {
            LOG.warn(
                    "A call to {} failed after a pause",
                    call.getMethodDescriptor().getFullMethodName(),
                    cause);
            hasFailed = true;
            try {
                call.close(Status.fromThrowable(cause), new Metadata());
            } catch (IllegalStateException e) {
                LOG.debug("The call was already closed", e);
            }
        }

        /** A failed call gets no further requests. */
        private Runnable unlessFailed(Consumer<ServerCall.Listener<Q>> event) {
            return () -> {
                if (!hasFailed) {
                    event.accept(handler());
                }
            };
        }

        /** The last event reaches a failed call too, so that it releases its memory. */
        private void deliverLast(Consumer<ServerCall.Listener<Q>> event) {
            event(() -> {
                if (handler != null) {
                    event.accept(handler);
                }
            });
        }

        private ServerCall.Listener<Q> handler() {
            ServerCall.Listener<Q> started = handler;
            if (started == null) {
                throw new IllegalStateException("received an event before the call started");
            }
            return started;
        }

        @Override
        public synchronized void onMessage(Q message) {
            if (mustBuffer()) {
                Q retained = retain(message);
                buffer(unlessFailed(started -> started.onMessage(retained)));
            } else if (!hasFailed) {
                handler().onMessage(message);
            }
        }

        /** Copies an unparsed request, since gRPC closes its stream when {@link #onMessage} returns. */
        @SuppressWarnings("unchecked") // Q is InputStream.
        private Q retain(Q message) {
            try {
                return message instanceof InputStream stream
                        ? (Q) new ByteArrayInputStream(stream.readAllBytes())
                        : message;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void onHalfClose() {
            event(unlessFailed(ServerCall.Listener::onHalfClose));
        }

        @Override
        public void onCancel() {
            deliverLast(ServerCall.Listener::onCancel);
        }

        @Override
        public void onComplete() {
            deliverLast(ServerCall.Listener::onComplete);
        }

        @Override
        public void onReady() {
            event(unlessFailed(ServerCall.Listener::onReady));
        }
    }
}
