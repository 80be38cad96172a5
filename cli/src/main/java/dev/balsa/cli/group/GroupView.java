package dev.balsa.cli.group;

import dev.balsa.cli.Table;
import dev.balsa.cli.Terminal;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.GroupDescription;
import dev.balsa.client.admin.GroupDescription.Event;
import dev.balsa.client.admin.GroupDescription.Member;
import dev.balsa.client.admin.GroupDescription.Rebalance;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Prints a consumer group as a table or as JSON. */
final class GroupView {
    private static final int ID_CHARS = 8;
    private static final int UUID_CHARS = 36;

    private GroupView() {}

    static void show(GroupDescription group, boolean withHistory, Terminal terminal) {
        if (terminal.isJson()) {
            terminal.json(group);
            return;
        }
        terminal.line("group " + group.name() + ", " + group.state() + ", epoch " + group.epoch() + ", assignor "
                + (group.assignor().isEmpty() ? "-" : group.assignor()) + ", coordinated by broker "
                + group.coordinator() + (group.protocolType().isEmpty() ? "" : ", " + type(group.protocolType())));
        Table table = new Table(
                "MEMBER", "INSTANCE", "CLIENT", "HOST", "EPOCH", "LAST HEARTBEAT", "PARTITIONS", "REVOKING", "PENDING");
        for (Member member : group.members()) {
            table.row(
                    shortened(member.memberId()),
                    orDash(member.instanceId()),
                    orDash(member.clientId()),
                    orDash(member.clientHost()),
                    member.epoch(),
                    member.away() ? "away" : member.lastHeartbeatMs() + " ms",
                    orDash(list(member.assigned())),
                    orDash(list(member.revoking())),
                    orDash(list(member.awaited())));
        }
        table.lines().forEach(terminal::line);
        if (withHistory) {
            history(group, terminal);
        }
    }

    private static void history(GroupDescription group, Terminal terminal) {
        for (Rebalance rebalance : group.history()) {
            String took = rebalance.completedAtMs().isPresent()
                    ? "took " + (rebalance.completedAtMs().getAsLong() - rebalance.startedAtMs()) + " ms"
                    : "not completed";
            terminal.line("");
            terminal.line(Instant.ofEpochMilli(rebalance.startedAtMs()) + "  epoch " + rebalance.epoch() + ", "
                    + rebalance.movedPartitions() + " of " + rebalance.partitions() + " partitions moved, "
                    + rebalance.members() + " members, " + took);
            rebalance.events().forEach(event -> terminal.line("  " + describe(event)));
            if (rebalance.moreEvents() > 0) {
                terminal.line("  and " + rebalance.moreEvents() + " more");
            }
        }
    }

    private static String describe(Event event) {
        StringBuilder text = new StringBuilder(event.cause());
        if (!event.memberId().isEmpty()) {
            text.append(" member ").append(shortened(event.memberId()));
        }
        if (!event.instanceId().isEmpty()) {
            text.append(" instance ").append(event.instanceId());
        }
        if (!event.clientId().isEmpty()) {
            text.append(" client ").append(event.clientId());
        }
        if (!event.clientHost().isEmpty()) {
            text.append(" at ").append(event.clientHost());
        }
        if (!event.detail().isEmpty()) {
            text.append(": ").append(event.detail());
        }
        return text.toString();
    }

    /**
     * Member ids are random, so a prefix is enough to distinguish them. In a classic group, the client id precedes the
     * UUID.
     */
    private static String shortened(String memberId) {
        int start = Math.max(0, memberId.length() - UUID_CHARS);
        return memberId.substring(start, Math.min(memberId.length(), start + ID_CHARS));
    }

    static String type(String protocolType) {
        return protocolType.isEmpty() ? "server-side" : "classic (" + protocolType + ")";
    }

    static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }

    /** Grouped by topic: {@code logs:0,1,2 other:4}. */
    private static String list(List<TopicPartition> partitions) {
        Map<String, List<String>> byTopic = new LinkedHashMap<>();
        for (TopicPartition partition : partitions) {
            byTopic.computeIfAbsent(partition.topic(), ignored -> new ArrayList<>())
                    .add(Integer.toString(partition.partition()));
        }
        List<String> topics = new ArrayList<>();
        byTopic.forEach((topic, numbers) -> topics.add(topic + ":" + String.join(",", numbers)));
        return String.join(" ", topics);
    }
}
