package dev.balsa.chaos.command;

import picocli.CommandLine.Command;

@Command(
        name = "fault",
        mixinStandardHelpOptions = true,
        description = {
            "Injects temporary faults into brokers started with fault.injection.enable=true.",
            "Every fault heals automatically when it expires."
        },
        subcommands = {FaultInjectCommand.class, FaultListCommand.class, FaultHealCommand.class},
        synopsisSubcommandLabel = "COMMAND",
        commandListHeading = "%nCommands:%n")
final class FaultCommand {}
