package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.GroupPositions.Stored;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares both sides, and changes nothing but the divergence in the copy's metadata. The source may be written
 * meanwhile: the copy must reach what the source had at the start, and gets time for that as long as it advances.
 */
final class Verification {
    private final MirrorContext context;
    private final TopicSync topics;
    private final Assessment assessment;

    Verification(MirrorContext context, TopicSync topics, Assessment assessment) {
        this.context = context;
        this.topics = topics;
        this.assessment = assessment;
    }

    Findings run() {
        compareTopics();
        var promoted = new PromotedTopics(context);
        List<PartitionState> partitions =
                context.partitions(each -> each.topic().lossCause() == null);
        var positions = positions();
        var groups = context.tasks().retry(positions::groups);
        var copyBefore = positions.onCopy(groups).values();
        var sourceBefore =
                context.tasks().retry(() -> positions.atSource(groups.values()).all());
        GroupPositions.describe(groups, sourceBefore, assessment);
        GroupPositions.describeMoved(copyBefore, assessment);
        positions.describeOnlyOnCopy(groups.keySet(), assessment);
        var cut = context.tasks().retry(() -> context.sourceBounds(partitions).all());
        promoted.compareBounds(assessment);
        awaitNone(found -> {
            compareOptions(found);
            compareBounds(cut, found);
            compareGroups(positions, groups, sourceBefore, copyBefore, found);
        });
        // The wait above has ruled out a high watermark that only stepped back after an election.
        context.partitions(each -> each.source().endOffset() < each.endOffset())
                .forEach(each -> each.stopAsDiverged(each.lostTail()));
        compareRecords(Stream.concat(partitions.stream(), promoted.partitions().stream())
                .distinct()
                .toList());
        assessment.complete(Subject.TOPICS);
        storeDivergences();
        if (!assessment.hasProblems()) {
            context.activeTopics().stream()
                    .filter(TopicState::hasStoredDivergence)
                    .forEach(topic -> store(topic, ""));
        }
        for (TopicState topic : context.topics().values()) {
            assessment.add(
                    topic.mirror(),
                    Findings.Action.COMPARED,
                    topic.isActive()
                            ? TopicStatus.lag(topic.partitions().stream()
                                    .map(each -> each.report(context.nowMs()))
                                    .toList())
                            : -1);
        }
        return assessment.finish();
    }

    /** Returns the positions in all topics that can be compared, including the promoted ones. */
    GroupPositions positions() {
        return new GroupPositions(context, comparable());
    }

    /** Returns the topics whose source is still the one that was mirrored. */
    List<String> comparable() {
        return context.topics().values().stream()
                .filter(topic -> topic.lossCause() == null)
                .map(TopicState::name)
                .toList();
    }

    /** Finds the mirrors of the source and compares their ids. Every selected topic must have one. */
    void compareTopics() {
        context.tasks().retryRun(this::discover);
        new SelectionCheck(context, topics).run(assessment);
        var rejections = topics.update(topics.unmirrored(), true).errors();
        for (String name : topics.unmirrored()) {
            MirrorException rejection = rejections.get(name);
            assessment.differs(
                    Subject.TOPICS,
                    name,
                    "topic " + name + " has no mirror"
                            + (rejection == null
                                    ? "; copy it with `balsa mirror run`, or leave it out with --exclude-topics"
                                    : ": " + rejection.getMessage()));
        }
        if (topics.selected().stream().noneMatch(name -> context.topics().containsKey(name))) {
            assessment.fail(
                    "no selected topic is a mirror of cluster " + topics.clusterId() + "; check --source and --topics");
        }
    }

    private void discover() {
        topics.discover(0);
        List<TopicState> foreign = topics.foreign();
        if (context.settings().topics().included().isEmpty()
                && foreign.size() < context.topics().size()) {
            foreign.forEach(topic -> context.topics().remove(topic.name()));
        }
    }

