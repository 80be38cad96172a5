package dev.balsa.kafka.protocol;

import dev.balsa.broker.api.RequestContext;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/** A client's connection. As a {@link RequestContext}, it lasts until the last of its requests has completed. */
public interface KafkaConnection extends RequestContext {
    /** The event loop that runs the connection's handlers. */
    ScheduledExecutorService loop();

    /** Returns the connection's instance of a type, creating it on first use. Event loop only. */
    <T> T state(Class<T> type, Supplier<T> factory);

    /** Adds an action that runs once the connection is closed and its requests have completed. Event loop only. */
    void onEnd(Runnable action);

    /** Closes the connection, and discards the requests that have not started. Thread-safe. */
    void close(String reason);
}
