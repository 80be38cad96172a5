package dev.balsa.system;

import dev.balsa.broker.config.PortBlock;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * An S3 server with one bucket, in a process of its own. The system property {@code balsa.s3.server} selects {@code
 * s3proxy} (the default, from Maven), or {@code seaweedfs} or {@code rclone}, which must be on the PATH.
 */
public final class S3Server implements AutoCloseable {
    public static final String BUCKET = "balsa";
    private static final String ACCESS_KEY = "test-access-key";
    private static final String SECRET_KEY = "test-secret-key";

    private final PortBlock ports = PortBlock.reserve();
    private final Process process;
    private final Path log;

    private S3Server(Path directory) throws IOException {
        Path data = Files.createDirectories(directory.resolve("data"));
        log = directory.resolve("server.log");
        List<String> command = switch (System.getProperty("balsa.s3.server", "s3proxy")) {
            case "s3proxy" -> s3proxy(data);
            case "seaweedfs" -> seaweedfs(data);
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
        process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    /** Returns once the bucket accepts writes. */
    public static S3Server start(Path directory) throws IOException {
        S3Server server = new S3Server(directory.toAbsolutePath());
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
