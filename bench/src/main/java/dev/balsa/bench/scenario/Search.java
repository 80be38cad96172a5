package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.admin.RecordSearch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;

/** Both commands read the whole topic, and both times include the start of a JVM. */
@Command(
        name = "search",
        description = {
            "Finding one record among five million in 12 partitions, on the brokers and with consume and grep.",
            "A trial takes about a minute and a half."
        })
public final class Search extends ClusterScenario {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 12;
    private static final int RECORDS = 5_000_000;
    private static final int PASSES = 5;

    public Search() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (BalsaCluster cluster = balsa(trial)) {
            cluster.start();
            cluster.createTopic(TOPIC, PARTITIONS, Map.of());
            int records = trial.scaled(RECORDS);
            fill(cluster, records);
            Machine.flushPageCache();
            String text = "order-" + (records - 1);
            String balsa = BalsaCluster.distribution(trial.subject())
                    .resolve("bin/balsa")
                    .toString();
            String bootstrap =
                    Objects.requireNonNull(cluster.clientOptions(Client.BALSA).get("bootstrap.servers"));
            String pipeline = "\"$0\" consume $1 -b $2 --from earliest --until-end | LC_ALL=C grep -F $3";
            for (int pass = 0; pass <= PASSES; pass++) {
                String prefix = pass == 0 ? "First pass: " : "";
                double search = seconds(text, balsa, "search", TOPIC, text, "-b", bootstrap);
                double grep = seconds(text, "sh", "-c", pipeline, balsa, TOPIC, bootstrap, text);
                double requests = secondsOfRequests(cluster, text);
                trial.add(prefix + "search requests alone, s", requests);
                trial.add(prefix + "ratio of the requests alone", requests / grep);
                trial.add(prefix + "search, s", search);
                trial.add(prefix + "consume and grep, s", grep);
                trial.add(prefix + "ratio", search / grep);
            }
        }
    }

    /** The time that a running client, such as the console, waits. */
    private static double secondsOfRequests(BalsaCluster cluster, String text) throws IOException {
        long startNanos = System.nanoTime();
        var filter = new RecordSearch.Filter(null, text, /* ignoreCase= */ true, null, null);
        RecordSearch search = cluster.admin().search(TOPIC, filter, IsolationLevel.READ_UNCOMMITTED);
        int matches = 0;
        while (!search.isComplete()) {
            matches += search.next(100).size();
        }
        if (matches != 1) {
            throw new IOException("expected one record with " + text + ", but got " + matches);
        }
        return Await.secondsSince(startNanos);
    }

    private static double seconds(String expected, String... command) throws IOException {
        long startNanos = System.nanoTime();
        String output = Machine.run(command);
        if (output.lines().filter(line -> line.contains(expected)).count() != 1) {
            throw new IOException("expected one record with " + expected + ", but got: " + output);
        }
        return Await.secondsSince(startNanos);
    }

    private static void fill(BalsaCluster cluster, int records) {
        SplittableRandom random = new SplittableRandom(1);
        Queue<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
        try (Client.Producer producer = cluster.producer()) {
            for (int i = 0; i < records; i++) {
                String value = "{\"id\":\"order-" + i + "\",\"customer\":\"" + Long.toHexString(random.nextLong())
                        + "\",\"status\":\"confirmed\",\"currency\":\"EUR\",\"cents\":" + random.nextInt(100_000) + "}";
                inFlight.add(producer.send(TOPIC, i % PARTITIONS, value.getBytes(StandardCharsets.UTF_8)));
                if (inFlight.size() > 100_000) {
                    inFlight.remove().join();
                }
            }
            inFlight.forEach(CompletableFuture::join);
        }
    }
}
