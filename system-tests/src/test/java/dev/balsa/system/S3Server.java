package dev.balsa.system;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.balsa.broker.config.PortBlock;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * An S3 server with one bucket, in a process of its own. The system property {@code balsa.s3.server} selects {@code
 * s3proxy} (the default, from Maven), or {@code seaweedfs}, {@code rclone} or {@code minio}, which must be on the PATH.
 */
public final class S3Server implements AutoCloseable {
    public static final String BUCKET = "balsa";
    private static final String ACCESS_KEY = "test-access-key";
    private static final String SECRET_KEY = "test-secret-key";

    private final PortBlock ports = PortBlock.reserve();
    private final Process process;
    private final Path log;

    private S3Server(Path directory, String name) throws IOException {
        Path data = Files.createDirectories(directory.resolve("data"));
        log = directory.resolve("server.log");
        List<String> command = switch (name) {
            case "s3proxy" -> s3proxy(data);
            case "seaweedfs" -> seaweedfs(data);
            case "minio" ->
                List.of(
                        "minio",
                        "server",
                        data.toString(),
                        "--address",
                        "127.0.0.1:" + ports.first(),
                        "--certs-dir",
                        directory.resolve("certs").toString());
            case "rclone" ->
                List.of(
                        "rclone",
                        "serve",
                        "s3",
                        "--addr=127.0.0.1:" + ports.first(),
                        "--auth-key=" + ACCESS_KEY + "," + SECRET_KEY,
                        data.toString());
            case String other -> throw new IllegalArgumentException("unknown S3 server " + other);
        };
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().putAll(environment());
        builder.environment()
                .putAll(Map.of(
                        "MINIO_ROOT_USER",
                        ACCESS_KEY,
                        "MINIO_ROOT_PASSWORD",
                        SECRET_KEY,
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_UPDATE",
                        "off"));
        process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    /** Returns once the bucket accepts writes. */
    public static S3Server start(Path directory) throws IOException {
        return start(directory, System.getProperty("balsa.s3.server", "s3proxy"));
    }

    /** Starts this server, whatever the system property says. Skips the test if it is not installed. */
    public static S3Server startInstalled(Path directory, String name, String... programs) throws IOException {
        for (String program : programs) {
            assumeTrue(
                    Stream.of(System.getenv("PATH").split(":"))
                            .anyMatch(folder -> Files.isExecutable(Path.of(folder, program))),
                    program + " is not on the PATH");
        }
        return start(directory, name);
    }

    private static S3Server start(Path directory, String name) throws IOException {
        S3Server server = new S3Server(directory.toAbsolutePath(), name);
        try {
            server.createBucket();
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw new IOException("the S3 server did not start:\n" + Files.readString(server.log), e);
        }
    }

    public String endpoint() {
        return "http://127.0.0.1:" + ports.first();
    }

    public Map<String, String> brokerOptions(String prefix) {
        return Map.of("object.store.url", "s3://" + BUCKET + "/" + prefix, "object.store.s3.endpoint", endpoint());
    }

    /** The credentials, for another process. */
    public Map<String, String> environment() {
        return Map.of("AWS_ACCESS_KEY_ID", ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", SECRET_KEY);
    }

    /** The credentials, for a JVM. */
    public Map<String, String> systemProperties() {
        return Map.of("aws.accessKeyId", ACCESS_KEY, "aws.secretAccessKey", SECRET_KEY);
    }

    private List<String> s3proxy(Path data) throws IOException {
        Path properties = Files.write(
                data.resolveSibling("s3proxy.properties"),
                List.of(
                        "s3proxy.endpoint=" + endpoint(),
                        "s3proxy.authorization=aws-v2-or-v4",
                        "s3proxy.identity=" + ACCESS_KEY,
                        "s3proxy.credential=" + SECRET_KEY,
                        "jclouds.provider=filesystem",
                        "jclouds.filesystem.basedir=" + data));
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "-cp",
                Files.readString(Path.of("s3proxy/target/classpath.txt")).strip(),
                "org.gaul.s3proxy.Main",
                "--properties",
                properties.toString());
    }

    private List<String> seaweedfs(Path data) {
        List<String> command = new ArrayList<>(List.of(
                "weed",
                "server",
                "-s3",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-dir=" + data,
                "-master.raftHashicorp",
                "-master.electionTimeout=1s",
                "-master.volumeSizeLimitMB=256",
                "-volume.max=32",
                "-s3.port.iceberg=0"));
        int port = ports.first();
        for (String service : List.of("s3", "master", "volume", "filer")) {
            command.add("-" + service + ".port=" + port++);
            command.add("-" + service + ".port.grpc=" + port++);
        }
        return command;
    }

    /** Adds a user of MinIO with this policy, and returns its credentials for another process. Needs {@code mc}. */
    public Map<String, String> addUser(String name, String policy) throws IOException, InterruptedException {
        Path file = Files.writeString(log.resolveSibling(name + ".json"), policy);
        mc("admin", "user", "add", "s3", name, name + "-secret");
        mc("admin", "policy", "create", "s3", name, file.toString());
        mc("admin", "policy", "attach", "s3", name, "--user", name);
        return Map.of("AWS_ACCESS_KEY_ID", name, "AWS_SECRET_ACCESS_KEY", name + "-secret");
    }

    private void mc(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                        Stream.concat(Stream.of("mc"), Stream.of(arguments)).toList())
                .redirectErrorStream(true);
        builder.environment().put("MC_CONFIG_DIR", log.resolveSibling("mc").toString());
        builder.environment().put("MC_HOST_s3", endpoint().replace("://", "://" + ACCESS_KEY + ":" + SECRET_KEY + "@"));
        Process mc = builder.start();
        String output = new String(mc.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (mc.waitFor() != 0) {
            throw new IOException("mc failed: " + output);
        }
    }

    /** Returns a new client, which the caller closes. */
    public S3Client client() {
        return S3Client.builder()
                .endpointOverride(URI.create(endpoint()))
                .forcePathStyle(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
    }

    private void createBucket() {
        try (S3Client s3 = client()) {
            Awaitility.await()
                    .atMost(Duration.ofSeconds(90))
                    .failFast(() -> !process.isAlive())
                    .ignoreExceptionsInstanceOf(SdkException.class)
                    .untilAsserted(() -> {
                        if (s3.listBuckets().buckets().isEmpty()) {
                            s3.createBucket(request -> request.bucket(BUCKET));
                        }
                        s3.putObject(request -> request.bucket(BUCKET).key("ready"), RequestBody.fromString("ready"));
                    });
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        ports.close();
    }
}
