package dev.balsa.cli.doctor;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.broker.server.BrokerDependencies;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.server.Node;
import dev.balsa.cli.Balsa;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Brokers in this process with real sockets and a CA, and the commands that examine them. */
final class Deployment implements AutoCloseable {

    static final Duration WAIT = Duration.ofMinutes(2);
    static final int GRPC = 0;
    static final int PEER = 1;

    record Run(int exitCode, String output) {
        void expect(int expectedCode, String... patterns) {
            assertEquals(expectedCode, exitCode, output);
            for (String pattern : patterns) {
                assertTrue(Pattern.compile(pattern).matcher(output).find(), () -> pattern + " is not in:\n" + output);
            }
        }
    }

    final CertificateAuthority ca;
    private final Path directory;
    private final PortBlock ports = PortBlock.reserve();
    private final Map<Integer, Node> nodes = new TreeMap<>();

    Deployment(Path directory) throws IOException {
        this.directory = directory;
        ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        Files.writeString(directory.resolve("empty.properties"), "");
    }

    static Instant inDays(int days) {
        return Instant.now().plus(Duration.ofDays(days));
    }

    /** @param slot one of the broker's 50 ports */
    String address(int id, int slot) {
        return "127.0.0.1:" + (ports.first() + 50 * id + slot);
    }

    /** Starts or restarts a broker. */
    void start(int id, List<Integer> controllers, Map<String, String> more) throws Exception {
        Optional.ofNullable(nodes.remove(id)).ifPresent(Node::close);
        Map<String, String> options = new TreeMap<>(Map.of(
                "node.id",
                Integer.toString(id),
                "log.dir",
                directory.resolve("broker-" + id).toString(),
                "listener",
                address(id, GRPC),
                "peer.listener",
                address(id, PEER),
                "journal.file.bytes",
                "4MiB",
                "shutdown.timeout.ms",
                "200",
                "controller.quorum.voters",
                controllers.stream()
                        .map(voter -> voter + "@" + address(voter, PEER))
                        .collect(Collectors.joining(","))));
        options.putAll(more);
        var settings = BrokerSettings.of(
                new ConfigReader(BrokerSettings.OPTIONS).overrides(options).read());
        nodes.put(id, Node.start(settings, BrokerDependencies.system(), _ -> {}));
    }

    void awaitReady() {
        await().atMost(WAIT).until(() -> nodes.values().stream().allMatch(Node::isReady));
    }

    /** @param command its words, in which {@code ~} stands for the directory */
    Run balsa(String bootstrap, String command) {
        var output = new StringWriter();
        var writer = new PrintWriter(output, true);
        String[] words = Stream.of((command + " --profile ~/empty.properties -b " + bootstrap).split(" +", -1))
                .map(word -> word.replace("~", directory.toString()))
                .toArray(String[]::new);
        int exitCode = Balsa.commandLine().setOut(writer).setErr(writer).execute(words);
        System.out.println("$ " + command + "\n" + output);
        return new Run(exitCode, output.toString());
    }

    @Override
    public void close() {
        nodes.values().forEach(Node::close);
        ports.close();
    }
}
