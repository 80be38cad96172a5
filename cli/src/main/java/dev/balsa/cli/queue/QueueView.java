package dev.balsa.cli.queue;

import dev.balsa.cli.Table;
import dev.balsa.client.admin.QueueCounts;
import dev.balsa.client.admin.QueueDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Formats queues for the terminal. */
final class QueueView {
    private QueueView() {}

    static String topic(QueueDescription queue) {
        return queue.topic() + (queue.redrive() ? " (redrive)" : "");
    }

    static String backlog(QueueDescription queue) {
        int missing = queue.unavailablePartitions();
        return queue.counts().backlog() + (missing == 0 ? "" : "+ (unavailable partitions: " + missing + ")");
    }

    static String age(QueueCounts counts) {
        return counts.backlog() == 0 ? "-" : TimeUnit.MILLISECONDS.toSeconds(counts.oldestAgeMs()) + "s";
    }

    static List<String> lines(QueueDescription queue) {
        QueueCounts total = queue.counts();
        List<String> lines = new ArrayList<>(new Table("queue", queue.group() + " on " + topic(queue))
                .row("order", queue.keyOrdered() ? "by key" : "none")
                .row(
                        "dead letters",
                        queue.deadLetterTopic().isEmpty()
                                ? "none; failed records are dropped"
                                : queue.deadLetterTopic())
                .row("backlog", backlog(queue))
                .row(
                        "finished",
                        total.accepted() + " accepted, " + total.deadLettered() + " dead-lettered, " + total.dropped()
                                + " dropped, " + total.expired() + " expired")
                .row("redelivered", total.redelivered())
                .lines());
        Table table = new Table(
                "PARTITION", "START", "END", "BACKLOG", "OLDEST", "LOCKED", "DELAYED", "BLOCKED", "DEAD-LETTERING");
        for (QueueDescription.Partition each : queue.partitions()) {
            QueueCounts counts = each.counts();
            if (counts != null) {
                table.row(
                        each.partition(),
                        each.startOffset(),
                        each.endOffset(),
                        counts.backlog(),
                        age(counts),
                        counts.locked(),
                        counts.delayed(),
                        counts.blocked(),
                        counts.deadLettering());
            }
        }
        lines.add("");
        lines.addAll(table.lines());
        queue.partitions().stream()
                .filter(each -> !each.problem().isEmpty())
                .forEach(each -> lines.add("partition " + each.partition() + ": " + each.problem()));
        return lines;
    }
}
