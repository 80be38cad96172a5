package dev.balsa.broker.http;

import dev.balsa.broker.api.BrokerApi;
import dev.balsa.broker.api.ClientMemory;
import dev.balsa.broker.api.MemoryAccount;
import dev.balsa.broker.api.RequestContext;
import java.time.Duration;
import org.eclipse.jetty.server.Request;

/** Connects HTTP handlers to a running broker's application layer. Thread-safe. */
public final class BrokerAccess {
    private final BrokerApi api;
    private final ClientMemory memory;
    /** All HTTP clients together may use as much memory as one gRPC connection. */
    private final ClientMemory.Shares shares = new ClientMemory.Shares();

    public BrokerAccess(BrokerApi api, ClientMemory memory) {
        this.api = api;
        this.memory = memory;
    }

    public BrokerApi api() {
        return api;
    }

    /** Creates the context for one API call. It is cancelled and its memory released when the request ends. */
    public RequestContext context(Request request, Duration timeout) {
        return new HttpCall(request, timeout, new MemoryAccount(memory, shares));
    }
}
