package dev.balsa.bench.compare;

import dev.balsa.bench.Await;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Three brokers of the built distribution, with a preallocated journal as in production. */
final class BalsaCluster implements Cluster {
    private static final int BROKERS = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ProcessCluster processes;
    private final @Nullable Certificates certificates;

    BalsaCluster(Path directory, boolean tls) throws IOException {
        this.processes = ProcessCluster.in(directory, BROKERS, List.of("journal.preallocate=true"));
        this.certificates = tls ? new Certificates(processes.directory().resolve("security")) : null;
        if (tls) {
            processes.secure();
        }
    }

    /** Returns null for plaintext. The files exist once the cluster has started. */
    @Nullable
    Certificates certificates() {
        return certificates;
    }

    @Override
    public void start() throws IOException {
        processes.up();
        if (certificates != null) {
            certificates.writeKeyStores();
        }
    }

    @Override
    public String bootstrap() {
        return processes.bootstrap();
    }

    String kafkaBootstrap() {
        return processes.kafkaBootstrap();
    }

    @Override
    public List<Long> pids() throws IOException {
        List<Long> pids = new ArrayList<>();
        for (int id = 1; id <= BROKERS; id++) {
            pids.add(processes.process(id).pid());
        }
        return pids;
    }

    @Override
    public void createTopic(String name, int partitions, Map<String, String> options) throws IOException {
        try (BalsaAdmin admin = admin()) {
            admin.createTopic(new NewTopic(name, partitions, BROKERS));
            Await.untilRemote(
                    "a leader for every partition of " + name,
                    TIMEOUT,
                    () -> admin.describeTopic(name).partitions().stream().allMatch(one -> one.leader() >= 0));
        }
    }

    @Override
    public void deleteTopic(String name) {
        try (BalsaAdmin admin = admin()) {
            admin.deleteTopic(name);
        }
    }

    private BalsaAdmin admin() {
        return new BalsaAdmin(Certificates.connection(bootstrap(), certificates));
    }

    @Override
    public void close() throws IOException {
        processes.close();
    }
}
