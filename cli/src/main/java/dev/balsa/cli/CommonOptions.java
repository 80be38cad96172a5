package dev.balsa.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Adds {@code --help} and {@code -o} to every command. {@link Terminal} applies the latter. */
public final class CommonOptions {
    private static final String FORMAT = "-o";

    private enum Format {
        TABLE,
        JSON
    }

    private CommonOptions() {}

    /** Adds the options to each command in the tree that lacks them, and returns the same tree. */
    public static CommandLine addToAll(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        if (spec.findOption("--help") == null) {
            spec.addOption(OptionSpec.builder("-h", "--help")
                    .usageHelp(true)
                    .description("Show this help message and exit.")
                    .build());
        }
        if (spec.subcommands().isEmpty() && !spec.helpCommand() && spec.findOption(FORMAT) == null) {
            // Commands that write a report use the long name for its directory.
            var option = spec.findOption("--output") == null
                    ? OptionSpec.builder(FORMAT, "--output")
                    : OptionSpec.builder(FORMAT);
            spec.addOption(option.type(Format.class)
                    .paramLabel("table|json")
                    .completionCandidates(List.of("table", "json"))
                    .defaultValue("table")
                    .description("Output format (default: table).")
                    .build());
        }
        command.getSubcommands().values().forEach(CommonOptions::addToAll);
        return command;
    }

    static boolean isJson(CommandSpec command) {
        OptionSpec format = command.findOption(FORMAT);
        return format != null && format.getValue() == Format.JSON;
    }
}
