package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.Report;
import dev.balsa.bench.runner.Trial;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures what idle partitions cost a consumer. Each distribution is read with its own client library. */
@Command(
        name = "wide-consumer",
        description = {
            "Produce-to-consume latency and CPU time of one consumer on 6 and on 2,000 partitions, at 200 records/s.",
            "A trial is a new cluster, and takes about three minutes with both clients."
        })
public final class WideConsumer extends ClusterScenario {
    private static final Set<String> METRICS = Set.of(
            "End to end, p50 ms", "End to end, p99 ms", "Ack, p50 ms", ClientRun.BROKER_LOAD, ClientRun.CLIENT_LOAD);

    @Option(names = "--clients", split = ",", paramLabel = "CLIENT", description = "Any of ${COMPLETION-CANDIDATES}.")
    private List<Client> clients = List.of(Client.values());

    @Option(
            names = "--random-keys",
            description = "Spread the records over the 2,000 partitions, so that most also wake a quiescent one.")
    private boolean usesKeys;

    @Option(names = "--warm-up", paramLabel = "SECONDS", description = "Per measurement; doubled for the first one.")
    private double warmUpSeconds = 16;

    @Option(names = "--seconds", paramLabel = "SECONDS", description = "The length of each measurement.")
    private double seconds = 10;

    public WideConsumer() {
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
        try (LogCluster cluster = cluster(trial, BalsaCluster.PREALLOCATED_JOURNAL)) {
            cluster.start();
            // The brokers are cold too at first.
            double warmUp = 2 * warmUpSeconds;
            for (Load load : List.of(Load.NARROW, usesKeys ? Load.WIDE_KEYS : Load.WIDE)) {
                cluster.createTopic(load.name(), load.partitions, Map.of());
                for (Client client : isKafka ? List.of(Client.KAFKA) : clients) {
                    List<String> arguments = ClientRun.arguments(cluster, client, load, load.name(), warmUp, seconds);
                    String label = (client == Client.BALSA ? "Balsa" : "Kafka") + " client, " + load.partitions
                            + " partitions: ";
                    for (Report.Sample sample : trial.fork(ClientRun.JVM_OPTIONS, libraries, arguments)) {
                        if (METRICS.contains(sample.metric())) {
                            trial.add(label + sample.metric(), sample.value());
                        }
                    }
                    warmUp = warmUpSeconds;
                }
            }
        }
    }
}
