package dev.balsa.cli.partition;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "transfer-leader",
        description = "Transfers the leadership of a partition to another voter while it stays online.",
        footer = {"", "Example:", "  balsa partition transfer-leader logs 0 --to 2"})
final class TransferLeaderCommand extends AdminCommand {
    @Mixin
    private PartitionName partition = new PartitionName();

    @Option(names = "--to", paramLabel = "BROKER", description = "Broker id (default: the most up-to-date voter).")
    private @Nullable Integer to;

    @Override
    protected void run() throws IOException {
        int term = admin().transferLeadership(partition.get(), to == null ? OptionalInt.empty() : OptionalInt.of(to));
        terminal.result(
                Json.of("partition", partition.get(), "term", term),
                "leadership of " + partition.get() + " was transferred; term " + term + " has begun");
    }
}
