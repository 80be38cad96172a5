package dev.balsa.cli.topic;

import dev.balsa.cli.OutputFormat;
import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.client.admin.ReplicationDescription;
import dev.balsa.client.admin.TopicDescription;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Prints a topic as a table or as JSON. */
final class TopicView {
    private TopicView() {}

    static void show(TopicDescription topic, Terminal terminal, OutputFormat format) {
        show(topic, List.of(), terminal, format);
    }

    /** @param replication ordered by partition; empty to show the assignment only */
    static void show(
            TopicDescription topic, List<ReplicationDescription> replication, Terminal terminal, OutputFormat format) {
        topic.warnings().forEach(warning -> terminal.progress("warning: " + warning));
        if (format.isJson()) {
            terminal.json(document(topic, replication));
            return;
        }
        terminal.line("topic " + topic.name() + ", id " + topic.topicId() + ", replication factor "
                + topic.replicationFactor());
        topic.configs().forEach((key, value) -> terminal.line("  " + key + "=" + value));
        topic.defaultConfigs().forEach((key, value) -> terminal.line("  " + key + "=" + value + " (default)"));
        if (replication.size() == topic.partitions().size()) {
            showReplication(topic, replication, terminal);
        } else {
            showAssignment(topic, terminal);
        }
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
        List<String> details = outOfSync.lines();
        if (details.size() > 1) {
            terminal.line("replicas that are not in sync:");
            details.forEach(line -> terminal.line("  " + line));
        }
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

    private static Map<String, Object> document(TopicDescription topic, List<ReplicationDescription> replication) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("name", topic.name());
        document.put("topic_id", topic.topicId());
        document.put("replication_factor", topic.replicationFactor());
        document.put("configs", topic.configs());
        document.put("default_configs", topic.defaultConfigs());
        List<Map<String, Object>> partitions =
                topic.partitions().stream().map(TopicView::document).toList();
        if (replication.size() == partitions.size()) {
            replication.forEach(
                    partition -> partitions.get(partition.partition()).putAll(document(partition)));
        }
        document.put("partitions", partitions);
        document.put("warnings", topic.warnings());
        return document;
    }

    private static Map<String, Object> document(PartitionDescription partition) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("partition", partition.partition());
        document.put("leader", partition.leader());
        document.put("leader_epoch", partition.leaderEpoch());
        document.put("replicas", partition.replicas());
        document.put("target_replicas", partition.targetReplicas());
        return document;
    }

    private static Map<String, Object> document(ReplicationDescription partition) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("leader", partition.leader());
        document.put("leader_epoch", partition.leaderEpoch());
        document.put("in_sync_replicas", partition.inSyncReplicas());
        document.put("log_start_offset", partition.logStartOffset());
        document.put("high_watermark", partition.highWatermark());
        document.put(
                "progress",
                partition.replicas().stream().map(TopicView::document).toList());
        return document;
    }

    private static Map<String, Object> document(ReplicationDescription.Replica replica) {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("broker", replica.broker());
        document.put("state", replica.state());
        document.put("match_index", replica.matchIndex());
        document.put("lag_entries", replica.lagEntries());
        document.put("last_contact_ms", replica.lastContactMs());
        return document;
    }
}
