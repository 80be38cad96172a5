package dev.balsa.broker.http;

import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.http.ReadOnlyHandler.Reply;
import dev.balsa.broker.http.metrics.NodeMetrics;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.Endpoint;
import dev.balsa.common.net.TcpKeepalive;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.ArrayByteBufferPool;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.server.handler.SizeLimitHandler;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.util.thread.ScheduledExecutorScheduler;
import org.jspecify.annotations.Nullable;

/**
 * A Jetty server with a limit on every resource that a client can use. It shares no thread with the broker, and scrapes
 * and API calls have threads of their own, so health probes get a response whatever else is stuck.
 */
public final class HttpListener {
    private static final String METRICS_PATH = "/metrics";
    /** No handler waits on these threads. */
    private static final int MAX_THREADS = 12;
    /** Thousands of clients may reconnect at once. The kernel may lower it. */
    private static final int ACCEPT_QUEUE = 8_192;

    /** Jetty's default would keep an eighth of the heap in unused buffers. */
    private static final int POOLED_BYTES = 1 << 20;

    private static final int MAX_POOLED_BUFFER_BYTES = 64 << 10;

    static final int MAX_BODY_BYTES = 4 << 20;
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofMillis(200);

    private final Server server;

    private HttpListener(Server server) {
        this.server = server;
    }

    /** Starts a plaintext listener. */
    public static HttpListener start(
            Endpoint endpoint, NodeAccess node, NodeMetrics metrics, List<HttpExtension> extensions)
            throws IOException {
        return start(
                endpoint,
                TcpKeepalive.DEFAULT,
                null,
                WrongPortLog.silent(),
                new HttpBudget(System::nanoTime),
                node,
                metrics,
                extensions);
    }

    /**
     * @param tls null for plaintext
     * @throws IOException with a remedy, if the address cannot be bound
     */
    public static HttpListener start(
            Endpoint endpoint,
            TcpKeepalive keepalive,
            @Nullable ListenerTls tls,
            WrongPortLog wrongPorts,
            HttpBudget budget,
            NodeAccess node,
            NodeMetrics metrics,
            List<HttpExtension> extensions)
            throws IOException {
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, 3);
        threads.setName("balsa-http");
        threads.setDaemon(true);
        threads.setReservedThreads(0);
        threads.setStopTimeout(STOP_TIMEOUT.toMillis());
        var buffers = new ArrayByteBufferPool(
                0, HttpProtocols.INPUT_BUFFER_BYTES, MAX_POOLED_BUFFER_BYTES, -1, POOLED_BYTES, POOLED_BYTES);
        Server server = new Server(threads, new ScheduledExecutorScheduler("balsa-http-timer", true), buffers);

        ServerConnector connector = new BudgetedConnector(server, keepalive, budget, tls, wrongPorts);
        connector.setHost(endpoint.host());
        connector.setPort(endpoint.port());
        connector.setIdleTimeout(IDLE_TIMEOUT.toMillis());
        connector.setAcceptQueueSize(ACCEPT_QUEUE);
        server.addConnector(connector);

        ErrorHandler errors = new ErrorHandler();
        errors.setShowStacks(false);
        errors.setDefaultResponseMimeType("text/plain");
        server.setErrorHandler(errors);
        server.setHandler(Compression.around(
                routes(node, metrics, ApiHandler.create(node, budget, wrongPorts), extensions), budget));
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

    private static Handler routes(NodeAccess node, NodeMetrics metrics, Handler api, List<HttpExtension> extensions) {
        Handler.Sequence added = new Handler.Sequence();
        extensions.forEach(extension -> added.addHandler(extension.createHandler(node)));
        SizeLimitHandler bounded = new SizeLimitHandler(MAX_BODY_BYTES, -1);
        bounded.setHandler(added);

        // Not a PathMappingsHandler: below one that has no ContextHandler, Request.getPathInContext throws in Jetty
        // 12.1.13.
        return new Handler.Sequence(
                new ReadOnlyHandler("/healthz", () -> probe(node.status(), NodeStatus::live)),
                new ReadOnlyHandler("/readyz", () -> probe(node.status(), NodeStatus::isReady)),
                new MetricsGuard(METRICS_PATH, node, new Scrapes(metrics)),
                api,
                bounded);
    }

    private static Reply probe(NodeStatus status, Predicate<NodeStatus> passes) {
        return passes.test(status)
                ? Reply.text(HttpStatus.OK_200, "ok")
                : Reply.text(HttpStatus.SERVICE_UNAVAILABLE_503, String.join("\n", status.problems()));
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
