package dev.balsa.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.testkit.cluster.ClusterOptions;
import dev.balsa.testkit.cluster.Janitor;
import dev.balsa.testkit.control.ControlServer;
import dev.balsa.testkit.control.TestKit;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;

/** A client of the control API. JSON in tests has single quotes. */
final class Control implements AutoCloseable {
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<AutoCloseable> owned = new ArrayList<>();
    final TestKit.Addresses addresses;

    Control(TestKit.Addresses addresses) {
        this.addresses = addresses;
    }

    /** Starts a cluster whose control API runs in this JVM. */
    static Control start(int brokers, boolean hasProcesses) throws IOException, ConfigException {
        return start(ClusterOptions.of(brokers, hasProcesses));
    }

    static Control start(ClusterOptions options) throws IOException, ConfigException {
        Janitor janitor = new Janitor();
        TestKit kit = new TestKit(options, janitor);
        ControlServer server = new ControlServer(kit, () -> {});
        Control control = new Control(kit.addresses());
        control.owned.addAll(List.of(server, kit, janitor));
        kit.start();
        server.start();
        return control;
    }

    HttpResponse<String> send(String method, String path, String json, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(addresses.control() + path))
                .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    JsonObject call(String method, String path, String json) {
        HttpResponse<String> response = send(method, path, json);
        assertEquals(200, response.statusCode(), response.body());
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }

    JsonObject post(String path, String json) {
        return call("POST", path, json);
    }

    JsonObject fault(String fields) {
        return post("/faults", "{" + fields + "}");
    }

    /** Returns the rule's path. */
    String rule(String fields) {
        return "/rules/" + post("/rules", "{" + fields + "}").get("id");
    }

    int hits(String rule) {
        return call("GET", rule, "").get("hits").getAsInt();
    }

    List<String> values(String topic) {
        return fieldOfEach(call("GET", "/records?topic=" + topic, ""), "records", "value");
    }

    List<String> states() {
        return fieldOfEach(call("GET", "/cluster", ""), "brokers", "state");
    }

    /** Asserts the kinds of the verdict's findings, and returns its report. */
    String assertFindings(String expectations, String... kinds) {
        JsonObject verdict = post("/verdict", "{" + expectations + "}");
        String report = verdict.get("report").getAsString();
        assertEquals(List.of(kinds), fieldOfEach(verdict, "findings", "kind"), report);
        assertEquals(kinds.length == 0, verdict.get("passed").getAsBoolean());
        return report;
    }

    static List<String> fieldOfEach(JsonObject response, String list, String field) {
        return response.getAsJsonArray(list).asList().stream()
                .map(element -> element.getAsJsonObject().get(field).getAsString())
                .toList();
    }

    static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> "expected " + part + " in: " + text);
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
        for (AutoCloseable resource : owned) {
            try {
                resource.close();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
