package dev.balsa.cli.membership;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "drain",
        description = {
            "Moves all leaderships off a broker before maintenance. Its replicas stay.",
            "The drain lasts until balsa broker undrain, also across restarts."
        },
        footer = {"", "Example:", "  balsa broker drain 2"})
final class DrainCommand implements Callable<Integer> {

    /** Long enough for every leader that has a successor to hand over. */
    private static final long FORCED_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private Waiting waiting = new Waiting();

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Option(
            names = "--force",
            description =
                    "Drain even if stopping the broker would cost a quorum. Leaderships without a successor stay.")
    private boolean force;

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            admin.membership().drain(broker, force);
            long startNanos = System.nanoTime();
            BooleanSupplier isDrained =
                    () -> leaderships(admin) == 0 || (force && System.nanoTime() - startNanos > FORCED_WAIT_NANOS);
            if (waiting.until(isDrained, () -> describe(admin), terminal)) {
                terminal.line(describe(admin) + "; it is drained until balsa broker undrain " + broker);
            }
        }
        return ExitCode.OK;
    }

    private String describe(BalsaAdmin admin) {
        return "broker " + broker + " leads " + leaderships(admin) + " partitions";
    }

    /** Counts the metadata log as a partition. */
    private int leaderships(BalsaAdmin admin) {
        ClusterDescription cluster = admin.describeCluster();
        return (cluster.controller() == broker ? 1 : 0)
                + cluster.brokers().stream()
                        .filter(one -> one.id() == broker)
                        .mapToInt(BrokerDescription::leaders)
                        .sum();
    }
}
