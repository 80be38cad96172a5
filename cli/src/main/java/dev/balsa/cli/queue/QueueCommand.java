package dev.balsa.cli.queue;

import picocli.CommandLine.Command;

@Command(
        name = "queue",
        description = "Manages queues (share groups) and their dead letters.",
        subcommands = {
            CreateCommand.class,
            ListCommand.class,
            DescribeCommand.class,
            RedriveCommand.class,
            ResetCommand.class,
            DeleteCommand.class
        })
public final class QueueCommand {}
