package dev.balsa.bench.growth;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.BrokerProbe;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.proto.v1.TransactionOutcome;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shortens every expiry to a minute, and the internal logs likewise, so that half an hour shows what a month does. */
@Command(
        name = "ageing",
        description = {
            "Whether resource use levels off under a churn of topics, groups, producers, transactional ids and",
            "connections. Charts the heap, descriptors, threads and disk of broker 1, and the startup of broker 3."
        })
public final class Ageing extends ClusterScenario {
    private static final int SAMPLES = 90;
    private static final int SAMPLES_PER_RESTART = 6;
    private static final int RESTARTED = 3;
    private static final double MIB = 1 << 20;

    @Option(names = "--minutes", paramLabel = "N")
    private int minutes = 30;

    @Option(names = "--rate", paramLabel = "N", description = "New producers, transactional ids and groups per second.")
    private int rate = 100;

    @Option(names = "--chart", paramLabel = "FILE", description = "Receives the curves of the last trial as SVG.")
    private Path chart = Path.of("ageing.svg");

    public Ageing() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        require(minutes > 0 && rate > 0, "--minutes and --rate must be positive");
        try (BalsaCluster cluster = balsa(
                        trial,
                        "producer.id.expiration.ms=60000",
                        "transactional.id.expiration.ms=60000",
                        "offsets.retention.minutes=1",
                        "metadata.max.retention.bytes=128KiB",
                        "metadata.log.segment.bytes=64KiB");
                BrokerClient client = new BrokerClient(cluster.processes().endpoint(1));
                Workers workers = new Workers()) {
            cluster.start();
            cluster.createTopic(
                    BrokerClient.TOPIC,
                    BrokerClient.PARTITIONS,
                    Map.of("retention.ms", "60000", "segment.ms", "30000"));
            churn(cluster, client, workers);
            Curves curves = new Curves();
            long startNanos = System.nanoTime();
            for (int sample = 1; sample <= SAMPLES; sample++) {
                Duration due = trial.seconds(60.0 * minutes * sample / SAMPLES);
                Await.pause(Duration.ofNanos(Math.max(0, startNanos + due.toNanos() - System.nanoTime())));
                double minute = Await.secondsSince(startNanos) / 60;
                sample(cluster, curves, minute);
                if (sample % SAMPLES_PER_RESTART == 0) {
                    curves.add("Startup, s", minute, restartSeconds(cluster));
                }
                Files.writeString(chart, curves.svg());
                trial.progress(sample + " of " + SAMPLES + " samples, " + workers.completed() + " clients");
            }
            trial.add("Short-lived clients", (double) workers.completed());
            curves.addTrends(trial);
        }
    }

    private void churn(BalsaCluster cluster, BrokerClient client, Workers workers) {
        workers.pace(rate, number -> client.produceOnce(BrokerClient.TOPIC, (int) (number % BrokerClient.PARTITIONS)));
        workers.pace(
                rate,
                number -> client.transact(
                        client.initTransactions("id-" + number),
                        (int) (number % BrokerClient.PARTITIONS),
                        number % 5 == 0
                                ? TransactionOutcome.TRANSACTION_OUTCOME_ABORT
                                : TransactionOutcome.TRANSACTION_OUTCOME_COMMIT));
        workers.pace(rate, number -> client.commitOffset("committed-" + number, 0));
        workers.pace(rate / 10.0, number -> client.joinAndVanish("joined-" + number));
        workers.pace(rate / 10.0, _ -> client.connectOnce());
        workers.pace(rate / 100.0, number -> {
            String topic = "topic-" + number;
            cluster.createTopic(topic, 3, Map.of());
            client.produceOnce(topic, 0);
            cluster.deleteTopic(topic);
        });
    }

    private static void sample(BalsaCluster cluster, Curves curves, double minute) throws IOException {
        long pid = cluster.process(1).pid();
        File directory = cluster.processes().brokerDirectory(1).toFile();
        curves.add("Live heap, MiB", minute, Machine.liveHeapBytes(pid) / MIB);
        curves.add("Resident memory, MiB", minute, Machine.residentMib(List.of(pid)));
        curves.add("File descriptors", minute, Machine.openFiles(List.of(pid)));
        curves.add("Threads", minute, (double) Machine.threads(pid));
        // The journal grows to a fixed size, and would hide everything else.
        curves.add(
                "Disk without journal and server log, MiB",
                minute,
                Machine.fileMib(
                        directory, name -> !name.matches("journal(-[0-9]+)?") && !name.startsWith("server.log")));
    }

    /** Measures from the start of the process after kill -9 until it serves metadata. */
    private static double restartSeconds(BalsaCluster cluster) throws IOException {
        cluster.kill(RESTARTED);
        long startNanos = System.nanoTime();
        cluster.restart(RESTARTED);
        try (BrokerProbe probe = new BrokerProbe(cluster.processes().endpoint(RESTARTED))) {
            probe.awaitMetadata(BrokerClient.TOPIC, BrokerClient.PARTITIONS);
        }
        return Await.secondsSince(startNanos);
    }
}
