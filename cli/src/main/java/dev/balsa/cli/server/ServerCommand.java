package dev.balsa.cli.server;

import dev.balsa.cli.local.RehearseCommand;
import dev.balsa.cli.local.SpeedUpCommand;
import picocli.CommandLine.Command;

@Command(
        name = "server",
        description = "Configures and runs one broker.",
        subcommands = {
            StartCommand.class,
            CheckConfigCommand.class,
            ImportConfigCommand.class,
            SpeedUpCommand.class,
            RehearseCommand.class
        })
public final class ServerCommand {}
