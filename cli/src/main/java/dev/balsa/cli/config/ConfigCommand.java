package dev.balsa.cli.config;

import picocli.CommandLine.Command;

@Command(
        name = "config",
        description = "Shows and changes the options of a running cluster.",
        subcommands = {DescribeConfigCommand.class, AlterConfigCommand.class})
public final class ConfigCommand {}