    /** Repeats a comparison until it finds nothing, or the same for a while. */
    private void awaitNone(Consumer<Assessment> comparison) {
        Supplier<Assessment> attempt = () -> {
            var found = new Assessment();
            comparison.accept(found);
            return found;
        };
        var progress = new Progress(context);
        Assessment found = context.tasks().retry(attempt);
        for (long changedAtMs = context.nowMs();
                found.hasProblems() && context.nowMs() - changedAtMs < context.stallMs(); ) {
            // Omits the remedy, which is wrong if the difference goes away.
            String first = found.problems().getFirst().split("; ", 2)[0];
            progress.log(() -> "waiting for the mirror: " + first);
            context.tasks().sleep(context.intervalMs() / 2);
            context.tasks().retryRun(this::discover);
            Assessment latest = context.tasks().retry(attempt);
            changedAtMs = latest.problems().equals(found.problems()) ? changedAtMs : context.nowMs();
            found = latest;
        }
        assessment.addAll(found);
    }

    private void compareOptions(Assessment found) {
        var updates = topics.update(topics.mirrored(), true);
        found.notChecked(Subject.TOPICS, "topic ", updates.errors());
        updates.values().forEach((name, update) -> {
            update.describe(found);
            if (update.isChanged()) {
                MirrorTopic wanted = update.topic().mirror();
                MirrorTopic actual =
                        Objects.requireNonNull(context.topics().get(name)).mirror();
                Set<String> options = new TreeSet<>(wanted.getConfigsMap().keySet());
                options.addAll(actual.getConfigsMap().keySet());
                options.removeIf(option -> Objects.equals(
                        wanted.getConfigsMap().get(option),
                        actual.getConfigsMap().get(option)));
                found.differs(
                        Subject.TOPICS,
                        name,
                        "topic " + name + " differs in "
                                + (options.isEmpty() ? "its number of partitions" : String.join(", ", options)));
            }
        });
        found.addAll(new SettingsSync(context, topics, SettingsSync.Mode.VERIFY).sync(topics.clusterId(), List.of()));
    }

    /** The copy's bounds must lie between those of the cut and those that the source has now. */
    void compareBounds(Map<PartitionState, Bounds> cut, Assessment found) {
        var starts = context.copy().startOffsets(cut.keySet()).all();
        var ends = context.copy().endOffsets(cut.keySet()).all();
        var source = context.sourceBounds(cut.keySet()).all();
        cut.forEach((partition, before) -> {
            Bounds now = Objects.requireNonNull(source.get(partition));
            partition.onSource(now, context.nowMs());
            partition.onCopyEnd(Objects.requireNonNull(ends.get(partition)));
            String difference = difference(partition, Objects.requireNonNull(starts.get(partition)), before, now);
            if (difference != null) {
                found.differs(Subject.TOPICS, partition.topic().name(), difference);
            }
        });
    }

    private static @Nullable String difference(PartitionState partition, long startOffset, Bounds before, Bounds now) {
        long endOffset = partition.endOffset();
        if (endOffset > now.endOffset()) {
            return partition + ": " + partition.lostTail() + "; "
                    + partition.topic().remedy();
        } else if (endOffset < before.stableOffset()) {
            return partition + " ends at offset " + before.endOffset() + " at the source, but at " + endOffset
                    + " on the copy";
        } else if (startOffset > now.startOffset()) {
            return BoundsWatcher.missingStart(partition, startOffset);
        } else if (startOffset < before.startOffset()) {
            return partition + " starts at offset " + before.startOffset() + " at the source, but at " + startOffset
                    + " on the copy";
        }
        return null;
    }

