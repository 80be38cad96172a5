package dev.balsa.cli.transaction;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.TransactionDescription;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Shows the latest transaction of a transactional id, and the partitions that wait for it.",
        footer = {"", "Example:", "  balsa transaction describe billing-1"})
final class DescribeCommand extends AdminCommand {
    @Parameters(paramLabel = "ID", description = "The transactional id.")
    private String id = "";

    @Override
    protected void run() throws IOException {
        TransactionDescription transaction = admin().transactions().describe(id);
        if (terminal.isJson()) {
            terminal.json(TransactionView.document(transaction));
        } else {
            table(transaction).lines().forEach(terminal::line);
        }
    }

    private static Table table(TransactionDescription transaction) {
        return new Table("Transactional id", transaction.transactionalId())
                .row("State", TransactionView.state(transaction))
                .row("Producer", "id " + transaction.producerId() + ", epoch " + transaction.producerEpoch())
                .row("Coordinator", "broker " + transaction.coordinator())
                .row("Timeout", transaction.timeoutMs() + " ms")
                .row("Open since", TransactionView.started(transaction))
                .row("Last used", Instant.ofEpochMilli(transaction.updatedAtMs()))
                .row("Partitions", names(transaction.partitions()))
                .row("Awaiting markers", names(transaction.awaitingMarkers()));
    }

    private static String names(List<TopicPartition> partitions) {
        return partitions.isEmpty()
                ? "-"
                : partitions.stream().map(TopicPartition::toString).collect(Collectors.joining(", "));
    }
}
