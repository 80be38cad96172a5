package dev.balsa.broker.server;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConnectionKeys;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.http.BrokerAccess;
import dev.balsa.broker.http.HttpExtension;
import dev.balsa.broker.http.HttpListener;
import dev.balsa.broker.http.NodeAccess;
import dev.balsa.broker.http.NodeStatus;
import dev.balsa.broker.http.metrics.NodeMetrics;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.common.net.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents a node to its HTTP listener in every phase from log recovery to shutdown. It never takes the node's
 * monitor, which is held during both.
 */
final class NodeMonitoring implements NodeAccess {
    private static final Logger LOG = LoggerFactory.getLogger(NodeMonitoring.class);

    private final Node node;
    private final BrokerConfig config;
    private final NodeMetrics metrics;

    private NodeMonitoring(Node node, BrokerConfig config) {
        this.node = node;
        this.config = config;
        metrics = new NodeMetrics(() -> status().isReady(), () -> {
            BrokerMonitoring monitoring = monitoring();
            return monitoring == null ? List.of() : monitoring.sources;
        });
    }

    /** @throws IOException if the address cannot be bound */
    static HttpListener listen(Endpoint endpoint, Node node, BrokerConfig config) throws IOException {
        List<HttpExtension> extensions = ServiceLoader.load(HttpExtension.class).stream()
                .map(ServiceLoader.Provider::get)
                .toList();
        NodeMonitoring access = new NodeMonitoring(node, config);
        ListenerTls https = node.security().listener(ListenerConfig.HTTP).tls();
        HttpListener listener = HttpListener.start(
                endpoint,
                ConnectionKeys.keepalive(access.config().forListener(ListenerConfig.HTTP)),
                https,
                node.security().wrongPorts(),
                node.httpBudget(),
                access,
                access.metrics,
                extensions);
        LOG.info(
                "Serving the API, /metrics, /healthz and /readyz at {}://{}",
                https == null ? "http" : "https",
                endpoint.withPort(listener.port()));
        return listener;
    }

    @Override
    public BrokerConfig config() {
        return config;
    }

    /** Once the broker has registered, nothing here depends on other nodes: their outage must not spread. */
    @Override
    public NodeStatus status() {
        String endReason = node.endReason();
        if (endReason != null) {
            return new NodeStatus(false, List.of("the node has failed: " + endReason));
        }
        if (node.isClosed()) {
            return new NodeStatus(true, List.of("the node is shutting down"));
        }
        Broker broker = node.broker();
        BrokerMonitoring monitoring = broker == null ? null : broker.monitoring();
        if (broker == null || monitoring == null) {
            return new NodeStatus(true, List.of(node.waitingFor().orElse("the node is recovering its logs")));
        }
        boolean live =
                monitoring.watchdog.stalls(BrokerMonitoring.LIVENESS_STALL).isEmpty();
        List<String> problems = new ArrayList<>(monitoring.watchdog.stalls(BrokerMonitoring.READINESS_STALL));
        if (!broker.isReady()) {
            problems.add("the broker is waiting for the controller quorum to register it and send the metadata");
        }
        return new NodeStatus(live, problems);
    }

    @Override
    public @Nullable BrokerAccess broker() {
        BrokerMonitoring monitoring = monitoring();
        return monitoring == null ? null : monitoring.access;
    }

    private @Nullable BrokerMonitoring monitoring() {
        Broker broker = node.broker();
        return broker == null ? null : broker.monitoring();
    }
}
