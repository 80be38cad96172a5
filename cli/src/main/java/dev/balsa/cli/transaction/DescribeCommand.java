package dev.balsa.cli.transaction;

import dev.balsa.cli.Connection;
import dev.balsa.cli.ExitCode;
import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.TransactionDescription;
import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Shows the latest transaction of a transactional id, and the partitions that wait for it.",
        footer = {"", "Example:", "  balsa transaction describe billing-1"})
final class DescribeCommand implements Callable<Integer> {
    @Mixin
    private Terminal terminal = new Terminal();

    @Mixin
    private Connection connection = new Connection();

    @Mixin
    private OutputFormat format = new OutputFormat();

    @Parameters(paramLabel = "ID", description = "The transactional id.")
    private String id = "";

    @Override
    public Integer call() throws IOException {
        try (BalsaAdmin admin = new BalsaAdmin(connection.options())) {
            TransactionDescription transaction = admin.transactions().describe(id);
            if (format.isJson()) {
                Map<String, Object> document = TransactionView.document(transaction);
                document.put("partitions", documents(transaction.partitions()));
                document.put("awaiting_markers", documents(transaction.awaitingMarkers()));
                terminal.json(document);
            } else {
                table(transaction).lines().forEach(terminal::line);
            }
        }
        return ExitCode.OK;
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

    private static List<Map<String, Object>> documents(List<TopicPartition> partitions) {
        return partitions.stream()
                .map(partition -> {
                    Map<String, Object> document = new LinkedHashMap<>();
                    document.put("topic", partition.topic());
                    document.put("partition", partition.partition());
                    return document;
                })
                .toList();
    }
}
