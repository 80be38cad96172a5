package dev.balsa.cli.log;

import picocli.CommandLine.Command;

@Command(
        name = "log",
        description = "Inspects the data directories of a stopped broker. Read-only.",
        subcommands = {DumpCommand.class, VerifyCommand.class, IndexCommand.class})
public final class LogCommand {}
