package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.MirrorQueue;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueuePartition;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads and compares the positions that the selected groups have in some topics, on either side. */
final class GroupPositions {
    /**
     * @param position null for a placeholder
     * @param version the time of a commit or the id of a queue, which an import must name
     * @param imported the offset that a mirror last stored
     * @param isLocal whether a client of the copy has committed it, or workers have used the queue
     * @param isKept whether it stays if the source lacks it. A consumer that has moved commits only in the topics that
     *     have new records, but needs all its offsets.
     */
    record Stored(@Nullable Position position, long version, OptionalLong imported, boolean isLocal, boolean isKept) {
        static Stored of(FetchedOffset offset, boolean hasGroupMoved) {
            return new Stored(
                    offset.hasOffset() ? new Position(offset.getOffset(), offset.getMetadata()) : null,
                    offset.getCommittedAtMs(),
                    offset.hasImportedOffset() ? OptionalLong.of(offset.getImportedOffset()) : OptionalLong.empty(),
                    GroupPositions.isLocal(offset),
                    hasGroupMoved && offset.hasOffset());
        }

        /** Returns where a queue is now. Workers and resets change its position, but expired records do not. */
        Stored continuedTo(QueuePartition now, boolean isUsed) {
            long withoutExpiry = now.getStartOffset() - now.getCounts().getExpired();
            return !isUsed && imported.equals(OptionalLong.of(withoutExpiry))
                    ? this
                    : new Stored(new Position(now.getStartOffset(), ""), version, imported, isUsed, isKept);
        }

