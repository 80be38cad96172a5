package dev.balsa.console;

import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.Relay;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Serves the console requests that other brokers relay to this one, each on a virtual thread. */
public final class RelayedRequests implements Relay.Handler {
    private static final int MAX_IN_FLIGHT = 16;

    private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);

    @Override
    public CompletableFuture<byte[]> handle(BrokerApi api, RequestContext context, byte[] request) {
        if (!permits.tryAcquire()) {
            return Futures.failed(
                    Failure.of(ErrorReason.THROTTLED, "too many console requests are in flight; try again shortly"));
        }
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                        encoded -> Futures.of(() -> new Call(api, context, Query.decode(encoded), true).serve()),
                        task -> Thread.ofVirtual().name("balsa-console").start(task))
                .whenComplete((_, _) -> permits.release());
    }
}
