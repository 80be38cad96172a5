package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Await;
import io.nats.client.Connection;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.Nats;
import io.nats.client.api.StorageType;
import io.nats.client.api.StreamConfiguration;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Three NATS JetStream servers with default settings. Each partition maps to a stream with three replicas. */
public final class NatsCluster implements Cluster {
    private static final String PROGRAM = "nats-server";

    private final Path directory;
    private final ChildProcesses processes;

    public NatsCluster(Path directory) throws IOException {
        this.directory = directory;
        this.processes = new ChildProcesses();
    }

    public static boolean isInstalled() {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .anyMatch(place -> Files.isExecutable(Path.of(place, PROGRAM)));
    }

    /** Returns the subject of a partition's stream. */
    public static String subject(String topic, int partition) {
        return topic + "." + partition;
    }

    @Override
    public void start() throws Exception {
        for (int server = 1; server <= BROKERS; server++) {
            Path home = Files.createDirectories(directory.resolve("server-" + server));
            Files.write(
                    home.resolve("server.conf"),
                    List.of(
                            "server_name: server-" + server,
                            "listen: " + processes.address(server),
                            "jetstream { store_dir: \"" + home.resolve("data") + "\" }",
                            "cluster { name: compared, listen: "
                                    + processes.address(ChildProcesses.PEER_PORT_OFFSET + server) + ", routes: ["
                                    + urls(ChildProcesses.PEER_PORT_OFFSET) + "] }"));
            processes.start(server, home, List.of(PROGRAM, "-c", "server.conf"));
        }
        // Stream creation succeeds once the servers have formed a cluster.
        Await.untilRemote("three NATS servers (their logs are in " + directory + ")", Duration.ofMinutes(1), () -> {
            try {
                createTopic("first", 1, Map.of());
                return true;
            } catch (IOException | JetStreamApiException notFormed) {
                return false;
            }
        });
        deleteTopic("first");
    }

    private String urls(int portOffset) {
        return ChildProcesses.join(BROKERS, server -> "nats://" + processes.address(portOffset + server));
    }

    @Override
    public Map<String, String> clientOptions(Client client) {
        return Map.of("bootstrap.servers", urls(0));
    }

    @Override
    public List<Long> pids() {
        return processes.pids();
    }

    @Override
    public void createTopic(String name, int partitions, Map<String, String> options) throws Exception {
        manage(streams -> {
            for (int partition = 0; partition < partitions; partition++) {
                streams.addStream(StreamConfiguration.builder()
                        .name(name + "-" + partition)
                        .subjects(subject(name, partition))
                        .replicas(BROKERS)
                        .storageType(StorageType.File)
                        .build());
            }
        });
    }

    @Override
    public void deleteTopic(String name) throws Exception {
        manage(streams -> {
            for (String stream : streams.getStreamNames()) {
                if (stream.startsWith(name + "-")) {
                    streams.deleteStream(stream);
                }
            }
        });
    }

    @FunctionalInterface
    private interface Task {
        void run(JetStreamManagement streams) throws Exception;
    }

    private void manage(Task task) throws Exception {
        Connection connection = Nats.connect(urls(0));
        try {
            task.run(connection.jetStreamManagement());
        } finally {
            connection.close();
        }
    }

    @Override
    public void close() {
        processes.close();
    }
}
