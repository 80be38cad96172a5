package dev.balsa.cli.queue;

import picocli.CommandLine.Command;

@Command(
        name = "queue",
        description = "Manages and consumes queues (share groups) and their dead letters.",
        subcommands = {
            CreateCommand.class,
            ListCommand.class,
            DescribeCommand.class,
            ReceiveCommand.class,
            WorkCommand.class,
            RedriveCommand.class,
            ResetCommand.class,
            DeleteCommand.class
        })
public final class QueueCommand {}
