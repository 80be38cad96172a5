package dev.balsa.broker.peer.transport;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes a Raft connection on between two brokers that cannot reach each other, without parsing it. The target checks
 * the handshake as it does on a direct connection. Each side is read only while the other takes more. Both sockets
 * share one thread.
 */
final class DetourRelay {
    private final PeerSocket inbound;
    private final PeerThread thread;
    private final TransportDependencies dependencies;
    private final Consumer<DetourRelay> onClosed;
    private @Nullable RoutedSocket onward;
    private boolean isOpen;

    DetourRelay(PeerSocket inbound, TransportDependencies dependencies, Consumer<DetourRelay> onClosed) {
        this.inbound = inbound;
        this.thread = inbound.thread();
        this.dependencies = dependencies;
        this.onClosed = onClosed;
    }

    /** @param loop the event loop whose thread has the inbound socket */
    void start(Frame.DetourRequest request, int loop) {
        List<Integer> path = new ArrayList<>(request.path());
        path.add(dependencies.self().brokerId());
        RoutedSocket routed = RoutedSocket.open(dependencies, request.endpoint(), loop, path, new Side(inbound));
        onward = routed;
        inbound.listen(new Side(routed.socket()));
    }

    /** Ends the connection if the route to its target has changed. Thread-safe. */
    void checkRoute() {
        thread.execute(() -> {
            if (onward != null && onward.isOutdated(dependencies.routes())) {
                end();
            }
        });
    }

    /** Continues after a pause fault. Thread-safe. */
    void resume() {
        thread.execute(() -> {
            inbound.resume();
            if (onward != null) {
                onward.socket().resume();
            }
        });
    }

    /** Thread-safe. */
    void close() {
        thread.execute(this::end);
    }

    private void end() {
        inbound.close();
        if (onward != null) {
            onward.socket().close();
        }
        onClosed.accept(this);
    }

    /** Listens to one socket and writes to the other. */
    private final class Side implements PeerSocket.Listener {
        private final PeerSocket other;

        Side(PeerSocket other) {
            this.other = other;
        }

        @Override
        public void onOpened() {
            isOpen = true;
            other.resume();
        }

        @Override
        public void onBytes(ByteBuf bytes) {
            if (isOpen && other.isWritable() && !dependencies.isPaused().getAsBoolean()) {
                dependencies.counters().relayedBytes.add(bytes.readableBytes());
                other.write(bytes.readRetainedSlice(bytes.readableBytes()));
                other.flush();
            }
        }

        @Override
        public void onWritable() {
            thread.execute(other::resume);
        }

        @Override
        public void onClosed(Status status) {
            end();
        }
    }
}
