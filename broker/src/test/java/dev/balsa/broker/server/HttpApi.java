package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Calls the HTTP API of one broker. Apostrophes in bodies stand for quotation marks. */
final class HttpApi implements AutoCloseable {
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final int port;

    HttpApi(int port) {
        this.port = port;
    }

    HttpRequest.Builder request(String method, String body) {
        return HttpRequest.newBuilder(URI.create(
                        "http://127.0.0.1:" + port + "/" + (method.startsWith("balsa.") ? "" : "balsa.v1.") + method))
                .timeout(Duration.ofSeconds(60))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
    }

    /** Returns the status and the body, with apostrophes for quotation marks. */
    String send(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body().replace('"', '\'');
    }

    String call(String method, String body) throws Exception {
        return send(request(method, body));
    }

    InputStream stream(HttpRequest.Builder request) throws Exception {
        return respond(request).body();
    }

    HttpResponse<InputStream> respond(HttpRequest.Builder request) throws Exception {
        return client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    }

    String get(String path) throws Exception {
        return send(to(path));
    }

    HttpRequest.Builder to(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }

    /** Sends a request on a connection of its own, and reads nothing. */
    Socket open(String host, String method, String body) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(4 << 10);
        socket.setSoTimeout(60_000);
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        String text =
                "POST /balsa.v1.%s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(method, host, body.length(), body.replace('\'', '"'));
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    static void assertContains(String actual, String... parts) {
        for (String part : parts) {
            assertTrue(actual.contains(part), () -> "expected " + part + " in " + actual);
        }
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
