package dev.balsa.system.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import dev.balsa.system.support.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Two brokers swap their IP addresses, as pods may. The JDK's hosts file stands in for DNS. */
@Tag("full")
@Timeout(300)
class DnsChangeTest {

    @TempDir
    private Path directory;

    private final Map<Integer, Process> running = new TreeMap<>();

    @AfterEach
    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
    void survivingBrokerResolvesItsPeersAgain() throws IOException {
        try (PortBlock ports = PortBlock.reserve();
                BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", "127.0.0.1:" + ports.first()))) {
            publish("127.0.0.2", "127.0.0.3");
            for (int id = 1; id <= 3; id++) {
                start(id, ports.first());
            }
            awaitHealthy(admin);

            stop(2);
            stop(3);
            publish("127.0.0.3", "127.0.0.2");
            start(2, ports.first());
            start(3, ports.first());
            awaitHealthy(admin);
        }
    }

    /** The health check of broker 1 uses all its kinds of peer connections. */
    private static void awaitHealthy(BalsaAdmin admin) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptionsInstanceOf(BalsaException.class)
                .untilAsserted(() -> {
                    ClusterDescription cluster = admin.describeCluster();
                    assertEquals(List.of(), cluster.problems());
                    assertEquals(3, cluster.brokers().size());
                });
    }

    private void publish(String second, String third) throws IOException {
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 node1\n" + second + " node2\n" + third + " node_3\n");
    }

    private void start(int id, int port) throws IOException {
        // A name with an underscore, as containers have, takes another resolver.
        String host = id == 3 ? "node_3" : "node" + id;
        List<String> options = new ArrayList<>(Settings.SMALL_JOURNAL);
        options.addAll(List.of(
                "node.id=" + id,
                "log.dir=" + directory.resolve("data" + id),
                "listener=" + host + ":" + port,
                "peer.listener=" + host + ":" + (port + 1),
                "controller.quorum.voters=1@node1:" + (port + 1)));
        Path config = Files.write(directory.resolve(id + ".properties"), options);
        List<String> command = ProcessCluster.launcher();
        command.addAll(List.of("server", "start", "--config", config.toString()));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(id + ".log").toFile()));
        builder.environment().put("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file=" + directory.resolve("hosts"));
        running.put(id, builder.start());
    }

    private void stop(int id) {
        Objects.requireNonNull(running.remove(id)).destroyForcibly().onExit().join();
    }
}
