package dev.balsa.cli.transaction;

import picocli.CommandLine.Command;

@Command(
        name = "transaction",
        description = "Shows transactions, and aborts open ones.",
        subcommands = {ListCommand.class, DescribeCommand.class, AbortCommand.class})
public final class TransactionCommand {}
