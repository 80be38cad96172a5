package dev.balsa.broker.http;

import org.eclipse.jetty.server.Handler;

/** Adds routes to the HTTP listener. Implementations are found with {@link java.util.ServiceLoader}. */
public interface HttpExtension {
    /**
     * Called once per node, before log recovery, so it should be cheap. The handler is started and stopped with the
     * listener.
     *
     * <p>It is offered every request but those for the API, {@code /metrics}, {@code /healthz} and {@code /readyz} and
     * returns false for paths that it does not serve. It must not block, since probes share its threads. The
     * listener bounds the request body to 4 MiB.
     */
    Handler createHandler(NodeAccess node);
}
