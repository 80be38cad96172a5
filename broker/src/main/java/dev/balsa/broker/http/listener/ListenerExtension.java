package dev.balsa.broker.http.listener;

import java.io.IOException;

/** Serves {@code kafka.listener}. Found with {@link java.util.ServiceLoader}, and only if that option is set. */
public interface ListenerExtension {
    /** A bound listener. Thread-safe. */
    interface Bound extends AutoCloseable {
        int port();

        /** Stops listening and closes all connections. Blocking and idempotent. */
        @Override
        void close();
    }

    /** @throws IOException if the address cannot be bound */
    Bound bind(ListenerDependencies dependencies) throws IOException;
}
