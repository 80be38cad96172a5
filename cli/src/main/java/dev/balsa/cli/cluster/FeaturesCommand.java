package dev.balsa.cli.cluster;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.Connection;
import dev.balsa.cli.ErrorMapper;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.InvalidConfigurationException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.FeatureDescription;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "features",
        description = "Shows the cluster's feature level, or raises it after an upgrade.",
        footer = {"", "Example:", "  balsa cluster features --upgrade"})
final class FeaturesCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Option(
            names = "--upgrade",
            description =
                    "Raise the level to that of the newest broker. Older versions cannot run in this cluster afterwards.")
    private boolean upgrade;

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            FeatureDescription features = admin.maintenance().describeFeatures();
            if (upgrade) {
                admin.maintenance()
                        .upgradeFeatures(features.brokers().stream()
                                .mapToInt(FeatureDescription.SupportedLevels::max)
                                .max()
                                .orElse(features.level()));
                features = admin.maintenance().describeFeatures();
            }
            terminal.line("feature level " + features.level());
            Table table = new Table("BROKER", "MIN LEVEL", "MAX LEVEL");
            features.brokers().forEach(broker -> table.row(broker.broker(), broker.min(), broker.max()));
            table.lines().forEach(terminal::line);
            return ExitCode.OK;
        } catch (InvalidConfigurationException e) {
            CommandFailure failure = ErrorMapper.of(e);
            throw new CommandFailure(
                    failure.exitCode(),
                    String.valueOf(failure.getMessage()),
                    "balsa cluster features, which shows the highest level of each broker");
        }
    }
}
