package dev.balsa.cli.local;

import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The AOT training run of {@link SpeedUpCommand}: executes the most common commands in one process. */
@Command(
        name = "rehearse",
        hidden = true,
        description = "Runs common commands against a prepared cluster to train the AOT cache.")
public final class RehearseCommand implements Callable<Integer> {
    private static final int RECORDS = 5_000;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(index = "0", paramLabel = "DIR", description = "Directory with the cluster.")
    private Path directory = Path.of("");

    @Parameters(index = "1", paramLabel = "CACHE", description = "Output file for the first broker's AOT cache.")
    private Path serverCache = Path.of("");

    @Override
    public Integer call() throws IOException {
        Path lines = directory.resolve("lines");
        Files.write(
                lines,
                IntStream.range(0, RECORDS)
                        .mapToObj(i -> "a line of text like any other, number " + i)
                        .toList());
        List<String> up = List.of("up", "--dir", directory.resolve("cluster").toString());
        int status = run(List.of(up, create("before"), produce("before", lines)));
        if (status != ExitCode.OK) {
            return status;
        }
        LocalCluster cluster = LocalCluster.open(directory.resolve("cluster")).orElseThrow();
        List<Integer> brokers = cluster.layout().brokerIds();
        // Train on a restart, which covers journal recovery as well as the election that a first start needs.
        for (int id : brokers) {
            cluster.process(id).kill();
        }
        cluster.start(brokers.getFirst(), JvmCommandLine.SERVER.recording(serverCache));
        status = run(List.of(
                up,
                create("after"),
                produce("after", lines),
                List.of("consume", "after", "--from", "earliest", "--until-end"),
                List.of("topic", "describe", "after"),
                List.of("cluster", "status")));
        if (status != ExitCode.OK) {
            return status;
        }
        // Train on a failover too, or shared threads would have to load its classes during a real one.
        cluster.process(brokers.getLast()).kill();
        return run(List.of(produce("after", lines)));
    }

    private static List<String> create(String topic) {
        return List.of("topic", "create", topic, "--partitions", "3", "--replication-factor", "3");
    }

    private static List<String> produce(String topic, Path lines) {
        return List.of("produce", topic, "--file", lines.toString(), "--acks", "all");
    }

    private int run(List<List<String>> commands) {
        CommandLine balsa = spec.root().commandLine();
        for (List<String> command : commands) {
            int status = balsa.execute(command.toArray(String[]::new));
            if (status != ExitCode.OK) {
                return status;
            }
        }
        return ExitCode.OK;
    }
}
