package dev.balsa.cli.local;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "local",
        description = "Stops, kills or starts one broker of a local cluster.",
        footer = {"", "Examples:", "  balsa local kill 2", "  balsa local start 2"},
        subcommands = {LocalCommand.Stop.class, LocalCommand.Kill.class, LocalCommand.Start.class})
public final class LocalCommand {
    abstract static class OnBroker implements Callable<Integer> {
        @Mixin
        Terminal terminal = new Terminal();

        @Mixin
        private ClusterDirectory directory = new ClusterDirectory();

        @Parameters(paramLabel = "BROKER", description = "Broker id.")
        int broker;

        abstract void run(LocalCluster cluster) throws IOException;

        @Override
        public Integer call() throws IOException {
            LocalCluster cluster = directory.open();
            if (!cluster.members().contains(broker)) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "the cluster in " + cluster.layout().directory() + " has no broker " + broker,
                        "one of " + cluster.members());
            }
            run(cluster);
            return ExitCode.OK;
        }

        void report(String state) {
            terminal.result(Json.of("broker", broker, "state", state), "broker " + broker + " is " + state);
        }
    }

    @Command(name = "stop", description = "Stops a broker with SIGTERM, so that it hands over its leaderships first.")
    static final class Stop extends OnBroker {

        @Override
        void run(LocalCluster cluster) throws IOException {
            Optional<ProcessHandle> process = cluster.running(broker);
            boolean forced = process.isPresent() && cluster.process(broker).stop(process.get(), DownCommand.TIMEOUT);
            report(forced ? "killed" : "stopped");
        }
    }

    @Command(name = "kill", description = "Ends a broker with SIGKILL, like a crash.")
    static final class Kill extends OnBroker {

        @Override
        void run(LocalCluster cluster) throws IOException {
            boolean wasRunning = cluster.running(broker).isPresent();
            cluster.process(broker).kill();
            report(wasRunning ? "killed" : "stopped");
        }
    }

    @Command(
            name = "start",
            description = "Starts a broker and, if most controllers are running, waits until it is ready.")
    static final class Start extends OnBroker {

        @Override
        void run(LocalCluster cluster) throws IOException {
            BrokerLauncher launcher = new BrokerLauncher(cluster, terminal);
            if (cluster.running(broker).isEmpty()) {
                launcher.start(broker);
            }
            if (cluster.hasQuorum()) {
                new ReadinessWaiter(List.of(broker), cluster, terminal, launcher).await(UpCommand.TIMEOUT);
                report(cluster.members().contains(broker) ? "ready" : "decommissioned");
            } else {
                terminal.progress("it becomes ready once a majority of the controllers is running");
                report("starting");
            }
        }
    }
}
