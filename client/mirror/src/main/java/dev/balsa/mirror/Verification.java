package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.GroupPositions.Stored;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Compares both sides, and changes nothing but the divergence in the copy's metadata. The source may be written
 * meanwhile: the copy must reach what the source had at the start, and gets time for that as long as it advances.
 */
final class Verification {
    private final MirrorContext context;
    private final TopicSync topics;
    private final Findings findings;

    Verification(MirrorContext context, TopicSync topics, Findings findings) {
        this.context = context;
        this.topics = topics;
        this.findings = findings;
    }

    Findings run() {
        compareTopics();
        List<PartitionState> partitions = context.allPartitions().stream()
                .filter(each ->
                        each.topic().lossCause() == null && (each.topic().isActive() || each.promotedEndOffset() >= 0))
                .toList();
        var positions = new GroupPositions(context, topics.mirrored());
        var groups = context.tasks().retry(positions::groups);
        var copyBefore = positions.onCopy(groups).values();
        var sourceBefore =
                context.tasks().retry(() -> positions.atSource(groups.values()).all());
        GroupPositions.describe(groups, sourceBefore, findings);
        findings.notes().addAll(positions.onlyOnCopy(groups.keySet()));
        var cut = context.tasks().retry(() -> context.sourceBounds(partitions).all());
        awaitNone(() -> Stream.of(
                        compareOptions(),
                        compareBounds(cut),
                        compareGroups(positions, groups, sourceBefore, copyBefore))
                .flatMap(List::stream)
                .toList());
        // The wait above has ruled out a high watermark that only stepped back after an election.
        context.partitions(each -> each.source().endOffset() < each.endOffset())
                .forEach(each -> each.stopAsDiverged(each.lostTail()));
        partitions.stream()
                .filter(each -> each.source().endOffset() < each.promotedEndOffset())
                .forEach(each -> findings.notes()
                        .add(each + ": the source has lost offsets "
                                + each.source().endOffset() + " to " + (each.promotedEndOffset() - 1)
                                + ", so only the promoted copy has them"));
        long records = compareRecords(partitions);
        storeDivergences();
        if (findings.problems().isEmpty()) {
            context.activeTopics().stream()
                    .filter(TopicState::hasStoredDivergence)
                    .forEach(topic -> store(topic, ""));
        }
        for (TopicState topic : context.topics().values()) {
            findings.add(
                    topic.mirror(),
                    Findings.Action.COMPARED,
                    topic.isActive()
                            ? TopicStatus.lag(topic.partitions().stream()
                                    .map(each -> each.report(context.nowMs()))
                                    .toList())
                            : -1);
        }
        return findings.finish(records);
    }

