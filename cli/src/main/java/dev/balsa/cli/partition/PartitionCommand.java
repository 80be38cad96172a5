package dev.balsa.cli.partition;

import picocli.CommandLine.Command;

@Command(
        name = "partition",
        description = "Reassigns partitions and transfers their leadership.",
        subcommands = {TransferLeaderCommand.class, ReassignCommand.class, CancelReassignmentCommand.class})
public final class PartitionCommand {}
