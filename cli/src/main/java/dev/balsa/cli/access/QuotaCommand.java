package dev.balsa.cli.access;

import picocli.CommandLine.Command;

@Command(
        name = "quota",
        description = "Limits the bytes per second that a principal produces or fetches.",
        subcommands = {SetQuotaCommand.class, DeleteQuotaCommand.class, ListQuotasCommand.class})
public final class QuotaCommand {}
