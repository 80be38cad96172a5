package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.chaos.cluster.CommandResult;
import dev.balsa.cli.local.LocalSecurity;
import dev.balsa.system.S3Server;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A broker that the distribution's launcher starts under a memory limit, without a startup cache, as in the container
 * image. It has plaintext and secure listeners, and an S3 store.
 */
final class ContainedBroker implements AutoCloseable {
    static final String PASSWORD = "the password of alice";

    private static final Path DISTRIBUTION =
            Path.of("..", "deploy", "target", "balsa").toAbsolutePath();

    enum Port {
        GRPC,
        KAFKA,
        HTTP,
        SECURE_GRPC,
        SECURE_KAFKA,
        PEER
    }

    private final PortBlock ports = PortBlock.reserve();
    private final Path home;
    private final MemoryGroup group;
    private final S3Server s3;
    private final LocalSecurity security;
    private @Nullable Process process;

    ContainedBroker(Path home, MemoryGroup group, S3Server s3) throws IOException {
        this.home = home;
        this.group = group;
        this.s3 = s3;
        Files.copy(
                DISTRIBUTION.resolve("bin/balsa"),
                Files.createDirectory(home.resolve("bin")).resolve("balsa"),
                StandardCopyOption.COPY_ATTRIBUTES);
        for (String directory : List.of("conf", "lib")) {
            Files.createSymbolicLink(home.resolve(directory), DISTRIBUTION.resolve(directory));
        }
        security = new LocalSecurity(home);
        security.create(List.of("127.0.0.1"), address(Port.SECURE_GRPC));
        Map<String, String> options = new HashMap<>(security.brokerOptions());
        options.putAll(s3.brokerOptions("small"));
        options.put("super.users", "User:admin;User:alice;User:ANONYMOUS");
        List<String> lines = new ArrayList<>(List.of(
                "node.id=1",
                "controller.quorum.voters=1@" + address(Port.PEER),
                "log.dir=" + home.resolve("data"),
                "listener=" + address(Port.GRPC),
                "kafka.listener=" + address(Port.KAFKA),
                "http.listener=" + address(Port.HTTP),
                "peer.listener=" + address(Port.PEER),
                "listeners=SECURE_GRPC://" + address(Port.SECURE_GRPC) + ",SECURE_KAFKA://"
                        + address(Port.SECURE_KAFKA),
                "grpc.listener.names=SECURE_GRPC",
                "http.plaintext.enable=true",
                "listener.security.protocol.map=GRPC:PLAINTEXT,KAFKA:PLAINTEXT,SECURE_GRPC:SASL_SSL,SECURE_KAFKA:SASL_SSL",
                "log.retention.check.interval.ms=1000"));
        options.forEach((name, value) -> lines.add(name + "=" + value));
        Files.write(home.resolve("broker.properties"), lines);
    }

    int port(Port port) {
        return ports.first() + List.of(Port.values()).indexOf(port);
    }

    String address(Port port) {
        return "127.0.0.1:" + port(port);
    }

    private String caFile() {
        return Objects.requireNonNull(security.brokerOptions().get("ssl.ca.location"));
    }

    SSLContext trustingItsCertificate() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(Path.of(caFile()))) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    /** The options of a gRPC client that logs in with the administrator's certificate. */
    Map<String, Object> grpcOptions(Map<String, ?> more) {
        Map<String, Object> options = new HashMap<>(security.adminOptions());
        options.put("bootstrap.servers", address(Port.SECURE_GRPC));
        options.putAll(more);
        return options;
    }

    /** The options of a Kafka client that logs in as alice. */
    Map<String, Object> kafkaOptions(Map<String, ?> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.put("bootstrap.servers", address(Port.SECURE_KAFKA));
        options.put("security.protocol", "SASL_SSL");
        options.put("ssl.truststore.type", "PEM");
        options.put("ssl.truststore.location", caFile());
        options.put("sasl.mechanism", "SCRAM-SHA-256");
        options.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=alice password=\"" + PASSWORD
                        + "\";");
        return options;
    }

    /** Returns once the broker is ready. */
    void start() throws IOException {
        Process started = balsa("server", "start", "--config", "broker.properties")
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        home.resolve("server.log").toFile()))
                .start();
        process = started;
        await("the broker is ready")
                .atMost(Duration.ofMinutes(2))
                .failFast(() -> !started.isAlive())
                .until(this::passesHealthCheck);
    }

    /** Runs the health check of the compose file inside the group. */
    boolean passesHealthCheck() throws IOException, InterruptedException {
        String check = "exec 3<>/dev/tcp/127.0.0.1/" + port(Port.HTTP)
                + " && printf 'GET /readyz HTTP/1.0\\r\\n\\r\\n' >&3 && head -n 1 <&3 | grep -q ' 200 '";
        return group.run(List.of("timeout", "20", "bash", "-c", check)).start().waitFor() == 0;
    }

    /** Runs a command inside the group, over TLS. */
    CommandResult command(String... arguments) throws IOException, InterruptedException {
        Process command = balsa(arguments).start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new CommandResult(List.of(arguments), command.waitFor(), output, "");
    }

    private ProcessBuilder balsa(String... arguments) {
        ProcessBuilder builder = group.run(
                        Stream.concat(Stream.of(home.resolve("bin/balsa").toString()), Stream.of(arguments))
                                .toList())
                .directory(home.toFile())
                .redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.putAll(s3.environment());
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("BALSA_STATE", home.resolve("state").toString());
        environment.put(
                "BALSA_PROFILE", home.resolve("security/admin.properties").toString());
        // Native libraries that are unpacked to a tmpfs count toward the limit.
        environment.merge(
                "BALSA_JAVA_OPTS", "-Djava.io.tmpdir=" + temporaryDirectory(), (old, more) -> old + " " + more);
        return builder;
    }

    private Path temporaryDirectory() {
        Path directory = Path.of("/dev/shm", "balsa-test-" + ports.first());
        var _ = directory.toFile().mkdir();
        return directory;
    }

    void assertRunning() throws IOException {
        assertEquals(0, group.oomKills(), "processes that the kernel has killed");
        assertEquals(
                List.of(),
                Files.readAllLines(home.resolve("server.log"), StandardCharsets.ISO_8859_1).stream()
                        .dropWhile(line -> !line.contains(" ERROR ") && !line.matches(".*OutOf(Direct)?MemoryError.*"))
                        .limit(20)
                        .toList());
        assertTrue(process != null && process.isAlive(), "the broker has exited");
    }

    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    @Override
    public void close() throws IOException {
        kill();
        ports.close();
        try (Stream<Path> files = Files.list(temporaryDirectory())) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(temporaryDirectory());
    }
}
