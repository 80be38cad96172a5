package dev.balsa.broker.fault;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Buffers new calls and their events while the broker is paused, then delivers them in order. Flow control bounds the
 * buffer, since no further messages are requested meanwhile.
 */
public final class PauseInterceptor implements ServerInterceptor {
    private final ActiveFaults faults;
    private final String exempt;
    private final Set<BufferingListener<?>> paused = ConcurrentHashMap.newKeySet();

    /** @param exempt the service that must stay available to end the pause */
    public PauseInterceptor(ActiveFaults faults, String exempt) {
        this.faults = faults;
        this.exempt = exempt;
        faults.addHealListener(() -> paused.forEach(BufferingListener::drain));
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (exempt.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        BufferingListener<Q> listener = new BufferingListener<>();
        listener.begin(() -> next.startCall(call, headers));
        return listener;
    }

    private interface Start<Q> {
        ServerCall.Listener<Q> start();
    }

    private final class BufferingListener<Q> extends ServerCall.Listener<Q> {
        private final Queue<Runnable> waiting = new ArrayDeque<>();
        private ServerCall.@Nullable Listener<Q> handler;

        void begin(Start<Q> start) {
            event(() -> handler = start.start());
        }

        private synchronized void event(Runnable event) {
            if (waiting.isEmpty() && !faults.isPaused()) {
                event.run();
                return;
            }
            waiting.add(event);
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
                event.run();
            }
        }

        private ServerCall.Listener<Q> handler() {
            ServerCall.Listener<Q> started = handler;
            if (started == null) {
                throw new IllegalStateException("received an event before the call started");
            }
            return started;
        }

        @Override
        public void onMessage(Q message) {
            event(() -> handler().onMessage(message));
        }

        @Override
        public void onHalfClose() {
            event(() -> handler().onHalfClose());
        }

        @Override
        public void onCancel() {
            event(() -> handler().onCancel());
        }

        @Override
        public void onComplete() {
            event(() -> handler().onComplete());
        }

        @Override
        public void onReady() {
            event(() -> handler().onReady());
        }
    }
}
