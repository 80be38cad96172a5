package dev.balsa.cli.server;

import dev.balsa.cli.Terminal;
import dev.balsa.cli.process.BrokerMain;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "start",
        description = {
            "Runs one broker in the foreground until SIGTERM or Ctrl-C.",
            "An empty data directory is formatted automatically. The node joins the cluster of controller.quorum.voters; a new cluster is created once all of them are up and empty.",
            "With --small directly after `server start`, or under a memory limit below 1 GiB, the broker runs in the small mode, which fits in 256 MiB."
        },
        footer = {"", "Example:", "  balsa server start --config conf/broker-1.properties"})
final class StartCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private ServerConfiguration configuration = new ServerConfiguration();

    @Override
    public Integer call() throws IOException {
        return BrokerMain.run(configuration.read(terminal));
    }
}
