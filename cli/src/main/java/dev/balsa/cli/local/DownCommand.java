package dev.balsa.cli.local;

import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Profile;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "down",
        description = "Stops the local brokers started by balsa up. Their data is kept, unless it is purged.",
        footer = {"", "Examples:", "  balsa down", "  balsa down --dir /tmp/four --purge"})
public final class DownCommand implements Callable<Integer> {
    static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private ClusterDirectory directory = new ClusterDirectory();

    @Option(
            names = "--purge",
            description = "Also delete the cluster's records, logs, options and certificates. Backups are kept.")
    private boolean purge;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        LocalCluster cluster = directory.open();
        Path chosen = cluster.layout().directory();
        if (purge && !yes) {
            terminal.confirm("Delete the cluster in " + chosen + " and all its records?", "--yes");
        }
        Map<Integer, ProcessHandle> running = new LinkedHashMap<>();
        for (int id : cluster.layout().brokerIds()) {
            Optional<ProcessHandle> process = cluster.running(id);
            process.ifPresent(handle -> running.put(id, handle));
        }
        // Signal all brokers together: stopping them one by one would trigger needless elections.
        running.values().forEach(ProcessHandle::destroy);
        for (Map.Entry<Integer, ProcessHandle> broker : running.entrySet()) {
            boolean forced = cluster.process(broker.getKey()).stop(broker.getValue(), TIMEOUT);
            terminal.progress("broker " + broker.getKey() + (forced ? " had to be killed" : " stopped"));
        }
        Object document = Json.of("directory", chosen, "stopped", List.copyOf(running.keySet()), "purged", purge);
        if (purge) {
            cluster.purge();
            Profile.load(System.getenv()).forget(chosen);
            Path store = cluster.layout().store().directory();
            if (Files.exists(store)) {
                terminal.progress("kept the backups in " + store
                        + "; restore one after the next balsa up, or delete that directory");
            }
            terminal.result(document, "deleted the cluster in " + chosen);
            return ExitCode.OK;
        }
        terminal.result(
                document,
                running.isEmpty()
                        ? "no broker of " + chosen + " was running"
                        : running.size() + " brokers stopped; their data is kept in " + chosen);
        return ExitCode.OK;
    }
}
