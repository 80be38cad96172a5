package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.mirror.GroupPositions.Stored;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.proto.v1.ImportMirrorOffsetsRequest;
import dev.balsa.proto.v1.ImportMirrorQueueRequest;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Copies the positions of groups. It reads them, then the source's high watermarks, and stores them once the copy has
 * reached all of those. So no group is ahead of its input, or of the output that it had written by then.
 */
final class GroupSync {
    /** With the longest metadata, this keeps a request below the brokers' limit of 1 MiB. */
    static final int MAX_OFFSETS = 200;

    /** Replacing a queue is an entry of the metadata log, so only every so many rounds do it. */
    private static final int ROUNDS_PER_QUEUE_IMPORT = 3;

    private static final int ROUNDS_PER_FULL_COMPARISON = 30;

    private final MirrorContext context;
    private final Predicate<String> isExpectedTopic;

    /** The source's positions as last imported. Only these are removed with their group; others may be local. */
    private final Map<String, Map<TopicPartition, Position>> imported = new TreeMap<>();

    private final Set<String> upToDate = new HashSet<>();
    private final Set<String> shareGroups = new HashSet<>();
    private final Map<String, String> problems = new TreeMap<>();
    private List<TopicState> topics = List.of();
    private long generations;
    private int rounds;

    /** @param isExpectedTopic tells whether a topic of the source is about to get a mirror */
    GroupSync(MirrorContext context, Predicate<String> isExpectedTopic) {
        this.context = context;
        this.isExpectedTopic = isExpectedTopic;
    }

    /**
     * Runs one round, and returns why groups do not have their positions.
     *
     * @throws MirrorException if none can be stored
     */
    List<String> sync() {
        forgetIfStale();
        if (topics.isEmpty()) {
            return List.of();
        }
        var positions = new GroupPositions(
                context, topics.stream().map(TopicState::name).toList());
        SortedMap<String, Group> groups = positions.groups();
        Set<String> listed = new HashSet<>(groups.keySet());
        imported.keySet().stream()
                .filter(name -> !shareGroups.contains(name))
                .forEach(name -> groups.putIfAbsent(name, new Group(name, false, false)));
        Stream.of(imported.keySet(), problems.keySet(), upToDate, shareGroups)
                .forEach(names -> names.retainAll(groups.keySet()));
        boolean skipsQueues = rounds++ % ROUNDS_PER_QUEUE_IMPORT != 0;
        groups.values().removeIf(group -> group.isShare() && skipsQueues);
        var preview = positions.atSource(groups.values().stream()
                .filter(group -> upToDate.contains(group.name()) && listed.contains(group.name()))
                .toList());
        preview.values().forEach((name, current) -> {
            if (current.equals(imported.get(name))) {
                groups.remove(name);
            }
        });
        // The copy is read first, so that an import cannot replace what a later reading of the source has stored.
        var stored = positions.onCopy(groups);
        var source = positions.atSource(groups.values());
        Set<TopicPartition> changed = groups.values().stream()
                .filter(group -> source.values().containsKey(group.name())
                        && stored.values().containsKey(group.name()))
                .flatMap(group ->
                        GroupPositions.differing(group, source.get(group.name()), stored.get(group.name())).stream())
                .collect(Collectors.toSet());
        Map<TopicPartition, Long> ends = changed.isEmpty() ? Map.of() : awaitCut();
        confirmEnds(changed);
        upToDate.removeAll(groups.keySet());
        var results = context.tasks()
                .forEach(
                        groups.keySet(),
                        name -> store(
                                Objects.requireNonNull(groups.get(name)),
                                listed.contains(name),
                                source.get(name),
                                stored,
                                ends));
        results.values()
                .forEach((name, beyond) -> problems.compute(
                        name, (_, _) -> beyond.isEmpty() ? null : GroupPositions.beyondEnd(name, beyond)));
        results.errors().forEach(this::onError);
        return List.copyOf(problems.values());
    }

    private void onError(String group, MirrorException error) {
        // After a mismatch, another mirror was faster, and the next round compares again.
        if (error.reason() != Reason.REASON_OFFSET_MISMATCH) {
            String cause = error.reason() == Reason.REASON_GROUP_NOT_EMPTY
                    ? "it has members on the copy; stop them"
                    : error.getMessage() + "; correct that";
            problems.put(
                    group,
                    "group " + group + " does not get its position: " + cause
                            + ", or leave the group out with --exclude-groups");
        }
    }

    /** The copy's offsets may have changed without the source's, for example by a restore. */
    private void forgetIfStale() {
        long current = context.allPartitions().stream()
                .mapToLong(PartitionState::generation)
                .sum();
        if (!topics.equals(context.activeTopics())
                || current != generations
                || rounds % ROUNDS_PER_FULL_COMPARISON == 0) {
            upToDate.clear();
        }
        topics = context.activeTopics();
        generations = current;
    }

    /** Reads the source's high watermarks, and returns them once the copy has reached all. */
    private Map<TopicPartition, Long> awaitCut() {
        checkNoNewPartitions();
        var cut = context.sourceBounds(context.partitions(_ -> true)).all();
        long startMs = context.nowMs();
        while (true) {
            if (!topics.stream().allMatch(TopicState::isActive)) {
                throw MirrorException.unavailable("a topic was deleted or promoted");
            }
            List<PartitionState> behind = cut.entrySet().stream()
                    .filter(each -> !each.getKey().hasReached(each.getValue()))
                    .map(Map.Entry::getKey)
                    .toList();
            if (behind.isEmpty()) {
                return cut.entrySet().stream()
                        .collect(Collectors.toMap(
                                each -> each.getKey().name(),
                                each -> each.getValue().endOffset()));
            }
            for (PartitionState partition : behind) {
                MirrorPartition report = partition.report(context.nowMs());
                // A source that has lost its tail may never reach the cut again.
                boolean isStuck = report.getState() != MirrorState.MIRROR_STATE_COPYING
                        || !partition.topic().isActive()
                        || report.getEndOffset() >= report.getSourceEndOffset();
                if (isStuck && context.nowMs() - startMs >= context.intervalMs()) {
                    throw MirrorException.unavailable("they wait for " + partition + ": " + report.getDetail());
                }
            }
            context.tasks().pause();
        }
    }

