package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.GroupPositions.Stored;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the positions of groups. It takes a snapshot of them, reads the source's high watermarks, and stores the
 * snapshot once the copy has reached all of those. So no group is ahead of its input, or of the output that it had
 * written by then. The snapshot is kept however long that takes, since a newer one may wait for a newer transaction.
 */
final class GroupSync {
    /** Replacing a queue is an entry of the metadata log, so it is done at most once in so many intervals. */
    private static final int INTERVALS_PER_QUEUE_IMPORT = 3;

    private static final int ROUNDS_PER_FULL_COMPARISON = 30;

    /**
     * @param groups those that may have changed
     * @param listed the groups that the source has
     * @param changed the partitions in which a position differs
     * @param cut the source's offsets, read after the positions
     */
    private record Snapshot(
            long takenAtMs,
            GroupImports imports,
            Map<String, Group> groups,
            Set<String> listed,
            Lookup<String, Map<TopicPartition, Position>> source,
            Lookup<String, Map<TopicPartition, Stored>> copy,
            Set<TopicPartition> changed,
            Map<PartitionState, Bounds> cut) {}

    private final MirrorContext context;
    private final Predicate<String> isExpectedTopic;
    private final Placeholders placeholders;

    /** The source's positions as last read. Only these groups are removed when the source lacks them. */
    private final Map<String, Map<TopicPartition, Position>> known = new TreeMap<>();

    private final Set<String> upToDate = new HashSet<>();
    private final Set<String> shareGroups = new HashSet<>();
    private final Map<String, String> problems = new TreeMap<>();
    private List<TopicState> topics = List.of();
    private @Nullable Snapshot pending;
    private @Nullable Long queuesReadAtMs;
    private OptionalLong copiedAtMs = OptionalLong.empty();
    private long generations;
    private int rounds;

    /** @param isExpectedTopic tells whether a topic of the source is about to get a mirror */
    GroupSync(MirrorContext context, Predicate<String> isExpectedTopic) {
        this.context = context;
        this.isExpectedTopic = isExpectedTopic;
        this.placeholders = new Placeholders(context);
    }

    /** Returns when the positions that the copy has were read at the source; empty before the first are stored. */
    OptionalLong copiedAtMs() {
        return copiedAtMs;
    }

    /**
     * Runs one round, which waits for the copy for one interval at most.
     *
     * @throws MirrorException if no position can be stored
     */
    Assessment sync() {
        forgetIfStale();
        var result = new Assessment();
        if (topics.isEmpty()) {
            pending = null;
            return result;
        }
        result.select(Subject.GROUPS, List.of());
        Snapshot snapshot;
        try {
            snapshot = pending == null ? takeSnapshot() : pending;
        } catch (MirrorException e) {
            storePlaceholders();
            throw e;
        }
        pending = snapshot;
        List<PartitionState> behind = awaitCut(snapshot);
        if (behind.isEmpty()) {
            pending = null;
            store(snapshot);
        } else {
            storePlaceholders();
            describeWait(behind, result);
            dropIfUnreachable(snapshot, behind);
        }
        Stream.of(known, snapshot.source().values())
                .flatMap(positions -> positions.entrySet().stream())
                .filter(each -> !each.getValue().isEmpty())
                .forEach(each -> result.select(Subject.GROUPS, List.of(each.getKey())));
        result.select(Subject.GROUPS, problems.keySet());
        problems.forEach((name, problem) -> result.differs(Subject.GROUPS, name, problem));
        if (behind.stream().allMatch(this::isCopying)) {
            result.complete(Subject.GROUPS);
        }
        return result;
    }

    private void storePlaceholders() {
        placeholders.store().stream()
                .filter(group -> !group.isShare())
                .forEach(group -> known.putIfAbsent(group.name(), Map.of()));
    }

    /** The copy's offsets may have changed without the source's, for example by a restore. */
    private void forgetIfStale() {
        long current = context.allPartitions().stream()
                .mapToLong(PartitionState::generation)
                .sum();
        if (rounds++ % ROUNDS_PER_FULL_COMPARISON == 0
                || !topics.equals(context.activeTopics())
                || current != generations) {
            upToDate.clear();
            placeholders.forget();
        }
        topics = context.activeTopics();
        generations = current;
    }

