package dev.balsa.cli.membership;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import dev.balsa.cli.Waiting;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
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
final class DrainCommand extends AdminCommand {
    /** Long enough for every leader that has a successor to hand over. */
    private static final long FORCED_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    @Mixin
    private Waiting waiting = new Waiting(MembershipView.STATUS_COMMAND);

    @Parameters(paramLabel = "BROKER", description = "Broker id.")
    private int broker;

    @Option(
            names = "--force",
            description =
                    "Drain even if stopping the broker would cost a quorum. Leaderships without a successor stay.")
    private boolean force;

    @Override
    protected void run() throws IOException {
        BalsaAdmin admin = admin();
        admin.membership().drain(broker, force);
        long startNanos = System.nanoTime();
        BooleanSupplier isDrained =
                () -> leaderships(admin) == 0 || (force && System.nanoTime() - startNanos > FORCED_WAIT_NANOS);
        boolean isComplete = waiting.until(isDrained, () -> describe(admin), terminal);
        if (terminal.isJson()) {
            terminal.json(Json.of("broker", broker, "drained", true, "leaders", leaderships(admin)));
        } else if (isComplete) {
            terminal.line(describe(admin) + "; it is drained until balsa broker undrain " + broker);
        }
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
