package dev.balsa.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A client of the control API that {@code docs/reference/test-cluster.md} describes. Thread-safe. */
final class Control {
    static final String TIMEOUT_FIELD = "timeout_ms";
    static final String STALL_TIMEOUT_FIELD = "stall_timeout_ms";

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
    /** The cluster limits its own waits, so this only ends a request to a frozen cluster. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(5);

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(CONNECT_TIMEOUT)
            .build();
    private final String url;

    Control(String url) {
        if (!url.startsWith("http://")) {
            throw TestClusterException.unavailable(
                    "\"" + url + "\" is not the address of a control API; use the value of \"control\" that balsa"
                            + " test-cluster prints, such as http://127.0.0.1:19000",
                    null);
        }
        this.url = url.replaceFirst("/+$", "");
    }

    String url() {
        return url;
    }

    Json get(String path, Json fields) {
        String query = fields.fields().entrySet().stream()
                .map(field -> field.getKey() + "="
                        + URLEncoder.encode(field.getValue().toString(), UTF_8))
                .collect(Collectors.joining("&"));
        return parse(send("GET", query.isEmpty() ? path : path + "?" + query, Json.EMPTY));
    }

    Json post(String path, Json fields) {
        return parse(send("POST", path, fields));
    }

    /** Returns the body of the response. */
    String send(String method, String path, Json fields) {
        long waitMs = Stream.of(TIMEOUT_FIELD, STALL_TIMEOUT_FIELD)
                .filter(fields.fields()::containsKey)
                .mapToLong(name -> Math.max(0, fields.number(name)))
                .sum();
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .timeout(RESPONSE_TIMEOUT.plusMillis(waitMs))
                .header("Content-Type", "application/json")
                .method(
                        method,
                        fields.fields().isEmpty()
                                ? BodyPublishers.noBody()
                                : BodyPublishers.ofString(fields.toString()))
                .build();
        HttpResponse<String> response;
        try {
            response = http.send(request, BodyHandlers.ofString(UTF_8));
        } catch (IOException e) {
            throw TestClusterException.unavailable(
                    "the test cluster at " + url + " did not respond to " + method + " " + path + " (" + e
                            + "); if BALSA_CONTROL names it, start it or unset the variable",
                    e);
        } catch (InterruptedException e) {
            throw TestClusterException.interrupted(e);
        }
        if (response.statusCode() >= 300) {
            Json error = parse(response.body());
            throw new TestClusterException(error.text("code"), error.text("error"), null);
        }
        return response.body();
    }

    private Json parse(String body) {
        try {
            return Json.parse(body);
        } catch (IllegalArgumentException e) {
            throw TestClusterException.unavailable(
                    url + " is not the control API of a test cluster: it sent no JSON", e);
        }
    }
}
