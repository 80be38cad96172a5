package dev.balsa.cli.queue;

import dev.balsa.cli.AdminCommand;
import dev.balsa.cli.Table;
import dev.balsa.client.admin.QueueCounts;
import dev.balsa.client.admin.QueueDescription;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        description = "Lists the queues with their backlog.",
        footer = {"", "Example:", "  balsa queue list"})
final class ListCommand extends AdminCommand {
    @Override
    protected void run() throws IOException {
        List<QueueDescription> queues = admin().queues().list();
        Table table = new Table("GROUP", "TOPIC", "BACKLOG", "OLDEST", "LOCKED", "DEAD-LETTERED", "DROPPED", "EXPIRED");
        for (QueueDescription queue : queues) {
            QueueCounts counts = queue.counts();
            table.row(
                    queue.group(),
                    QueueView.topic(queue),
                    QueueView.backlog(queue),
                    QueueView.age(counts),
                    counts.locked(),
                    counts.deadLettered(),
                    counts.dropped(),
                    counts.expired());
        }
        terminal.result(queues, table.lines());
        if (!terminal.isJson() && queues.stream().anyMatch(QueueDescription::redrive)) {
            terminal.progress(
                    "note: the backlog of a (redrive) queue is the dead letters that have not been sent back");
        }
    }
}
