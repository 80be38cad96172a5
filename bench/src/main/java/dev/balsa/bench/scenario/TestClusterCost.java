package dev.balsa.bench.scenario;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.OffsetTarget;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A distribution that has no {@code balsa test-cluster} is measured with {@code balsa up}. */
@Command(
        name = "test-cluster",
        description = {
            "Time, CPU time and memory until three brokers are ready for a test, and the time of a reset.",
            "A trial takes 10 s."
        })
public final class TestClusterCost extends ClusterScenario {
    private static final int RESETS = 5;

    @Option(names = "--processes", description = "Give each broker of the test cluster a process.")
    private boolean hasProcesses;

    public TestClusterCost() {
        super(5);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        Path home = BalsaCluster.distribution(trial.subject());
        if (Files.exists(home.resolve("conf/test.options"))) {
            measureTestCluster(trial, home);
            return;
        }
        try (BalsaCluster cluster = balsa(trial)) {
            double commandsBefore = Machine.endedChildrenCpuSeconds();
            trial.time("Start", cluster::start);
            addCosts(trial, cluster.pids(), Machine.endedChildrenCpuSeconds() - commandsBefore);
        }
    }

    private static void addCosts(Trial trial, List<Long> pids, double otherCpuSeconds) {
        trial.add("CPU time until ready, s", Machine.cpuSeconds(pids) + otherCpuSeconds);
        trial.add("Resident memory, MiB", Machine.residentMib(pids) * pids.size());
    }

    private void measureTestCluster(Trial trial, Path home) throws Exception {
        long startNanos = System.nanoTime();
        Process cluster = new ProcessBuilder(
                        home.resolve("bin/balsa").toString(), "test-cluster", "--processes=" + hasProcesses)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            String addresses = cluster.inputReader(StandardCharsets.UTF_8).readLine();
            trial.add("Start, s", Await.secondsSince(startNanos));
            addCosts(
                    trial,
                    Stream.concat(Stream.of(cluster.toHandle()), cluster.descendants())
                            .map(ProcessHandle::pid)
                            .toList(),
                    0);
            measureResets(trial, JsonParser.parseString(addresses).getAsJsonObject());
        } finally {
            cluster.getOutputStream().close();
            cluster.waitFor();
        }
    }

    /** Each reset finds what a small test leaves: two topics with records, and a group with offsets. */
    private static void measureResets(Trial trial, JsonObject addresses) throws Exception {
        String control = addresses.get("control").getAsString();
        try (HttpClient http = HttpClient.newHttpClient();
                var admin = new BalsaAdmin(
                        Map.of("bootstrap.servers", addresses.get("grpc").getAsString()))) {
            double seconds = 0;
            for (int i = 0; i < RESETS; i++) {
                for (String topic : List.of("orders", "invoices")) {
                    post(http, control + "/topics", "{\"name\": \"" + topic + "\", \"partitions\": 3}");
                    post(http, control + "/records", "{\"topic\": \"" + topic + "\", \"records\": [1, 2, 3]}");
                }
                admin.groups().resetOffsets("billing", List.of("orders"), List.of(), new OffsetTarget.Latest(), false);
                long startNanos = System.nanoTime();
                post(http, control + "/reset", "");
                seconds += Await.secondsSince(startNanos);
            }
            trial.add("Reset, s", seconds / RESETS);
        }
    }

    private static void post(HttpClient http, String url, String body) throws IOException, InterruptedException {
        var response = http.send(
                HttpRequest.newBuilder(URI.create(url))
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(url + " has failed: " + response.body());
        }
    }
}
