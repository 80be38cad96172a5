package dev.balsa.cli.queue;

import dev.balsa.cli.AdminCommand;
import dev.balsa.client.admin.QueueDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        description = "Shows the backlog, locks and problems of each partition.",
        footer = {"", "Example:", "  balsa queue describe mailers"})
final class DescribeCommand extends AdminCommand {
    @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the share group.")
    private String group = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "TOPIC", description = "Only the queue on this topic.")
    private String topic = "";

    @Override
    protected void run() throws IOException {
        List<QueueDescription> queues = admin().queues().describe(group, topic);
        List<String> lines = new ArrayList<>();
        for (QueueDescription queue : queues) {
            if (!lines.isEmpty()) {
                lines.add("");
            }
            lines.addAll(QueueView.lines(queue));
        }
        terminal.result(queues, queues.isEmpty() ? List.of("group " + group + " has no queues") : lines);
    }
}
