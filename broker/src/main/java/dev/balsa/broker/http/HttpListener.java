package dev.balsa.broker.http;

import dev.balsa.broker.http.ReadOnlyHandler.Reply;
import dev.balsa.broker.http.metrics.NodeMetrics;
import dev.balsa.broker.security.BrokerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.server.handler.QoSHandler;
import org.eclipse.jetty.server.handler.SizeLimitHandler;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;

/**
 * A Jetty server with a limit on every resource that a client can use. It shares no thread with the broker, and scrapes
 * and extensions cannot take all of its own, so health probes are answered whatever else is stuck.
 */
public final class HttpListener {
    private static final String METRICS_PATH = "/metrics";
    private static final int MAX_SCRAPES = 4;
    private static final int MAX_EXTENSION_REQUESTS = 16;
    private static final int MAX_THREADS = MAX_SCRAPES + MAX_EXTENSION_REQUESTS + 5;
    private static final int MAX_WAITING_REQUESTS = 64;
    /** Also bounds the queue of the thread pool. */
    private static final int MAX_CONNECTIONS = 256;

    static final int MAX_BODY_BYTES = 4 << 20;
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    /** Applies while all connections are in use, so that idle ones cannot lock out the probes. */
    private static final Duration SHORT_IDLE_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration STOP_TIMEOUT = Duration.ofMillis(200);

    private final Server server;

    private HttpListener(Server server) {
        this.server = server;
    }

    /** Starts a plaintext listener. */
    public static HttpListener start(
            Endpoint endpoint, NodeAccess node, NodeMetrics metrics, List<HttpExtension> extensions)
            throws IOException {
        return start(endpoint, null, WrongPortLog.silent(), node, metrics, extensions);
    }

    /**
     * @param tls null for plaintext
     * @throws IOException with a remedy, if the address cannot be bound
     */
    public static HttpListener start(
            Endpoint endpoint,
            @Nullable BrokerTls tls,
            WrongPortLog wrongPorts,
            NodeAccess node,
            NodeMetrics metrics,
            List<HttpExtension> extensions)
            throws IOException {
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, 3);
        threads.setName("balsa-http");
        threads.setDaemon(true);
        threads.setReservedThreads(0);
        threads.setStopTimeout(STOP_TIMEOUT.toMillis());
        Server server = new Server(threads, new ScheduledExecutorScheduler("balsa-http-timer", true), null);

        HttpConfiguration http = new HttpConfiguration();
        http.setSendServerVersion(false);
        // Without an acceptor thread, Jetty drains the accept queue past the connection limit and closes the excess.
        ServerConnector connector = new InspectedConnector(server, http, tls, wrongPorts);
        connector.setHost(endpoint.host());
        connector.setPort(endpoint.port());
        connector.setIdleTimeout(IDLE_TIMEOUT.toMillis());
        connector.setAcceptQueueSize(MAX_CONNECTIONS);
        server.addConnector(connector);
        server.addBean(connectionLimit(server, connector));

        ErrorHandler errors = new ErrorHandler();
        errors.setShowStacks(false);
        errors.setDefaultResponseMimeType("text/plain");
        server.setErrorHandler(errors);
        server.setHandler(routes(node, metrics, extensions));
        try {
            server.start();
        } catch (Exception e) {
            LifeCycle.stop(server);
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(
                    "cannot listen on http.listener=" + endpoint + ": "
                            + Objects.requireNonNullElse(cause.getMessage(), "the host cannot be resolved")
                            + "; stop the process that uses this address, or choose another one",
                    e);
        }
        return new HttpListener(server);
    }

    /** While the limit is reached, both the connector and its connections have the short idle timeout. */
    private static NetworkConnectionLimit connectionLimit(Server server, ServerConnector connector) {
        NetworkConnectionLimit connections = new NetworkConnectionLimit(MAX_CONNECTIONS, server) {
            @Override
            protected void limit() {
                connector.setIdleTimeout(SHORT_IDLE_TIMEOUT.toMillis());
                super.limit();
            }

            @Override
            protected void unlimit() {
                connector.setIdleTimeout(IDLE_TIMEOUT.toMillis());
                super.unlimit();
            }
        };
        connections.setEndPointIdleTimeout(SHORT_IDLE_TIMEOUT.toMillis());
        return connections;
    }

    private static Handler routes(NodeAccess node, NodeMetrics metrics, List<HttpExtension> extensions) {
        Handler.Sequence added = new Handler.Sequence();
        extensions.forEach(extension -> added.addHandler(extension.createHandler(node)));
        SizeLimitHandler bounded = new SizeLimitHandler(MAX_BODY_BYTES, -1);
        bounded.setHandler(added);

        QoSHandler scrapes = limit(
                MAX_SCRAPES,
                new MetricsGuard(METRICS_PATH, node, new ReadOnlyHandler(METRICS_PATH, () -> scrape(metrics))));
        scrapes.includePath(METRICS_PATH);
        // Not a PathMappingsHandler: below one that has no ContextHandler, Request.getPathInContext throws in Jetty
        // 12.1.13.
        return new Handler.Sequence(
                new ReadOnlyHandler("/healthz", () -> probe(node.status(), NodeStatus::live)),
                new ReadOnlyHandler("/readyz", () -> probe(node.status(), NodeStatus::isReady)),
                scrapes,
                new ApiHandler(node),
                limit(MAX_EXTENSION_REQUESTS, bounded));
    }

    private static Reply probe(NodeStatus status, Predicate<NodeStatus> passes) {
        return passes.test(status)
                ? Reply.text(HttpStatus.OK_200, "ok")
                : Reply.text(HttpStatus.SERVICE_UNAVAILABLE_503, String.join("\n", status.problems()));
    }

    private static Reply scrape(NodeMetrics metrics) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        metrics.write(body);
        return new Reply(HttpStatus.OK_200, NodeMetrics.CONTENT_TYPE, body.toByteArray());
    }

    private static QoSHandler limit(int maxInFlight, Handler handler) {
        QoSHandler limiter = new QoSHandler(handler);
        limiter.setMaxRequestCount(maxInFlight);
        limiter.setMaxSuspendedRequestCount(MAX_WAITING_REQUESTS);
        limiter.setMaxSuspend(MAX_WAIT);
        return limiter;
    }

    /** The bound port. */
    public int port() {
        return ((ServerConnector) server.getConnectors()[0]).getLocalPort();
    }

    /** Closes all connections without waiting for their requests. */
    public void stop() throws Exception {
        server.stop();
    }
}
