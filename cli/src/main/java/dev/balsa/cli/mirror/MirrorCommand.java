package dev.balsa.cli.mirror;

import picocli.CommandLine.Command;

@Command(
        name = "mirror",
        description = "Copies topics and groups from Kafka or Balsa, with the same offsets.",
        subcommands = {
            PlanCommand.class,
            RunCommand.class,
            StatusCommand.class,
            VerifyCommand.class,
            PromoteCommand.class
        })
public final class MirrorCommand {}
