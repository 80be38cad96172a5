package dev.balsa.broker.http;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.http.metrics.NodeMetrics;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.testing.HangGuard;
import dev.balsa.common.net.Endpoint;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HttpListenerTest implements NodeAccess {
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final NodeMetrics metrics = new NodeMetrics(() -> true, List::of);
    private final Queue<Callback> open = new ConcurrentLinkedQueue<>();
    private volatile NodeStatus status = new NodeStatus(true, List.of());
    private Duration timeout = HangGuard.TIMEOUT;
    private HttpListener listener;

    @BeforeEach
    void start() throws IOException {
        HttpExtension unfinished = _ -> new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                return Request.getPathInContext(request).equals("/block") && open.add(callback);
            }
        };
        listener = HttpListener.start(Endpoint.parse("127.0.0.1:0"), this, metrics, List.of(unfinished));
    }

    @AfterEach
    void stop() throws Exception {
        client.shutdownNow();
        listener.stop();
    }

    @Test
    void probesReportTheCause() throws Exception {
        assertEquals("200 ok\n", get("/readyz"));
        status = new NodeStatus(true, List.of("a", "b"));
        assertEquals("503 a\nb\n", get("/readyz"));
        assertEquals("200 ok\n", get("/healthz"));
        status = new NodeStatus(false, List.of("c"));
        assertEquals("503 c\n", get("/healthz"));
    }

    @Test
    void unfinishedResponsesOfExtensionsStarveNoOtherRequest() throws Exception {
        List<CompletableFuture<HttpResponse<Void>>> responses = Stream.generate(
                        () -> client.sendAsync(request("/block").build(), HttpResponse.BodyHandlers.discarding()))
                .limit(40)
                .toList();
        Awaitility.await().until(() -> open.size() == 40);

        assertEquals("200 ok\n", get("/healthz"));
        assertTrue(get("/metrics").contains("\njvm_memory_used_bytes{"));
        assertTrue(get("/nothing").startsWith("404 "));
        open.forEach(Callback::succeeded);
        Awaitility.await().until(() -> responses.stream().allMatch(CompletableFuture::isDone));
    }

    @Test
    void unreadScrapesGiveWayToANewOne() throws Exception {
        // The preface, and settings with a window of 0 for every stream.
        var frames = new StringBuilder("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\6\4\0\0\0\0\0\0\4\0\0\0\0");
        String headers = "\202\206\4\10/metrics\1\11localhost";
        for (int stream = 1; stream < 16; stream += 2) {
            frames.append("\0\0" + (char) headers.length() + "\1\5\0\0\0" + (char) stream + headers);
        }
        try (Socket socket = new Socket("127.0.0.1", listener.port())) {
            socket.setSoTimeout((int) timeout.toMillis());
            socket.getOutputStream().write(frames.toString().getBytes(StandardCharsets.ISO_8859_1));
            var input = new DataInputStream(socket.getInputStream());
            int responses = 0;
            int resets = 0;
            while (responses < 8) {
                int lengthAndType = input.readInt();
                input.skipNBytes(5 + (lengthAndType >>> 8));
                responses += (lengthAndType & 0xff) == 1 ? 1 : 0;
                resets += (lengthAndType & 0xff) == 3 ? 1 : 0;
            }

            assertTrue(resets >= 3, "only four responses are kept in memory");
            assertTrue(get("/metrics").startsWith("200 "));
        }
    }

    @Test
    @Tag("full") // Only the time tells an eviction from the idle timeout.
    void idleConnectionsDoNotLockOutProbes() throws Exception {
        timeout = Duration.ofSeconds(20);
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 300; i++) {
                idle.add(new Socket("127.0.0.1", listener.port()));
            }
            assertEquals("200 ok\n", get("/healthz"));
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void rejectsWritesToProbesAndLargeBodies() throws Exception {
        assertEquals("HTTP/1.1 405", post("/metrics", 0));
        assertEquals("HTTP/1.1 413", post("/block", 5 << 20));
    }

    @Test
    void namesTheOptionIfThePortIsInUse() {
        Endpoint taken = Endpoint.parse("127.0.0.1:" + listener.port());
        IOException error = assertThrows(IOException.class, () -> HttpListener.start(taken, this, metrics, List.of()));
        assertTrue(error.getMessage().startsWith("cannot listen on http.listener=" + taken), error.getMessage());
    }

    /** Announces a body without sending it. */
    private String post(String path, int bodyBytes) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", listener.port())) {
            socket.setSoTimeout(60_000);
            String head = "POST " + path + " HTTP/1.1\r\nHost: x\r\nContent-Length: " + bodyBytes + "\r\n\r\n";
            socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
        }
    }

    private String get(String path) throws Exception {
        HttpResponse<String> response = client.send(request(path).build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + listener.port() + path))
                .timeout(timeout);
    }

    @Override
    public BrokerConfig config() {
        return assertDoesNotThrow(() -> new ConfigReader(BrokerSettings.OPTIONS)
                .overrides(Map.of("log.dir", "unused"))
                .read());
    }

    @Override
    public NodeStatus status() {
        return status;
    }

    @Override
    public @Nullable BrokerAccess broker() {
        return null;
    }
}
