package dev.balsa.console;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.server.LocalBrokers;
import dev.balsa.broker.server.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** Real brokers in this process, with requests to their consoles. */
final class LocalCluster implements AutoCloseable {
    private final LocalBrokers brokers;

    LocalCluster(Path directory, int size) throws IOException {
        brokers = new LocalBrokers(directory, size, size)
                .option("offsets.topic.num.partitions", "1")
                .option("transaction.state.log.num.partitions", "1");
    }

    void start(int id, Map<String, String> overrides) throws IOException, ConfigException {
        Map<String, String> options = new HashMap<>(Map.of("http.listener", "127.0.0.1:" + httpPort(id)));
        options.putAll(overrides);
        brokers.launch(id, options);
    }

    void awaitReady() {
        eventually(() ->
                assertTrue(brokers.runningIds().stream().map(brokers::node).allMatch(Node::isReady)));
    }

    void stop(int id) {
        brokers.stop(id);
    }

    Map<String, Object> clientOptions(Map<String, Object> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.put("bootstrap.servers", "127.0.0.1:" + brokers.clientPort(1));
        return options;
    }

    int httpPort(int id) {
        return brokers.frontEndPort(id);
    }

    Reply get(int id, String target) throws IOException {
        return Reply.request(httpPort(id), "GET " + target, "", "Host: localhost");
    }

    /** @param json with single quotes */
    Reply post(int id, String target, String json) throws IOException {
        return Reply.request(
                httpPort(id),
                "POST " + target,
                json.replace('\'', '"'),
                "Host: localhost",
                "Content-Type: application/json");
    }

    /** Follows a path such as {@code topics.0.name}. Returns null if the last member is absent. */
    static JsonElement at(JsonElement json, String path) {
        for (String step : path.split("\\.", -1)) {
            assertNotNull(json, path);
            if (json instanceof JsonArray array) {
                assertTrue(Integer.parseInt(step) < array.size(), () -> path + ": " + array);
                json = array.get(Integer.parseInt(step));
            } else {
                json = json.getAsJsonObject().get(step);
            }
        }
        return json;
    }

    /** The values at a path in each element of an array. */
    static List<String> each(JsonElement array, String path) {
        return array.getAsJsonArray().asList().stream()
                .map(element -> at(element, path).getAsString())
                .toList();
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(50))
                .untilAsserted(assertion);
    }

    @Override
    public void close() {
        brokers.close();
    }
}
