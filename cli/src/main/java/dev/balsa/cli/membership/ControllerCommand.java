package dev.balsa.cli.membership;

import picocli.CommandLine.Command;

@Command(
        name = "controller",
        description = "Changes the voters of the metadata log.",
        subcommands = {AddControllerCommand.class, RemoveControllerCommand.class})
public final class ControllerCommand {}
