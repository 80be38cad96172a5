package dev.balsa.cli.partition;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Json;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "cancel-reassignment",
        description = "Sends a moving partition back to its former brokers.",
        footer = {"", "Example:", "  balsa partition cancel-reassignment logs 0"})
final class CancelReassignmentCommand extends AdminCommand {
    @Mixin
    private PartitionName partition = new PartitionName();

    @Override
    protected void run() throws IOException {
        List<Integer> replicas = admin().cancelReassignment(partition.get()).replicas();
        terminal.result(
                Json.of("partition", partition.get(), "replicas", replicas),
                partition.get() + " returns to brokers " + replicas);
    }
}
