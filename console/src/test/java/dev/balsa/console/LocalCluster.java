package dev.balsa.console;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.server.BrokerDependencies;
import dev.balsa.broker.server.BrokerLogging;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.server.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** Real brokers in this process, with requests to their consoles. */
final class LocalCluster implements AutoCloseable {
    private final PortBlock ports = PortBlock.reserve();
    private final Map<Integer, Node> nodes = new TreeMap<>();
    private final Path directory;
    private final int size;

    LocalCluster(Path directory, int size) throws IOException {
        BrokerLogging.install();
        this.directory = directory;
        this.size = size;
    }

    void start(int id, Map<String, String> overrides) throws IOException, ConfigException {
        Map<String, String> options = new HashMap<>();
        options.put("node.id", Integer.toString(id));
        options.put("log.dir", directory.resolve("broker-" + id).toString());
        options.put("listener", "127.0.0.1:" + port(id, 0));
        options.put("peer.listener", "127.0.0.1:" + port(id, 1));
        options.put("http.listener", "127.0.0.1:" + port(id, 2));
        options.put(
                "controller.quorum.voters",
                IntStream.rangeClosed(1, size)
                        .mapToObj(voter -> voter + "@127.0.0.1:" + port(voter, 1))
                        .collect(Collectors.joining(",")));
        options.put("journal.file.bytes", "4MiB");
        options.put("journal.files", "4");
        options.put("shutdown.timeout.ms", "200");
        options.put("auto.leader.rebalance.enable", "false");
        options.put("offsets.topic.num.partitions", "1");
        options.put("transaction.state.log.num.partitions", "1");
        options.putAll(overrides);
        var settings = BrokerSettings.of(new ConfigReader().overrides(options).read());
        nodes.put(
                id,
                Node.start(settings, BrokerDependencies.system(), reason -> System.err.println(id + ": " + reason)));
    }

    void awaitReady() {
        eventually(() -> assertTrue(nodes.values().stream().allMatch(Node::isReady)));
    }

    void stop(int id) {
        nodes.remove(id).close();
    }

    Map<String, Object> clientOptions(Map<String, Object> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.put("bootstrap.servers", "127.0.0.1:" + port(1, 0));
        return options;
    }

    int httpPort(int id) {
        return port(id, 2);
    }

    Reply get(int id, String target) throws IOException {
        return Reply.request(port(id, 2), "GET " + target, "", "Host: localhost");
    }

    /** @param json with single quotes */
    Reply post(int id, String target, String json) throws IOException {
        return Reply.request(
                port(id, 2),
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

    private int port(int id, int listener) {
        return ports.first() + 3 * id + listener;
    }

    @Override
    public void close() {
        nodes.values().parallelStream().forEach(Node::close);
        ports.close();
    }
}