    /** A position that moves at the source is in order if the mirror has moved it on the copy too. */
    private static void compareGroups(
            GroupPositions positions,
            Map<String, Group> groups,
            Map<String, Map<TopicPartition, Position>> sourceBefore,
            Map<String, Map<TopicPartition, Stored>> copyBefore,
            Assessment found) {
        var copy = positions.onCopy(groups);
        var source = positions.atSource(groups.values());
        groups.forEach((name, group) -> {
            var before = sourceBefore.getOrDefault(name, Map.of());
            var now = source.get(name);
            var stored = before.isEmpty() ? copy.values().getOrDefault(name, Map.of()) : copy.get(name);
            Set<TopicPartition> differing = new TreeSet<>(positions.differing(group, before, stored));
            differing.retainAll(new HashSet<>(positions.differing(group, now, stored)));
            differing.removeIf(each -> {
                Stored latest = stored.get(each);
                return !Objects.equals(before.get(each), now.get(each))
                        && latest != null
                        && latest.position() != null
                        && !latest.isLocal()
                        && !latest.equals(
                                copyBefore.getOrDefault(name, Map.of()).get(each));
            });
            if (!differing.isEmpty()) {
                // Offsets that keep moving would make the comparison wait for as long.
                var first = copyBefore.getOrDefault(name, Map.of());
                boolean hasMoved = !GroupPositions.movedTopics(first).isEmpty();
                found.differs(
                        Subject.GROUPS,
                        name,
                        hasMoved || GroupPositions.movedTopics(stored).isEmpty()
                                ? positions.difference(group, List.copyOf(differing), before, first)
                                : "group " + name + " has committed on the copy meanwhile; repeat this command");
            }
        });
        found.complete(Subject.GROUPS);
    }

    void compareRecords(List<PartitionState> partitions) {
        compare(partitions, Long.MAX_VALUE).forEach((partition, result) -> {
            assessment.addComparedRecords(result.equalRecords());
            String name = partition.topic().name();
            if (result.difference() == null && !result.hasCheckedKeys()) {
                assessment.notChecked(
                        Subject.TOPICS,
                        name,
                        partition
                                + ": one side has compacted so many more keys that not all of them were followed; repeat this command once both have compacted, or compare this topic with a promotion without --verify");
            } else if (result.difference() == null && result.unmatchedKeys() > 0) {
                assessment.notChecked(
                        Subject.TOPICS,
                        name,
                        partition + ": keys whose last mirrored record only one side has: "
                                + result.unmatchedKeys()
                                + "; the topic is promoted, so this check cannot tell whether its clients have replaced them or the copy differs; "
                                + PromotedTopics.EXCLUDE);
            }
        });
    }

    /** Compares the last offsets of the partitions, and adds the differences. */
    Map<PartitionState, LogComparison.Result> compare(List<PartitionState> partitions, long lastOffsets) {
        var results = new LogComparison(context).compareAll(partitions, lastOffsets);
        results.errors()
                .forEach((partition, error) -> assessment.notChecked(
                        Subject.TOPICS,
                        partition.topic().name(),
                        "cannot compare " + partition + ": " + error.getMessage()));
        results.values().forEach((partition, result) -> {
            if (result.difference() != null) {
                partition.stopAsDiverged(result.difference());
                assessment.differs(
                        Subject.TOPICS,
                        partition.topic().name(),
                        partition + ": " + result.difference() + "; "
                                + partition.topic().remedy());
            }
        });
        return results.values();
    }

    /** Makes the differences known to health. A running mirror compares only the last records, and may miss them. */
    void storeDivergences() {
        for (TopicState topic : context.activeTopics()) {
            topic.partitions().stream()
                    .filter(partition -> partition.divergence() != null)
                    .findFirst()
                    .ifPresent(partition -> store(topic, partition + ": " + partition.divergence()));
        }
    }

    private void store(TopicState topic, String divergence) {
        try {
            // The request repeats the copied options, which may have changed during a long comparison.
            MirrorTopic latest = context.copy()
                    .mirrors(ListMirrorsRequest.newBuilder().addTopics(topic.name()))
                    .getOrDefault(topic.name(), topic.mirror());
            var request =
                    TopicState.unchanged(latest).setTopicId(topic.copyId()).setDivergence(divergence);
            context.copy().call(MirrorServiceGrpc.getPutMirrorMethod(), request.build());
        } catch (MirrorException e) {
            assessment.note("health does not show this result for topic " + topic.name() + ": " + e.getMessage());
        }
    }
}