    private Snapshot takeSnapshot() {
        long nowMs = context.nowMs();
        var imports = new GroupImports(context.copy(), context.activeTopicsByName());
        var positions = new GroupPositions(context, imports.topics().keySet());
        SortedMap<String, Group> groups = positions.groups();
        Set<String> listed = new HashSet<>(groups.keySet());
        vanished(listed).forEach(name -> groups.put(name, new Group(name, false, false)));
        Stream.of(known.keySet(), problems.keySet(), upToDate, shareGroups)
                .forEach(names -> names.retainAll(groups.keySet()));
        boolean skipsQueues =
                queuesReadAtMs != null && nowMs - queuesReadAtMs < INTERVALS_PER_QUEUE_IMPORT * context.intervalMs();
        groups.values().removeIf(group -> group.isShare() && skipsQueues);
        forgetDeletedOnCopy();
        var preview = positions.atSource(groups.values().stream()
                .filter(group -> upToDate.contains(group.name()) && listed.contains(group.name()))
                .toList());
        preview.values().forEach((name, current) -> {
            if (current.equals(known.get(name))) {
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
                        positions.differing(group, source.get(group.name()), stored.get(group.name())).stream())
                .collect(Collectors.toSet());
        Map<PartitionState, Bounds> cut = changed.isEmpty() ? Map.of() : readCut();
        queuesReadAtMs = skipsQueues ? queuesReadAtMs : Long.valueOf(nowMs);
        return new Snapshot(nowMs, imports, groups, listed, source, stored, changed, cut);
    }

    /** A group that an operator has deleted on the copy gets its positions again in this round. */
    private void forgetDeletedOnCopy() {
        Map<String, Set<String>> queues = new TreeMap<>();
        topics.forEach(topic -> topic.mirror()
                .getQueuesList()
                .forEach(queue -> queues.computeIfAbsent(queue.getGroup(), _ -> new HashSet<>())
                        .add(topic.name())));
        upToDate.removeIf(name -> shareGroups.contains(name)
                && known.getOrDefault(name, Map.of()).keySet().stream()
                        .anyMatch(each -> !queues.getOrDefault(name, Set.of()).contains(each.topic())));
        Set<String> expected = new HashSet<>(upToDate);
        expected.removeAll(shareGroups);
        expected.removeIf(name -> known.getOrDefault(name, Map.of()).isEmpty());
        if (!expected.isEmpty()) {
            // The groups of an unavailable coordinator are read again too, and then fail one by one.
            context.copy().availableGroups().forEach(expected::remove);
            upToDate.removeAll(expected);
        }
    }

    /** Returns the consumer groups that the source has deleted. If most vanish at once, it may have lost them. */
    private List<String> vanished(Set<String> listed) {
        List<String> vanished = known.keySet().stream()
                .filter(name -> !listed.contains(name) && !shareGroups.contains(name))
                .toList();
        if (vanished.size() > Math.max(1, known.size() / 2)) {
            context.log()
                    .accept("warning: most groups have vanished at the source, and keep their offsets on the copy: "
                            + Texts.some(vanished));
            return List.of();
        }
        return vanished;
    }

    private Map<PartitionState, Bounds> readCut() {
        checkNoNewPartitions();
        return context.sourceBounds(context.partitions(_ -> true)).all();
    }

    /** Returns the partitions that have not reached the cut after one interval. */
    private List<PartitionState> awaitCut(Snapshot snapshot) {
        long startMs = context.nowMs();
        while (true) {
            List<PartitionState> behind = snapshot.cut().entrySet().stream()
                    .filter(each ->
                            each.getKey().topic().isActive() && !each.getKey().hasReached(each.getValue()))
                    .map(Map.Entry::getKey)
                    .toList();
            if (behind.isEmpty() || context.nowMs() - startMs >= context.intervalMs()) {
                return behind;
            }
            context.tasks().pause();
        }
    }

    private boolean isCopying(PartitionState partition) {
        return partition.report(context.nowMs()).getState() == MirrorState.MIRROR_STATE_COPYING;
    }

    private void describeWait(List<PartitionState> behind, Assessment result) {
        behind.stream().filter(each -> !isCopying(each)).findFirst().ifPresent(partition -> {
            MirrorPartition report = partition.report(context.nowMs());
            result.fail("group offsets are not copied: they wait for " + partition + ": " + report.getDetail());
        });
    }

    /** A source that has lost its tail may never reach the cut again. */
    private void dropIfUnreachable(Snapshot snapshot, List<PartitionState> behind) {
        context.sourceBounds(behind).values().forEach((partition, bounds) -> {
            if (bounds.endOffset()
                    < Objects.requireNonNull(snapshot.cut().get(partition)).endOffset()) {
                pending = null;
            }
        });
    }

    private void store(Snapshot snapshot) {
        confirmEnds(snapshot.changed());
        Map<TopicPartition, Long> ends = new TreeMap<>();
        snapshot.cut().forEach((partition, bounds) -> ends.put(partition.name(), bounds.endOffset()));
        String loss = removesOffsets(snapshot) ? context.suspectedLoss() : null;
        upToDate.removeAll(snapshot.groups().keySet());
        var results = context.tasks().forEach(snapshot.groups().keySet(), name -> {
            String problem = store(Objects.requireNonNull(snapshot.groups().get(name)), snapshot, ends, loss);
            problems.compute(name, (_, _) -> problem);
            return true;
        });
        results.errors()
                .forEach((name, error) -> onError(name, snapshot.listed().contains(name), error));
        copiedAtMs = OptionalLong.of(
                shareGroups.isEmpty() || queuesReadAtMs == null ? snapshot.takenAtMs() : queuesReadAtMs);
    }

    private static boolean removesOffsets(Snapshot snapshot) {
        return snapshot.source().values().entrySet().stream()
                .anyMatch(each -> snapshot.copy().values().getOrDefault(each.getKey(), Map.of()).keySet().stream()
                        .anyMatch(partition -> snapshot.changed().contains(partition)
                                && !each.getValue().containsKey(partition)));
    }

    private void onError(String group, boolean isListed, MirrorException error) {
        if (!isListed && error.reason() == Reason.REASON_GROUP_NOT_EMPTY) {
            // It has moved, and keeps its offsets.
            known.remove(group);
            return;
        }
        // Another mirror was faster, or a topic was promoted. The next round compares again.
        if (error.reason() != Reason.REASON_OFFSET_MISMATCH && error.reason() != Reason.REASON_NOT_A_MIRROR) {
            String cause = error.reason() == Reason.REASON_GROUP_NOT_EMPTY && !shareGroups.contains(group)
                    ? "it has members on the copy; stop them"
                    : error.getMessage() + "; correct that";
            problems.put(
                    group,
                    "group " + group + " does not get its position: " + cause
                            + ", or leave the group out with --exclude-groups");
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

    /**
     * Returns why the group keeps its previous position in some partition, or null.
     *
     * @param loss why no offset may be removed, or null
     */
    private @Nullable String store(
            Group group, Snapshot snapshot, Map<TopicPartition, Long> ends, @Nullable String loss) {
        String name = group.name();
        var source = snapshot.source().get(name);
        // A group of other topics is no concern of the mirror, which may have no right to it.
        var stored = source.isEmpty() && known.getOrDefault(name, Map.of()).isEmpty()
                ? snapshot.copy().values().getOrDefault(name, Map.of())
                : snapshot.copy().get(name);
        var positions = new GroupPositions(context, snapshot.imports().topics().keySet());
        if (group.isShare()) {
            shareGroups.add(name);
            stored = withPlaceholders(positions, group, source.keySet(), stored);
        }
        Set<String> moved = GroupPositions.movedTopics(stored);
        List<TopicPartition> local = new ArrayList<>();
        List<TopicPartition> beyond = new ArrayList<>();
        List<TopicPartition> kept = new ArrayList<>();
        List<TopicPartition> changed = new ArrayList<>();
        for (TopicPartition partition : positions.differing(group, source, stored)) {
            Position position = source.get(partition);
            if (!snapshot.imports().topic(partition).isActive()) {
                continue;
            }
            if (moved.contains(partition.topic())) {
                local.add(partition);
            } else if (position == null) {
                (loss == null ? changed : kept).add(partition);
            } else {
                (position.offset() > ends.getOrDefault(partition, -1L) ? beyond : changed).add(partition);
            }
        }
        // The group may have moved while the snapshot was waiting.
        if (!source.keySet().containsAll(changed)
                && context.copy().offsets(name).stream().anyMatch(GroupPositions::isLocal)) {
            changed.retainAll(source.keySet());
        }
        snapshot.imports().store(group, changed, source, stored);
        if (!kept.isEmpty()) {
            known.putIfAbsent(name, source);
            return "group " + name + " keeps the offsets that the source lacks in " + Texts.some(kept) + ", since "
                    + loss;
        }
        known.compute(name, (_, _) -> snapshot.listed().contains(name) ? source : null);
        if (!local.isEmpty()) {
            return positions.difference(group, local, source, stored);
        } else if (!beyond.isEmpty()) {
            return GroupPositions.beyondEnd(name, beyond);
        }
        // A group that has moved follows the source again as soon as it is deleted on the copy.
        if (moved.isEmpty()) {
            upToDate.add(name);
        }
        return null;
    }

    /** Adds the queues that have been created at offset 0 while the snapshot was waiting. */
    private static Map<TopicPartition, Stored> withPlaceholders(
            GroupPositions positions,
            Group group,
            Collection<TopicPartition> needed,
            Map<TopicPartition, Stored> stored) {
        if (stored.keySet().containsAll(needed)) {
            return stored;
        }
        Map<TopicPartition, Stored> all =
                new TreeMap<>(positions.onCopy(Map.of(group.name(), group)).get(group.name()));
        Set<String> advanced = all.entrySet().stream()
                .filter(each -> each.getValue().imported().orElseThrow() > 0
                        || each.getValue().isLocal())
                .map(each -> each.getKey().topic())
                .collect(Collectors.toSet());
        all.keySet().removeIf(partition -> advanced.contains(partition.topic()));
        all.putAll(stored);
        return all;
    }
}
