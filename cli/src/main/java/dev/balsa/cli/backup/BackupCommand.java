package dev.balsa.cli.backup;

import picocli.CommandLine.Command;

@Command(
        name = "backup",
        description = "Takes, checks and restores backups while the cluster runs.",
        subcommands = {
            CreateCommand.class,
            ListCommand.class,
            DescribeCommand.class,
            StatusCommand.class,
            ScheduleCommand.class,
            VerifyCommand.class,
            ScrubCommand.class,
            RestoreCommand.class,
            CancelRestoreCommand.class,
            DeleteCommand.class,
            DeleteOrphansCommand.class
        })
public final class BackupCommand {}
