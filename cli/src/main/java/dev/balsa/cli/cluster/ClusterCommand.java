package dev.balsa.cli.cluster;

import dev.balsa.cli.membership.RebalanceCommand;
import picocli.CommandLine.Command;

@Command(
        name = "cluster",
        description = "Inspects, rebalances, upgrades and recovers the cluster.",
        subcommands = {
            StatusCommand.class,
            HealthCommand.class,
            DisksCommand.class,
            LimitsCommand.class,
            ElectionsCommand.class,
            ClientsCommand.class,
            DisconnectCommand.class,
            RebalanceCommand.class,
            FeaturesCommand.class,
            RecoverCommand.class
        })
public final class ClusterCommand {}
