package dev.balsa.cli.cluster;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Json;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "health",
        description =
                "Checks all brokers and replicas: exit code 0 if the cluster is healthy, otherwise 10 with the causes.",
        footer = {"", "Example:", "  balsa cluster health || echo unhealthy"})
final class HealthCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.connectForHealthCheck(terminal))) {
            ClusterDescription cluster = admin.describeCluster();
            if (terminal.isJson()) {
                terminal.json(Json.of(
                        "healthy",
                        cluster.isHealthy(),
                        "problems",
                        cluster.problems(),
                        "warnings",
                        cluster.warnings()));
            } else if (cluster.isHealthy()) {
                terminal.line("healthy: " + cluster.brokers().size() + " brokers alive, " + cluster.partitions()
                        + " partitions online and fully replicated");
            } else {
                terminal.line("unhealthy:");
                cluster.problems().forEach(problem -> terminal.line("  " + problem.message()));
            }
            cluster.warnings().forEach(warning -> terminal.line("warning: " + warning.message()));
            return cluster.isHealthy() ? ExitCode.OK : ExitCode.UNHEALTHY;
        }
    }
}
