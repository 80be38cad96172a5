package dev.balsa.kafka;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.frontend.Relay;
import dev.balsa.kafka.admin.ControllerRelay;
import dev.balsa.kafka.protocol.ApiTable;
import java.util.concurrent.CompletableFuture;

/** Serves the admin requests that other brokers relay to the active controller. */
public final class RelayedRequests implements Relay.Handler {
    /** Holds the table, so that the codec is loaded only by the first relayed request. */
    private static final class Loaded {
        static final ApiTable APIS = Apis.table();

        private Loaded() {}
    }

    @Override
    public String protocol() {
        return ControllerRelay.PROTOCOL;
    }

    @Override
    public CompletableFuture<byte[]> handle(BrokerApi api, RequestContext context, byte[] request) {
        return ControllerRelay.receive(Loaded.APIS, api, context, request);
    }
}
