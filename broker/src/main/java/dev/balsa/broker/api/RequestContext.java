package dev.balsa.broker.api;

import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.security.ClientIdentity;

/** The caller and lifetime of one request or stream. Implemented by each front end; must be thread-safe. */
public interface RequestContext extends ClientIdentity {
    /** The {@link #listener} of a request that another broker has forwarded. */
    String PEER_LISTENER = "peer";

    /** The {@link #sequence} of a request whose order is unknown. */
    int UNORDERED = -1;

    /** The name of the listener that received the request: in upper case, except for {@code http} and {@code peer}. */
    String listener();

    /** Whether the client speaks the Kafka protocol. */
    default boolean speaksKafka() {
        return false;
    }

    /** Whether the front end can send the batches of this fetch from their files, without seeing their bytes. */
    default boolean sendsFiles() {
        return false;
    }

    /** The library that a Kafka client has named in ApiVersions (KIP-511), or an empty string. */
    default String clientSoftware() {
        return "";
    }

    /** The time until the client's deadline, or {@link Long#MAX_VALUE} if it has none. */
    long remainingNanos();
    /** Whether the client has cancelled the request or disconnected. */
    boolean isCancelled();

    /** Whether a response could still reach the client. */
    default boolean isConnected() {
        return !isCancelled();
    }

    /** Closes the client's connection without a response, if the protocol has no error that means the same. */
    default void disconnect(String reason) {}

    /**
     * Replaces the cancellation handler. It runs immediately if the request is already cancelled, on any thread, and
     * possibly more than once.
     */
    void onCancel(Runnable handler);
    /** The account charged for this request. The front end closes it once the response has been written. */
    MemoryAccount memory();
    /**
     * A number that grows, modulo 2^31, with each request that the client sends to its group coordinator, across
     * connections; or {@link #UNORDERED}.
     */
    default int sequence() {
        return UNORDERED;
    }

    /** The time available for processing, given the request's own timeout; see {@link Timeouts}. */
    default long timeoutNanos(long timeoutMs) {
        return Timeouts.effectiveNanos(timeoutMs, remainingNanos());
    }

    /** The time available for processing a request that has no timeout of its own. */
    default long timeoutNanos() {
        return timeoutNanos(Timeouts.DEFAULT_MS);
    }
}
