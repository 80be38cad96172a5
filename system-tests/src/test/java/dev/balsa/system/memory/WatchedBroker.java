package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.cli.process.BrokerMain;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A single broker process with the distribution's JVM options, whose memory usage can be measured. */
final class WatchedBroker implements AutoCloseable {
    private static final Path OPTIONS = Path.of("..", "deploy", "src", "dist", "conf", "server.options");
    private static final Pattern HEAP = Pattern.compile("heap\\s+total [^\\n]*used (\\d+)K");
    private static final Pattern OFF_HEAP = Pattern.compile("Other \\(reserved=\\d+KB, committed=(\\d+)KB\\)");
    private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+(\\d+) kB");

    private final PortBlock ports;
    private final Path log;
    private final Process process;

    private WatchedBroker(PortBlock ports, Path log, Process process) {
        this.ports = ports;
        this.log = log;
        this.process = process;
    }

    /** Starts the process without waiting. The broker is ready once {@link #createTopic} returns. */
    static WatchedBroker start(Path home, List<String> jvmOptions, List<String> configs) throws IOException {
        PortBlock ports = PortBlock.reserve();
        Path data = home.resolve("data");
        List<String> lines = new ArrayList<>(List.of(
                "listener=127.0.0.1:" + ports.first(),
                "peer.listener=127.0.0.1:" + (ports.first() + 1),
                "node.id=1",
                "controller.quorum.voters=1@127.0.0.1:" + (ports.first() + 1),
                "log.dir=" + data.toAbsolutePath()));
        lines.addAll(configs);
        Path properties = Files.write(home.resolve("broker.properties"), lines);
        Path log = home.resolve("server.log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + OPTIONS,
                "-XX:NativeMemoryTracking=summary"));
        command.addAll(jvmOptions);
        command.addAll(List.of(
                "-cp", System.getProperty("java.class.path"), BrokerMain.class.getName(), properties.toString()));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        return new WatchedBroker(ports, log, process);
    }

    int port() {
        return ports.first();
    }

    String bootstrap() {
        return "127.0.0.1:" + port();
    }

    void createTopic(String name, int partitions) throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", bootstrap()))) {
            // The controller starts responding shortly before the broker has registered.
            await("the broker is registered")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> admin.describeCluster().brokers().stream().anyMatch(BrokerDescription::alive));
            admin.createTopic(new NewTopic(name, partitions, 1));
        } catch (BalsaException e) {
            throw new IllegalStateException("Failed to create a topic; server log: " + log(), e);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the contents of the server log. */
    String log() throws IOException {
        return Files.readString(log, StandardCharsets.ISO_8859_1);
    }

    /** Returns the heap usage after a full GC. */
    long liveHeapBytes() throws IOException {
        jcmd("GC.run");
        return kibibytes(HEAP, jcmd("GC.heap_info"));
    }

    /** Returns the off-heap memory allocated by Java code: network and journal buffers. */
    long directBytes() throws IOException {
        return kibibytes(OFF_HEAP, jcmd("VM.native_memory", "summary"));
    }

    /** Counts platform and virtual threads. */
    int threads() throws IOException {
        Path dump = log.resolveSibling("threads.txt").toAbsolutePath();
        jcmd("Thread.dump_to_file", "-overwrite", dump.toString());
        return (int) Files.readAllLines(dump).stream()
                .filter(line -> line.startsWith("#"))
                .count();
    }

    long residentBytes() throws IOException {
        return kibibytes(RESIDENT, Files.readString(Path.of("/proc", Long.toString(process.pid()), "status")));
    }

    private static long kibibytes(Pattern pattern, String text) throws IOException {
        Matcher matcher = pattern.matcher(text);
        if (!matcher.find()) {
            throw new IOException("no " + pattern + " in: " + text);
        }
        return Long.parseLong(matcher.group(1)) << 10;
    }

    private String jcmd(String... command) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(), Long.toString(process.pid())));
        line.addAll(List.of(command));
        Process jcmd = new ProcessBuilder(line).redirectErrorStream(true).start();
        String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        jcmd.onExit().join();
        return output;
    }

    @Override
    public void close() {
        process.destroyForcibly();
        process.onExit().join();
        ports.close();
    }
}
