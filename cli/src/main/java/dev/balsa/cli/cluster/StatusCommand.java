package dev.balsa.cli.cluster;

import com.google.gson.JsonObject;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "status",
        description = "Shows the brokers, the controller and any health problems.",
        footer = {"", "Example:", "  balsa cluster status"})
final class StatusCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.connectForHealthCheck(terminal))) {
            ClusterDescription cluster = admin.describeCluster();
            if (terminal.isJson()) {
                terminal.json(document(cluster));
            } else {
                show(cluster);
            }
        }
        return ExitCode.OK;
    }

    private void show(ClusterDescription cluster) {
        terminal.line("cluster " + cluster.clusterId() + ", controller "
                + (cluster.controller() < 0 ? "none" : "broker " + cluster.controller()) + " in term "
                + cluster.controllerEpoch() + ", " + cluster.topics() + " topics, " + cluster.partitions()
                + " partitions");
        Table table =
                new Table("BROKER", "STATE", "CLIENTS", "PEERS", "ROLE", "LEADERS", "REPLICAS", "DISK", "LAST CONTACT");
        for (BrokerDescription broker : cluster.brokers()) {
            table.row(
                    broker.id(),
                    (broker.alive() ? "alive" : "dead")
                            + (broker.state().equals("ACTIVE")
                                    ? ""
                                    : ", " + broker.state().toLowerCase(Locale.ROOT)),
                    broker.endpoint(),
                    broker.peerEndpoint(),
                    broker.controllerVoter() ? "controller" : "broker",
                    broker.leaders(),
                    broker.replicas(),
                    disk(broker),
                    broker.lastContactMs() < 0 ? "unknown" : broker.lastContactMs() + " ms ago");
        }
        table.lines().forEach(terminal::line);
        cluster.problems().forEach(problem -> terminal.line(problem.message()));
        cluster.warnings().forEach(warning -> terminal.line("warning: " + warning.message()));
    }

    private static String disk(BrokerDescription broker) {
        String state = broker.disk().isEmpty() ? "unknown" : broker.disk();
        return broker.corruptRanges() == 0 ? state : state + ", " + broker.corruptRanges() + " corrupt ranges";
    }

    private static JsonObject document(ClusterDescription cluster) {
        JsonObject document = Json.object(cluster);
        document.add("controller_id", document.remove("controller"));
        document.addProperty("healthy", cluster.isHealthy());
        return document;
    }
}
