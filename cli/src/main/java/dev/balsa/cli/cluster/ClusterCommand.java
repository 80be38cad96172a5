package dev.balsa.cli.cluster;

import picocli.CommandLine.Command;

@Command(
        name = "cluster",
        description = "Inspects, upgrades and recovers the cluster.",
        subcommands = {
            StatusCommand.class,
            HealthCommand.class,
            DisksCommand.class,
            FeaturesCommand.class,
            RecoverCommand.class
        })
public final class ClusterCommand {}
