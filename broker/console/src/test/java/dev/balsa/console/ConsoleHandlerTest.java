package dev.balsa.console;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.http.BrokerAccess;
import dev.balsa.broker.http.HttpListener;
import dev.balsa.broker.http.NodeAccess;
import dev.balsa.broker.http.NodeStatus;
import dev.balsa.broker.http.metrics.NodeMetrics;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.common.net.Endpoint;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Static files and protections, on a node that has no broker yet: a request that passes the guards gets status 503. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleHandlerTest implements NodeAccess {
    private static final String CALL = "POST /balsa.v1.ClusterService/GetCluster";
    private static final String JSON = "Content-Type: application/json";

    private BrokerConfig config;
    private HttpListener listener;

    @BeforeAll
    void start() throws Exception {
        config = new ConfigReader(BrokerSettings.OPTIONS)
                .overrides(Map.of(
                        "log.dir",
                        "unused",
                        "http.allowed.hosts",
                        "Balsa.example.com",
                        "advertised.listener",
                        "broker-1:9092"))
                .read();
        listener = HttpListener.start(
                new Endpoint("127.0.0.1", 0),
                this,
                new NodeMetrics(() -> false, List::of),
                List.of(new ConsoleExtension()));
    }

    @AfterAll
    void stop() throws Exception {
        listener.stop();
    }

    @Test
    void servesThePageAndItsLibraryUnderAStrictPolicy() throws Exception {
        Reply page = get("/");
        assertTrue(page.text().contains("<title>Balsa</title>"));
        assertTrue(page.head().contains("Content-Security-Policy: default-src 'none'; script-src 'self';"));
        assertTrue(page.head().contains("frame-ancestors 'none'"));
        assertFalse(page.head().contains("unsafe"));
        assertTrue(get("/lib/uplot.js").text().contains("uPlot"));
        assertEquals(404, get("/missing.js").status());
        assertEquals(200, send("GET /healthz", "", "Host: any.example").status());

        String etag = page.head().replaceAll("(?s).*ETag: ([^\r]*).*", "$1");
        assertEquals(
                304,
                send("GET /", "", "Host: localhost", "If-None-Match: " + etag).status());
    }

    @Test
    void rejectsForeignHostsAndOrigins() throws Exception {
        for (String[] headers : new String[][] {
            {"Host: other.example", "Origin: http://other.example", "Sec-Fetch-Site: same-origin", JSON},
            {"Host: 127.0.0.1.other.example", JSON},
            {"Host: localhost:1", "Origin: http://other.example", JSON},
            {"Host: localhost:1", "Origin: http://localhost:2", JSON},
            {"Host: localhost:1", "Origin: null", JSON},
            {"Host: localhost:1", "Sec-Fetch-Site: same-site", JSON},
        }) {
            assertEquals(403, send(CALL, "{}", headers).status(), List.of(headers)::toString);
        }
        assertEquals(403, send("GET /", "", "Host: other.example").status());
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost:8080", "10.1.2.3", "broker-1", "[::1]:9292", "balsa.EXAMPLE.com:443"})
    void acceptsItsOwnOrigin(String host) throws Exception {
        assertEquals(200, send("GET /", "", "Host: " + host).status());
        assertEquals(
                503,
                send(CALL, "{}", "Host: " + host, "Origin: https://" + host, JSON)
                        .status());
    }

    @Test
    void servesEveryModuleThatThePageImports() throws Exception {
        Pattern imports = Pattern.compile("from '([^']+)';");
        List<URI> modules = new ArrayList<>(List.of(URI.create("/main.js")));
        for (int i = 0; i < modules.size(); i++) {
            URI module = modules.get(i);
            Reply reply = get(module.getPath());
            assertTrue(reply.head().contains("Content-Type: text/javascript"), module + ": " + reply.head());
            imports.matcher(reply.text())
                    .results()
                    .map(match -> module.resolve(match.group(1)))
                    .filter(imported -> !modules.contains(imported))
                    .forEach(modules::add);
        }
        assertTrue(modules.size() > 20, modules::toString);
    }

    @Test
    void compressesLargeResponsesOnRequest() throws Exception {
        Reply compressed = send("GET /console.css", "", "Host: localhost", "Accept-Encoding: br, gzip");
        assertTrue(compressed.head().contains("Content-Encoding: gzip"));
        try (var in = new GZIPInputStream(new ByteArrayInputStream(compressed.body()))) {
            assertArrayEquals(get("/console.css").body(), in.readAllBytes());
        }
    }

    private Reply get(String path) throws IOException {
        return send("GET " + path, "", "Host: localhost");
    }

    private Reply send(String requestLine, String body, String... headers) throws IOException {
        return Reply.request(listener.port(), requestLine, body, headers);
    }

    @Override
    public BrokerConfig config() {
        return config;
    }

    @Override
    public NodeStatus status() {
        return new NodeStatus(true, List.of("recovering"));
    }

    @Override
    public BrokerAccess broker() {
        return null;
    }
}