    /** A forced recovery may have truncated an idle partition since its last write was acknowledged. */
    private void confirmEnds(Set<TopicPartition> partitions) {
        Map<PartitionState, Long> acknowledged = new TreeMap<>();
        context.partitions(each -> partitions.contains(each.name()))
                .forEach(each -> acknowledged.put(each, each.endOffset()));
        var ends = context.copy().endOffsets(acknowledged.keySet());
        acknowledged.forEach((partition, endOffset) -> {
            if (ends.get(partition) < endOffset) {
                partition.reset();
                throw MirrorException.unavailable("they wait for " + partition + ", whose copy has lost records");
            }
        });
    }

    /** A group may have written its output to a partition that the mirror has yet to discover. */
    private void checkNoNewPartitions() {
        List<String> missing = new ArrayList<>(
                context.source().topicNames().stream().filter(isExpectedTopic).toList());
        List<TopicState> active = context.activeTopics();
        var described =
                context.source().topics(active.stream().map(TopicState::name).toList());
        active.stream()
                .filter(topic -> described.get(topic.name()).partitions()
                        > topic.partitions().size())
                .forEach(topic -> missing.add(topic.name()));
        if (!missing.isEmpty()) {
            throw MirrorException.unavailable("they wait for the new partitions of " + Texts.some(missing));
        }
    }

    /** Returns the partitions that keep their previous position, because the source's is beyond their end. */
    private List<TopicPartition> store(
            Group group,
            boolean isListed,
            Map<TopicPartition, Position> source,
            Lookup<String, Map<TopicPartition, Stored>> copy,
            Map<TopicPartition, Long> ends) {
        // A group of other topics is no concern of the mirror, which may have no right to it.
        var stored = source.isEmpty()
                        && imported.getOrDefault(group.name(), Map.of()).isEmpty()
                ? copy.values().getOrDefault(group.name(), Map.of())
                : copy.get(group.name());
        List<TopicPartition> beyond = new ArrayList<>();
        List<TopicPartition> changed = new ArrayList<>();
        for (TopicPartition partition : GroupPositions.differing(group, source, stored)) {
            Position position = source.get(partition);
            Stored present = stored.get(partition);
            if (position != null && position.offset() > ends.getOrDefault(partition, -1L)) {
                beyond.add(partition);
            } else if (isListed
                    || (present != null
                            && present.position()
                                    .equals(imported.getOrDefault(group.name(), Map.of())
                                            .get(partition)))) {
                changed.add(partition);
            }
        }
        if (group.isShare()) {
            shareGroups.add(group.name());
            changed.stream()
                    .map(TopicPartition::topic)
                    .distinct()
                    .forEach(topic -> importQueue(group, topic(topic), changed, source, stored));
        } else {
            changed.stream()
                    .gather(Gatherers.windowFixed(MAX_OFFSETS))
                    .forEach(some -> importOffsets(group, some, source, stored));
        }
        imported.compute(group.name(), (_, _) -> isListed ? source : null);
        if (beyond.isEmpty()) {
            upToDate.add(group.name());
        }
        return beyond;
    }

    private TopicState topic(String name) {
        return topics.stream()
                .filter(topic -> topic.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private void importOffsets(
            Group group,
            List<TopicPartition> partitions,
            Map<TopicPartition, Position> source,
            Map<TopicPartition, Stored> stored) {
        var request = ImportMirrorOffsetsRequest.newBuilder().setGroup(group.name());
        for (TopicPartition partition : partitions) {
            var offset = request.addOffsetsBuilder()
                    .setTarget(PartitionMessages.toProto(partition))
                    .setTopicId(topic(partition.topic()).copyId());
            Position wanted = GroupPositions.wanted(group, source.get(partition));
            if (wanted != null) {
                offset.setOffset(wanted.offset()).setMetadata(wanted.metadata());
            }
            Stored present = stored.get(partition);
            if (present != null) {
                offset.setExpectedOffset(present.position().offset()).setExpectedCommittedAtMs(present.version());
            }
        }
        context.copy().call(MirrorServiceGrpc.getImportMirrorOffsetsMethod(), request.build());
    }

    private void importQueue(
            Group group,
            TopicState topic,
            List<TopicPartition> changed,
            Map<TopicPartition, Position> source,
            Map<TopicPartition, Stored> stored) {
        var request = ImportMirrorQueueRequest.newBuilder()
                .setGroup(group.name())
                .setTopic(topic.name())
                .setTopicId(topic.copyId());
        for (PartitionState partition : topic.partitions()) {
            Stored present = stored.get(partition.name());
            Position wanted = changed.contains(partition.name())
                    ? GroupPositions.wanted(group, source.get(partition.name()))
                    : null;
            request.addStartOffsets(
                    wanted != null
                            ? wanted.offset()
                            : present == null ? 0 : present.position().offset());
            if (present != null) {
                request.setExpectedQueueId(present.version());
            }
        }
        context.copy().call(MirrorServiceGrpc.getImportMirrorQueueMethod(), request.build());
    }
}
