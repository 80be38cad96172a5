package dev.balsa.cli;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Adds {@code --help} to every command. */
public final class HelpOption {
    private HelpOption() {}

    /** Adds the option to each command in the tree that lacks it, and returns the same tree. */
    public static CommandLine addToAll(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        if (spec.findOption("--help") == null) {
            spec.addOption(OptionSpec.builder("-h", "--help")
                    .usageHelp(true)
                    .description("Show this help message and exit.")
                    .build());
        }
        command.getSubcommands().values().forEach(HelpOption::addToAll);
        return command;
    }
}
