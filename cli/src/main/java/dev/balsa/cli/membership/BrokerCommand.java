package dev.balsa.cli.membership;

import picocli.CommandLine.Command;

@Command(
        name = "broker",
        description = "Prepares brokers for maintenance and removes them from the cluster.",
        subcommands = {SafeToStopCommand.class, DrainCommand.class, UndrainCommand.class, DecommissionCommand.class})
public final class BrokerCommand {}
