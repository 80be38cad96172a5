package dev.balsa.broker.api;

import java.util.concurrent.CompletableFuture;

/**
 * Carries a front end's request over the peer network to the {@link Handler} of another broker, which serves it as the
 * same principal. A front end can thus forward any request without a peer message for each. Thread-safe and
 * non-blocking.
 */
public interface Relay {
    /** Returns the handler's response or its failure. Cancelling the future cancels the request. */
    CompletableFuture<byte[]> send(RequestContext context, int brokerId, byte[] request, long timeoutNanos);

    /** Returns a relay to the handlers of another protocol. This one reaches those of the web console. */
    Relay forProtocol(String protocol);

    /**
     * The receiving side, found with {@link java.util.ServiceLoader}. Its broker need not have a listener for the
     * protocol.
     */
    interface Handler {
        /** The name of the protocol; empty for the web console. */
        default String protocol() {
            return "";
        }

        /** Must not block, and must not relay the request again. */
        CompletableFuture<byte[]> handle(BrokerApi api, RequestContext context, byte[] request);
    }
}