    /** Finds the mirrors of the source and compares their ids. Topics that --topics names must all have one. */
    void compareTopics() {
        boolean isExplicit = !context.settings().topics().included().isEmpty();
        context.tasks().retryRun(this::discover);
        context.topics().values().stream()
                .filter(topic -> !topic.isPromoted() && topic.lossCause() != null)
                .forEach(topic -> findings.problems().add("topic " + topic.name() + ": " + topic.lossCause()));
        if (!topics.unmirrored().isEmpty()) {
            (isExplicit ? findings.problems() : findings.notes())
                    .add("these topics of the source have no mirror: " + String.join(", ", topics.unmirrored())
                            + "; `balsa mirror run` copies them");
        }
        if (context.topics().isEmpty()) {
            findings.problems()
                    .add("no selected topic is a mirror of cluster " + topics.clusterId()
                            + "; check --source and --topics");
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
    private void awaitNone(Supplier<List<String>> comparison) {
        var progress = new Progress(context);
        List<String> differences = context.tasks().retry(comparison);
        for (long changedAtMs = context.nowMs();
                !differences.isEmpty() && context.nowMs() - changedAtMs < context.stallMs(); ) {
            // Omits the remedy, which is wrong if the difference goes away.
            String first = differences.getFirst().split("; ", 2)[0];
            progress.log(() -> "waiting for the mirror: " + first);
            context.tasks().sleep(context.intervalMs() / 2);
            context.tasks().retryRun(this::discover);
            List<String> latest = context.tasks().retry(comparison);
            changedAtMs = latest.equals(differences) ? changedAtMs : context.nowMs();
            differences = latest;
        }
        findings.problems().addAll(differences);
    }

    private List<String> compareOptions() {
        var updates = topics.update(topics.mirrored(), true);
        List<String> differences = new ArrayList<>(Texts.errors("topic ", updates.errors()));
        updates.values().forEach((name, update) -> {
            findings.notes().addAll(update.notes());
            if (update.isChanged()) {
                MirrorTopic wanted = update.topic().mirror();
                MirrorTopic actual =
                        Objects.requireNonNull(context.topics().get(name)).mirror();
                Set<String> options = new TreeSet<>(wanted.getConfigsMap().keySet());
                options.addAll(actual.getConfigsMap().keySet());
                options.removeIf(option -> Objects.equals(
                        wanted.getConfigsMap().get(option),
                        actual.getConfigsMap().get(option)));
                differences.add("topic " + name + " differs in "
                        + (options.isEmpty() ? "its number of partitions" : String.join(", ", options)));
            }
        });
        if (!topics.mirrored().isEmpty()) {
            SettingsSync.Result settings = new SettingsSync(context, true).sync(topics.clusterId());
            findings.notes().addAll(settings.notes());
            differences.addAll(settings.problems());
            settings.changed().forEach(name -> differences.add(name + " is missing or different on the copy"));
        }
        return differences;
    }

    /** The copy's bounds must lie between those of the cut and those that the source has now. */
    List<String> compareBounds(Map<PartitionState, Bounds> cut) {
        var starts = context.copy().startOffsets(cut.keySet());
        var ends = context.copy().endOffsets(cut.keySet());
        var source = context.sourceBounds(cut.keySet());
        List<String> differences = new ArrayList<>();
        cut.forEach((partition, before) -> {
            Bounds now = source.get(partition);
            long startOffset = starts.get(partition);
            long endOffset = ends.get(partition);
            partition.onSource(now, context.nowMs());
            partition.onCopyEnd(endOffset);
            if (partition.topic().isPromoted()) {
                Optional.ofNullable(Reporter.sourceWritten(partition, before.endOffset()))
                        .ifPresent(cause -> differences.add(partition + ": " + cause));
            } else if (endOffset > now.endOffset()) {
                differences.add(partition + ": " + partition.lostTail() + "; "
                        + partition.topic().remedy());
            } else if (endOffset < before.stableOffset()) {
                differences.add(partition + " ends at offset " + before.endOffset() + " at the source, but at "
                        + endOffset + " on the copy");
            } else if (startOffset > now.startOffset()) {
                differences.add(BoundsWatcher.missingStart(partition, startOffset));
            } else if (startOffset < before.startOffset()) {
                differences.add(partition + " starts at offset " + before.startOffset() + " at the source, but at "
                        + startOffset + " on the copy");
            }
        });
        return differences;
    }

    /** A position that moves at the source is in order if it has moved on the copy too. */
    private static List<String> compareGroups(
            GroupPositions positions,
            Map<String, Group> groups,
            Map<String, Map<TopicPartition, Position>> sourceBefore,
            Map<String, Map<TopicPartition, Stored>> copyBefore) {
        var copy = positions.onCopy(groups);
        var source = positions.atSource(groups.values());
        List<String> differences = new ArrayList<>();
        groups.forEach((name, group) -> {
            var before = sourceBefore.getOrDefault(name, Map.of());
            var now = source.get(name);
            var stored = before.isEmpty() ? copy.values().getOrDefault(name, Map.of()) : copy.get(name);
            Set<TopicPartition> differing = new TreeSet<>(GroupPositions.differing(group, before, stored));
            differing.retainAll(new HashSet<>(GroupPositions.differing(group, now, stored)));
            differing.removeIf(each -> !Objects.equals(before.get(each), now.get(each))
                    && !Objects.equals(
                            stored.get(each),
                            copyBefore.getOrDefault(name, Map.of()).get(each)));
            if (!differing.isEmpty()) {
                differences.add("group " + name + " has another position on the copy in " + Texts.some(differing));
            }
        });
        return differences;
    }

    /** Returns the number of equal records. */
    long compareRecords(List<PartitionState> partitions) {
        var results = new LogComparison(context).compareAll(partitions);
        findings.problems().addAll(Texts.errors("cannot compare ", results.errors()));
        results.values().forEach((partition, result) -> {
            if (result.difference() != null) {
                partition.stopAsDiverged(result.difference());
                findings.problems()
                        .add(partition + ": " + result.difference() + "; "
                                + partition.topic().remedy());
            } else if (!result.hasCheckedKeys()) {
                findings.notes()
                        .add(partition
                                + ": one side has compacted so many more keys that not all of them were followed");
            } else if (result.unmatchedKeys() > 0) {
                findings.notes()
                        .add(
                                partition + ": keys whose last mirrored record only one side has: "
                                        + result.unmatchedKeys()
                                        + "; the topic is promoted, so this check cannot tell whether its clients have replaced them or the copy differs");
            }
        });
        return results.values().values().stream()
                .mapToLong(LogComparison.Result::equalRecords)
                .sum();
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
            findings.notes().add("health does not show this result for topic " + topic.name() + ": " + e.getMessage());
        }
    }
}
