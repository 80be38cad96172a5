package dev.balsa.cli.cluster;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ErrorMapper;
import dev.balsa.cli.Table;
import dev.balsa.client.InvalidConfigurationException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.FeatureDescription;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "features",
        description = "Shows the cluster's feature level, or raises it after an upgrade.",
        footer = {"", "Example:", "  balsa cluster features --upgrade"})
final class FeaturesCommand extends AdminCommand {
    @Option(
            names = "--upgrade",
            description =
                    "Raise the level to that of the newest broker. Older versions cannot run in this cluster afterwards.")
    private boolean upgrade;

    @Override
    protected void run() throws IOException {
        try {
            BalsaAdmin admin = admin();
            FeatureDescription features = admin.maintenance().describeFeatures();
            if (upgrade) {
                admin.maintenance()
                        .upgradeFeatures(features.brokers().stream()
                                .mapToInt(FeatureDescription.SupportedLevels::max)
                                .max()
                                .orElse(features.level()));
                features = admin.maintenance().describeFeatures();
            }
            if (terminal.isJson()) {
                terminal.json(features);
                return;
            }
            terminal.line("feature level " + features.level());
            Table table = new Table("BROKER", "MIN LEVEL", "MAX LEVEL");
            features.brokers().forEach(broker -> table.row(broker.broker(), broker.min(), broker.max()));
            table.lines().forEach(terminal::line);
        } catch (InvalidConfigurationException e) {
            CommandFailure failure = ErrorMapper.of(e);
            throw new CommandFailure(
                    failure.exitCode(),
                    String.valueOf(failure.getMessage()),
                    "balsa cluster features, which shows the highest level of each broker");
        }
    }
}
