package dev.balsa.broker.http;

import dev.balsa.broker.config.BrokerConfig;
import org.jspecify.annotations.Nullable;

/** Gives HTTP handlers access to the node. Thread-safe; no method waits for an event loop or a disk. */
public interface NodeAccess {
    BrokerConfig config();

    NodeStatus status();

    /**
     * Null during log recovery and until the node has joined a cluster. A quarantine replaces it, so do not keep it.
     */
    @Nullable
    BrokerAccess broker();
}
