package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.Trial;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Reads one topic repeatedly. Each distribution uses its own client library. */
@Command(
        name = "consume",
        description = {
            "Throughput and CPU time of reading 1 GB from the page cache, with both Java clients.",
            "A trial is a new cluster, and takes just over a minute. Each pass over the topic is a sample."
        })
public final class Consume extends ClusterScenario {
    private static final String TOPIC = "read";
    private static final int RECORDS = 1_000_000;
    private static final Set<String> METRICS =
            Set.of(ClientRun.RECORDS_PER_SECOND, "Broker CPU, s/GB", "Client CPU, s/GB");

    @Option(names = "--warm-up", paramLabel = "SECONDS", description = "Per client.")
    private double warmUpSeconds = 22;

    @Option(names = "--seconds", paramLabel = "SECONDS", description = "The length of each measurement.")
    private double seconds = 6;

    @Option(names = "--clients", split = ",", paramLabel = "CLIENT", description = "Any of ${COMPLETION-CANDIDATES}.")
    private List<Client> clients = List.of(Client.values());

    public Consume() {
        super(1);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        boolean isKafka = trial.subject().equals(KAFKA);
        List<Path> libraries = isKafka
                ? List.of()
                : List.of(BalsaCluster.distribution(trial.subject()).resolve("lib/*"));
        int records = trial.scaled(RECORDS);
        try (LogCluster cluster = cluster(trial)) {
            cluster.start();
            fill(cluster, records);
            for (Client client : isKafka ? List.of(Client.KAFKA) : clients) {
                List<String> arguments = ClientRun.arguments(cluster, client, Load.READ, TOPIC, warmUpSeconds, seconds);
                arguments.add("--stored-records=" + records);
                String label = client == Client.BALSA ? "Balsa client: " : "Kafka client: ";
                trial.fork(ClientRun.JVM_OPTIONS, libraries, arguments).stream()
                        .filter(sample -> METRICS.contains(sample.metric()))
                        .forEach(sample -> trial.add(label + sample.metric(), sample.value()));
            }
        }
    }

    /** Uses Kafka's producer for every subject, so that all store similar batches. */
    private static void fill(LogCluster cluster, int records) throws Exception {
        cluster.createTopic(TOPIC, Load.READ.partitions, Map.of());
        Map<String, String> options = Load.READ.producerOptions(Contender.KAFKA);
        options.putAll(cluster.clientOptions(Client.KAFKA));
        var failure = new AtomicReference<Throwable>();
        byte[] value = new byte[Load.READ.recordBytes];
        Client.Producer producer = Client.KAFKA.producer(options);
        try {
            for (int i = 0; i < records && failure.get() == null; i++) {
                producer.send(TOPIC, i % Load.READ.partitions, null, value, error -> {
                    if (error != null) {
                        failure.set(error);
                    }
                });
            }
        } finally {
            producer.close(Duration.ofMinutes(1));
        }
        if (failure.get() != null) {
            throw new IOException("cannot fill the topic", failure.get());
        }
    }
}
