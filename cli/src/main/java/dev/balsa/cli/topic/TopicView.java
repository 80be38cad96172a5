package dev.balsa.cli.topic;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.balsa.cli.Json;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.cli.Units;
import dev.balsa.client.admin.MirrorDescription;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.client.admin.ReplicationDescription;
import dev.balsa.client.admin.TopicDescription;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints a topic as a table or as JSON. */
final class TopicView {
    /** A partition's replication status from a health check. Its leader is newer than the one in the metadata. */
    private record Progress(
            int partition,
            int leader,
            int leaderEpoch,
            List<Integer> inSyncReplicas,
            long logStartOffset,
            long highWatermark,
            List<ReplicationDescription.Replica> progress,
            ReplicationDescription.@Nullable Tiering tiering) {}

    private TopicView() {}

    /** Prints the result of a change. Only the JSON form has the whole topic. */
    static void showChange(TopicDescription topic, List<String> text, Terminal terminal) {
        topic.warnings().forEach(warning -> terminal.progress("warning: " + warning));
        terminal.result(topic, text);
    }

    /** Like {@link #showChange}, for a change that adds partitions or replicas. */
    static void showSize(String verb, TopicDescription topic, Terminal terminal) {
        int partitions = topic.partitions().size();
        long leaderless =
                topic.partitions().stream().filter(each -> each.leader() < 0).count();
        String text =
                verb + " topic " + topic.name() + ": " + partitions + (partitions == 1 ? " partition" : " partitions")
                        + (leaderless == 0 ? "" : " (" + leaderless + " without a leader)")
                        + ", replication factor " + topic.replicationFactor();
        showChange(topic, List.of(text), terminal);
    }

    /** @param replication ordered by partition; unless it has all, only the assignment is shown */
    static void show(
            TopicDescription topic,
            List<ReplicationDescription> replication,
            Optional<MirrorDescription> mirror,
            Terminal terminal) {
        if (terminal.isJson()) {
            JsonObject document = document(topic, replication);
            mirror.ifPresent(origin -> document.add("mirror", Json.object(origin)));
            terminal.json(document);
            return;
        }
        terminal.line("topic " + topic.name() + ", id " + topic.topicId() + ", replication factor "
                + topic.replicationFactor());
        mirror.map(TopicView::origin).ifPresent(terminal::line);
        topic.configs().forEach((key, value) -> terminal.line("  " + key + "=" + value + Units.comment(key, value)));
        topic.defaultConfigs()
                .forEach((key, value) ->
                        terminal.line("  " + key + "=" + value + " (default)" + Units.comment(key, value)));
        if (replication.size() == topic.partitions().size()) {
            showReplication(topic, replication, terminal);
            showTiering(replication, terminal);
        } else {
            showAssignment(topic, terminal);
        }
    }

    private static String origin(MirrorDescription mirror) {
        return mirror.promotedAtMs() == 0
                ? "read-only mirror of cluster " + mirror.sourceClusterId() + "; see `balsa mirror status`"
                : "mirrored from cluster " + mirror.sourceClusterId() + " until "
                        + Instant.ofEpochMilli(mirror.promotedAtMs());
    }

    private static void showAssignment(TopicDescription topic, Terminal terminal) {
        Table table = new Table("PARTITION", "LEADER", "TERM", "REPLICAS");
        for (PartitionDescription partition : topic.partitions()) {
            table.row(
                    partition.partition(),
                    partition.leader() < 0 ? "none" : partition.leader(),
                    partition.leaderEpoch(),
                    replicas(partition));
        }
        table.lines().forEach(terminal::line);
    }

    private static void showReplication(
            TopicDescription topic, List<ReplicationDescription> replication, Terminal terminal) {
        Table table = new Table("PARTITION", "LEADER", "TERM", "REPLICAS", "IN-SYNC", "START OFFSET", "END OFFSET");
        Table outOfSync =
                new Table("PARTITION", "BROKER", "STATE", "MATCH INDEX", "LAG (ENTRIES)", "LAST CONTACT (MS)");
        for (ReplicationDescription partition : replication) {
            table.row(
                    partition.partition(),
                    partition.leader() < 0 ? "none" : partition.leader(),
                    partition.leaderEpoch(),
                    replicas(topic.partitions().get(partition.partition())),
                    partition.inSyncReplicas().isEmpty() ? "none" : joined(partition.inSyncReplicas()),
                    known(partition.logStartOffset()),
                    known(partition.highWatermark()));
            for (ReplicationDescription.Replica replica : partition.replicas()) {
                if (!replica.isInSync()) {
                    outOfSync.row(
                            partition.partition(),
                            replica.broker(),
                            replica.state(),
                            known(replica.matchIndex()),
                            known(replica.lagEntries()),
                            known(replica.lastContactMs()));
                }
            }
        }
        table.lines().forEach(terminal::line);
        showUnlessEmpty("replicas that are not in sync:", outOfSync, terminal);
    }

    private static void showTiering(List<ReplicationDescription> replication, Terminal terminal) {
        Table table = new Table("PARTITION", "LOCAL START OFFSET", "LOCAL SIZE", "REMOTE SIZE", "TO UPLOAD");
        for (ReplicationDescription partition : replication) {
            ReplicationDescription.Tiering tiering = partition.tiering();
            if (tiering != null) {
                table.row(
                        partition.partition(),
                        known(tiering.localStartOffset()),
                        size(tiering.localBytes()),
                        size(tiering.remoteBytes()),
                        size(tiering.uploadLagBytes()));
            }
        }
        showUnlessEmpty("tiered storage:", table, terminal);
    }

    private static void showUnlessEmpty(String title, Table table, Terminal terminal) {
        List<String> details = table.lines();
        if (details.size() > 1) {
            terminal.line(title);
            details.forEach(line -> terminal.line("  " + line));
        }
    }

    private static String size(long bytes) {
        return bytes < 0 ? "-" : Units.printBytes(bytes);
    }

    private static String known(long value) {
        return value < 0 ? "-" : Long.toString(value);
    }

    private static String replicas(PartitionDescription partition) {
        String now = joined(partition.replicas());
        return partition.targetReplicas().isEmpty() ? now : now + " -> " + joined(partition.targetReplicas());
    }

    private static String joined(List<Integer> brokers) {
        return String.join(",", brokers.stream().map(String::valueOf).toList());
    }

    private static JsonObject document(TopicDescription topic, List<ReplicationDescription> replication) {
        JsonObject document = Json.object(topic);
        if (replication.size() == topic.partitions().size()) {
            JsonArray partitions = document.getAsJsonArray("partitions");
            for (ReplicationDescription partition : replication) {
                var progress = new Progress(
                        partition.partition(),
                        partition.leader(),
                        partition.leaderEpoch(),
                        partition.inSyncReplicas(),
                        partition.logStartOffset(),
                        partition.highWatermark(),
                        partition.replicas(),
                        partition.tiering());
                partitions.set(partition.partition(), Json.object(progress, partitions.get(partition.partition())));
            }
        }
        return document;
    }
}
