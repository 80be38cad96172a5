package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.MirrorQueue;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads the positions that the selected groups have in some topics, on either side. */
final class GroupPositions {
    /** @param version the time of a commit or the id of a queue, which an import must name */
    record Stored(Position position, long version) {}

    private final MirrorContext context;
    private final Set<String> topics;

    GroupPositions(MirrorContext context, Collection<String> topics) {
        this.context = context;
        this.topics = new HashSet<>(topics);
    }

    /** Lists the selected groups of the source, by name. */
    SortedMap<String, Group> groups() {
        SortedMap<String, Group> groups = new TreeMap<>();
        context.source().groups().stream()
                .filter(group -> context.settings().groups().contains(group.name()))
                .forEach(group -> groups.put(group.name(), group));
        return groups;
    }

    Lookup<String, Map<TopicPartition, Position>> atSource(Collection<Group> groups) {
        Lookup<String, Map<TopicPartition, Position>> positions =
                groups.isEmpty() ? new Lookup<>() : context.source().positions(groups);
        positions.values().replaceAll((_, all) -> {
            Map<TopicPartition, Position> selected = new TreeMap<>(all);
            selected.keySet().removeIf(partition -> !topics.contains(partition.topic()));
            return selected;
        });
        return positions;
    }

    Lookup<String, Map<TopicPartition, Stored>> onCopy(Map<String, Group> groups) {
        Collection<MirrorTopic> mirrors = groups.values().stream().anyMatch(Group::isShare)
                ? context.copy().mirrors().values()
                : List.of();
        return context.tasks().forEach(groups.keySet(), name -> {
            var stored = Objects.requireNonNull(groups.get(name)).isShare() ? queues(name, mirrors) : offsets(name);
            stored.keySet().removeIf(partition -> !topics.contains(partition.topic()));
            return stored;
        });
    }

    private Map<TopicPartition, Stored> offsets(String group) {
        Map<TopicPartition, Stored> stored = new TreeMap<>();
        var request = FetchOffsetsRequest.newBuilder().setGroup(group).build();
        for (FetchedOffset each : context.copy()
                .call(OffsetServiceGrpc.getFetchOffsetsMethod(), request)
                .getOffsetsList()) {
            if (each.hasOffset()) {
                stored.put(
                        PartitionMessages.fromProto(each.getTarget()),
                        new Stored(new Position(each.getOffset(), each.getMetadata()), each.getCommittedAtMs()));
            }
        }
        return stored;
    }

    private static Map<TopicPartition, Stored> queues(String group, Collection<MirrorTopic> mirrors) {
        Map<TopicPartition, Stored> stored = new TreeMap<>();
        for (MirrorTopic mirror : mirrors) {
            for (MirrorQueue queue : mirror.getQueuesList()) {
                for (int i = 0; queue.getGroup().equals(group) && i < mirror.getPartitions(); i++) {
                    long offset = i < queue.getStartOffsetsCount() ? queue.getStartOffsets(i) : 0;
                    stored.put(
                            new TopicPartition(mirror.getTopic(), i),
                            new Stored(new Position(offset, ""), queue.getQueueId()));
                }
            }
        }
        return stored;
    }

    /**
     * Returns what the copy should store. A consumer group's negative offset is no position, and a share group without
     * a start offset must not skip a record.
     */
    static @Nullable Position wanted(Group group, @Nullable Position source) {
        if (source == null || source.offset() >= 0) {
            return source;
        }
        return group.isShare() ? new Position(0, "") : null;
    }

    /** Returns the partitions in which the copy does not store what it should. A queue is never removed. */
    static List<TopicPartition> differing(
            Group group, Map<TopicPartition, Position> source, Map<TopicPartition, Stored> copy) {
        Set<TopicPartition> partitions = new TreeSet<>(source.keySet());
        if (!group.isShare()) {
            partitions.addAll(copy.keySet());
        }
        return partitions.stream()
                .filter(partition -> {
                    Stored stored = copy.get(partition);
                    return !Objects.equals(
                            wanted(group, source.get(partition)), stored == null ? null : stored.position());
                })
                .toList();
    }

    /** Adds the groups that have a position, and notes on the positions that Kafka's API does not reveal. */
    static void describe(
            Map<String, Group> groups, Map<String, Map<TopicPartition, Position>> positions, Findings findings) {
        groups.forEach((name, group) -> {
            var own = positions.getOrDefault(name, Map.of());
            if (own.isEmpty()) {
                return;
            }
            findings.groups().add(name);
            var negative = own.entrySet().stream()
                    .filter(each -> each.getValue().offset() < 0)
                    .map(Map.Entry::getKey)
                    .toList();
            if (group.isShare()) {
                findings.notes()
                        .add("share group " + name + " keeps only its start offsets, so it receives later records again"
                                + (negative.isEmpty()
                                        ? ""
                                        : "; it has none in " + Texts.some(negative)
                                                + ", and starts there at the oldest record"));
            } else if (!negative.isEmpty()) {
                findings.notes()
                        .add("group " + name + " has a negative offset in " + Texts.some(negative)
                                + "; it gets none, so its auto.offset.reset applies");
            }
        });
    }

    static String beyondEnd(String group, List<TopicPartition> partitions) {
        return "group " + group + " has an offset beyond the end of " + Texts.some(partitions)
                + ", which is not copied; reset it at the source, or leave the group out with --exclude-groups";
    }

    /** Describes the groups with a position on the copy that the source lacks: local ones, or deleted ones. */
    List<String> onlyOnCopy(Set<String> atSource) {
        Map<String, Group> local = new TreeMap<>();
        context.copy().groups().forEach(name -> local.put(name, new Group(name, false, false)));
        context.activeTopics()
                .forEach(topic -> topic.mirror()
                        .getQueuesList()
                        .forEach(queue -> local.put(queue.getGroup(), new Group(queue.getGroup(), true, false))));
        local.keySet()
                .removeIf(name ->
                        atSource.contains(name) || !context.settings().groups().contains(name));
        return onCopy(local).values().entrySet().stream()
                .filter(each -> !each.getValue().isEmpty())
                .map(each -> "group " + each.getKey() + " exists only on the copy, and keeps its position there")
                .toList();
    }
}
