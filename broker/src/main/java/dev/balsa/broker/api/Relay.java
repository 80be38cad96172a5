package dev.balsa.broker.api;

import java.util.concurrent.CompletableFuture;

/**
 * Carries a front end's request over the peer network to the {@link Handler} of another broker, which serves it as the
 * same principal. A front end can thus forward any request without a peer message for each. Thread-safe and
 * non-blocking.
 */
public interface Relay {
    /** Returns the handler's response or its failure. Cancelling the future cancels the request. */
    CompletableFuture<byte[]> send(
            RequestContext context, int brokerId, String protocol, byte[] request, long timeoutNanos);

    /**
     * The receiving side, found with {@link java.util.ServiceLoader}. Its broker need not have a listener for the
     * protocol.
     */
    interface Handler {
        /** The name by which senders select this handler. */
        String protocol();

        /** Must not block, and must not relay the request again. */
        CompletableFuture<byte[]> handle(BrokerApi api, RequestContext context, byte[] request);
    }
}
