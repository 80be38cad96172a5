package dev.balsa.cli.perf;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.AdminOptions;
import dev.balsa.client.config.ClientKeys;
import dev.balsa.client.config.SecurityRules;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "e2e",
        description = "Measures end-to-end latency by producing and consuming in one process.",
        footer = {"", "Example: balsa perf e2e load --throughput 1000 --record-size 200"})
final class PerfEndToEndCommand implements Callable<Integer> {
    private static final double DEFAULT_PER_SECOND = 1_000;

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private PerfTopic topic = new PerfTopic();

    @Mixin
    private LoadOptions load = new LoadOptions();

    @Mixin
    private PerfOutput output = new PerfOutput();

    @Override
    public Integer call() throws IOException, InterruptedException {
        Map<String, String> options = connection.connect(terminal);
        Workload workload = load.workload(DEFAULT_PER_SECOND);
        List<TopicPartition> partitions = topic.ensure(options);
        Meter meter = new Meter(
                output.isQuiet() ? line -> {} : terminal::progress, ProduceLoad.ACKNOWLEDGED, EndToEndLoad.CONSUMED);
        EndToEndLoad endToEnd = new EndToEndLoad(workload, meter);
        BalsaSource source = new BalsaSource(connectionOptions(options), partitions, true);
        endToEnd.run(new BalsaSink(load.producer(options), topic.name(), endToEnd.acknowledgements()), source);
        PerfOutput.requireNoFailures(meter);
        output.write(terminal, load.describe(workload, topic.name()), meter.result());
        return ExitCode.OK;
    }

    /** The other options are the producer's. */
    private static Map<String, String> connectionOptions(Map<String, String> options) {
        Map<String, String> kept = new HashMap<>(options);
        Set<String> addressing = Set.of(AdminOptions.BOOTSTRAP_SERVERS, ClientKeys.SINGLE_ADDRESS.name());
        kept.keySet().removeIf(name -> !addressing.contains(name) && !SecurityRules.isSecurityOption(name));
        return kept;
    }
}