        boolean isAt(Position other) {
            return position != null && position.offset() == other.offset();
        }
    }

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
        List<FetchedOffset> offsets = context.copy().offsets(group);
        boolean hasMoved = offsets.stream().anyMatch(GroupPositions::isLocal);
        for (FetchedOffset each : offsets) {
            if (each.hasOffset() || each.getImported()) {
                stored.put(PartitionMessages.fromProto(each.getTarget()), Stored.of(each, hasMoved));
            }
        }
        return stored;
    }

    /** Returns whether a client of the copy has committed the offset. */
    static boolean isLocal(FetchedOffset offset) {
        return offset.hasOffset() && !offset.getImported();
    }

    private Map<TopicPartition, Stored> queues(String group, Collection<MirrorTopic> mirrors) {
        return queues(
                context.copy(),
                group,
                mirrors.stream()
                        .filter(mirror -> topics.contains(mirror.getTopic()))
                        .toList());
    }

    /** Returns the positions of a share group in these topics of the copy. */
    static Map<TopicPartition, Stored> queues(CopyCluster copy, String group, Collection<MirrorTopic> mirrors) {
        Map<TopicPartition, Stored> stored = new TreeMap<>();
        for (MirrorTopic mirror : mirrors) {
            for (MirrorQueue queue : mirror.getQueuesList()) {
                for (int i = 0; queue.getGroup().equals(group) && i < mirror.getPartitions(); i++) {
                    long offset = i < queue.getStartOffsetsCount() ? queue.getStartOffsets(i) : 0;
                    stored.put(
                            new TopicPartition(mirror.getTopic(), i),
                            new Stored(
                                    new Position(offset, ""),
                                    queue.getQueueId(),
                                    OptionalLong.of(offset),
                                    false,
                                    true));
                }
            }
        }
        for (Queue queue : stored.isEmpty() ? List.<Queue>of() : copy.queues(group)) {
            for (QueuePartition each : queue.getPartitionsList()) {
                stored.computeIfPresent(
                        new TopicPartition(queue.getTopic(), each.getPartition()),
                        (_, created) -> created.continuedTo(each, CopyCluster.isUsed(queue)));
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

    /** Returns the topics in which a client of the copy has committed. The group's offsets there belong to the copy. */
    static Set<String> movedTopics(Map<TopicPartition, Stored> copy) {
        return copy.entrySet().stream()
                .filter(each -> each.getValue().isLocal())
                .map(each -> each.getKey().topic())
                .collect(Collectors.toSet());
    }

    /** Returns the partitions in which the copy does not store what it should. A queue is never removed. */
    List<TopicPartition> differing(
            Group group, Map<TopicPartition, Position> source, Map<TopicPartition, Stored> copy) {
        Set<TopicPartition> partitions = new TreeSet<>(source.keySet());
        if (!group.isShare()) {
            partitions.addAll(copy.keySet());
        }
        Set<String> moved = movedTopics(copy);
        partitions.removeIf(partition -> {
            Position wanted = wanted(group, source.get(partition));
            Stored stored = copy.get(partition);
            boolean isPromoted = isPromoted(partition);
            if (wanted == null || stored == null) {
                return wanted == null
                        && (stored == null || stored.isKept() || isPromoted || moved.contains(partition.topic()));
            } else if (isPromoted) {
                // The group may have continued on the copy, but not at the source.
                return stored.isAt(wanted) || stored.imported().equals(OptionalLong.of(wanted.offset()));
            }
            return moved.contains(partition.topic()) ? stored.isAt(wanted) : wanted.equals(stored.position());
        });
        return List.copyOf(partitions);
    }

    private boolean isPromoted(TopicPartition partition) {
        TopicState topic = context.topics().get(partition.topic());
        return topic != null && topic.isPromoted();
    }

    /** Names the cause and the remedy for the partitions that {@link #differing} has returned. */
    String difference(
            Group subject,
            List<TopicPartition> differing,
            Map<TopicPartition, Position> source,
            Map<TopicPartition, Stored> copy) {
        String group = subject.name();
        List<String> pairs = differing.stream()
                .map(each -> each + " (" + offset(source.get(each)) + " at the source, "
                        + offset(copy.containsKey(each) ? copy.get(each).position() : null) + " on the copy)")
                .toList();
        String offsets = Texts.some(pairs);
        Set<String> moved = movedTopics(copy);
        if (differing.stream().anyMatch(this::isPromoted)) {
            return "group " + group + " has another position in a promoted topic: " + String.join(", ", pairs)
                    + "; set it on the copy with `balsa " + (subject.isShare() ? "queue reset" : "group reset-offsets")
                    + "`, or if the copy's is right, leave the group out with --exclude-groups";
        } else if (differing.stream().anyMatch(each -> moved.contains(each.topic()))) {
            return "group " + group + " has committed on the copy, and no longer follows the source: " + offsets
                    + "; if it has moved, leave it out with --exclude-groups, and otherwise run `balsa "
                    + (subject.isShare() ? "queue" : "group") + " delete "
                    + group + "` on the copy";
        }
        return "group " + group + " has another position on the copy in " + offsets;
    }

    private static String offset(@Nullable Position position) {
        return position == null || position.offset() < 0 ? "no offset" : "offset " + position.offset();
    }

    /** Selects the groups that have a position, and notes the positions that Kafka's API does not reveal. */
    static void describe(
            Map<String, Group> groups, Map<String, Map<TopicPartition, Position>> positions, Assessment assessment) {
        assessment.select(Subject.GROUPS, List.of());
        groups.forEach((name, group) -> {
            var own = positions.getOrDefault(name, Map.of());
            if (own.isEmpty()) {
                return;
            }
            assessment.addGroup(name);
            assessment.select(Subject.GROUPS, List.of(name));
            var negative = own.entrySet().stream()
                    .filter(each -> each.getValue().offset() < 0)
                    .map(Map.Entry::getKey)
                    .toList();
            if (group.isShare()) {
                assessment.note("share group " + name
                        + " keeps only its start offsets, so it receives later records again"
                        + (negative.isEmpty()
                                ? ""
                                : "; it has none in " + Texts.some(negative)
                                        + ", and starts there at the oldest record"));
            } else if (!negative.isEmpty()) {
                assessment.note("group " + name + " has a negative offset in " + Texts.some(negative)
                        + "; it gets none, so its auto.offset.reset applies");
            }
        });
    }

    /** Notes the groups that have continued on the copy, since a test may have done that in their name. */
    static void describeMoved(Map<String, Map<TopicPartition, Stored>> copy, Assessment assessment) {
        copy.forEach((group, own) -> {
            List<String> local = own.entrySet().stream()
                    .filter(each -> each.getValue().isLocal())
                    .map(each -> offset(each.getValue().position()) + " of " + each.getKey())
                    .toList();
            if (!local.isEmpty()) {
                assessment.note("group " + group + " keeps what it has committed on the copy: " + Texts.some(local));
            }
        });
    }

    static String beyondEnd(String group, List<TopicPartition> partitions) {
        return "group " + group + " has an offset beyond the end of " + Texts.some(partitions)
                + ", which is not copied; reset it at the source, or leave the group out with --exclude-groups";
    }

    /**
     * Notes the groups with a position on the copy that the source does not list: local ones, or deleted ones. It fails
     * for those that the source has only left out, as it does for an unavailable coordinator or a missing right.
     */
    void describeOnlyOnCopy(Set<String> atSource, Assessment assessment) {
        Map<String, Group> local = new TreeMap<>();
        context.copy().groups().forEach(name -> local.put(name, new Group(name, false, false)));
        context.activeTopics()
                .forEach(topic -> topic.mirror()
                        .getQueuesList()
                        .forEach(queue -> local.put(queue.getGroup(), new Group(queue.getGroup(), true, false))));
        local.keySet()
                .removeIf(name ->
                        atSource.contains(name) || !context.settings().groups().contains(name));
        var stored = onCopy(local).values();
        stored.values().removeIf(Map::isEmpty);
        var unlisted = atSource(stored.entrySet().stream()
                .filter(each -> each.getValue().values().stream()
                        .anyMatch(one -> one.imported().isPresent()))
                .map(each -> Objects.requireNonNull(local.get(each.getKey())))
                .toList());
        assessment.notChecked(
                Subject.GROUPS, "the source no longer lists, and cannot describe, group ", unlisted.errors());
        for (String name : stored.keySet()) {
            if (!unlisted.values().getOrDefault(name, Map.of()).isEmpty()) {
                assessment.notChecked(
                        Subject.GROUPS, name, "the source has not listed group " + name + "; repeat this command");
            } else if (!unlisted.errors().containsKey(name)) {
                assessment.note("group " + name + " exists only on the copy, and keeps its position there");
            }
        }
    }
}
