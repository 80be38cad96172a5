package dev.balsa.broker.http.listener;

import dev.balsa.broker.peer.transport.EventLoops;
import java.io.IOException;
import java.net.InetSocketAddress;

/** Serves the Kafka protocol. Found with {@link java.util.ServiceLoader}, and only if a listener needs it. */
public interface ListenerExtension {
    /** A bound listener. Thread-safe. */
    interface Bound extends AutoCloseable {
        int port();

        /** Stops listening and closes all connections. Blocking and idempotent. */
        @Override
        void close();
    }

    /**
     * @param loops shared with the gRPC listener and with Raft traffic, so they must never block
     * @throws IOException if the address cannot be bound
     */
    Bound bind(InetSocketAddress address, EventLoops loops, ListenerDependencies dependencies) throws IOException;
}
