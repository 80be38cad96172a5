package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorState;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the rest from a source that stands still, compares both sides, and makes the copy writable. It is a mirror of
 * its own, so it neither needs nor disturbs a running one. Only its last request cannot be undone.
 */
final class Promotion {
    private static final int MAX_IMPORT_ATTEMPTS = 3;

    private final MirrorContext context;
    private final TopicSync topics;
    private final Verification verification;
    private final Findings findings = Findings.empty();
    private final List<String> problems = findings.problems();
    private Map<PartitionState, Bounds> cut = Map.of();
    private long cutAtMs;
    private Map<String, Map<TopicPartition, Position>> offsets = Map.of();
    private long comparedRecords;

    Promotion(MirrorContext context) {
        this.context = context;
        this.topics = new TopicSync(context);
        this.verification = new Verification(context, topics, findings);
    }

    /** @param overtaken the topics that another command has promoted during an earlier attempt, in its state */
    Findings run(boolean comparesAll, List<TopicState> overtaken) {
        verification.compareTopics();
        compareOvertaken(comparesAll, overtaken);
        List<Runnable> steps = List.of(
                this::updateTopics,
                this::checkSourceIsIdle,
                this::copyRest,
                () -> compareRecords(comparesAll),
                this::copyGroups,
                this::checkNothingMoved,
                this::promote);
        for (Runnable step : steps) {
            if (problems.isEmpty() && !context.activeTopics().isEmpty()) {
                step.run();
            }
        }
        verification.storeDivergences();
        context.topics().values().stream()
                .filter(TopicState::isPromoted)
                .forEach(topic -> findings.add(topic.mirror(), Findings.Action.ALREADY_PROMOTED, -1));
        return findings.finish(comparedRecords);
    }

    private List<PartitionState> partitions() {
        return context.partitions(_ -> true);
    }

    private GroupPositions positions() {
        return new GroupPositions(context, topics.mirrored());
    }

    private Map<PartitionState, Bounds> sourceBounds() {
        return context.tasks().retry(() -> context.sourceBounds(partitions()).all());
    }

    /** The other steps skip promoted topics, and would drop a real difference that the earlier attempt has found. */
    private void compareOvertaken(boolean comparesAll, List<TopicState> overtaken) {
        Set<String> names = overtaken.stream()
                .filter(topic -> comparesAll || topic.partitions().stream().anyMatch(each -> each.divergence() != null))
                .map(TopicState::name)
                .collect(Collectors.toSet());
        comparedRecords += verification.compareRecords(context.allPartitions().stream()
                .filter(each -> names.contains(each.topic().name()) && each.promotedEndOffset() >= 0)
                .toList());
    }

    private void updateTopics() {
        var updates = topics.update(topics.mirrored(), false);
        problems.addAll(Texts.errors("topic ", updates.errors()));
        for (TopicSync.Update update : updates.values().values()) {
            findings.notes().addAll(update.notes());
            update.warnings()
                    .forEach(
                            warning -> problems.add(warning + "; set the option on the copy with `balsa topic alter`"));
        }
    }

    private void checkSourceIsIdle() {
        context.tasks().repeat(context.tasks().pauseMs(), new PositionFinder(context)::step);
        cut = sourceBounds();
        cutAtMs = context.nowMs();
        var open = cut.entrySet().stream()
                .filter(each -> each.getValue().stableOffset() < each.getValue().endOffset())
                .map(Map.Entry::getKey)
                .toList();
        if (!open.isEmpty()) {
            // The two offsets are not read at one instant, so plain writes can look like a transaction.
            checkEnds(sourceBounds());
        }
        if (problems.isEmpty()) {
            problems.addAll(Texts.byCause(BoundsWatcher.describeTransactions(context, open)));
        }
        offsets = context.tasks().retry(this::readIdleGroups);
    }

    /** Returns the positions of the groups that have any, and adds a problem for each group that is in use. */
    private Map<String, Map<TopicPartition, Position>> readIdleGroups() {
        var groups = positions().groups();
        var current = positions().atSource(groups.values()).all();
        Set<String> mirrored = new HashSet<>(topics.mirrored());
        context.source()
                .assignedTopics(
                        groups.values().stream().filter(Group::hasMembers).toList())
                .all()
                .forEach((name, assigned) -> {
                    // Nothing is assigned during a rebalance.
                    if (assigned.isEmpty()
                            ? !current.getOrDefault(name, Map.of()).isEmpty()
                            : !Collections.disjoint(assigned, mirrored)) {
                        problems.add(
                                "group " + name
                                        + " has members at the source; stop them, and allow Kafka Streams and static members their session.timeout.ms to leave");
                    }
                });
        List<TopicPartition> all =
                partitions().stream().map(PartitionState::name).toList();
        Map<String, List<TopicPartition>> candidates = new TreeMap<>();
        groups.values().stream().filter(group -> !group.isShare()).forEach(group -> {
            // Kafka reveals a pending first offset only to a request that names its partition.
            Set<String> own = current.getOrDefault(group.name(), Map.of()).keySet().stream()
                    .map(TopicPartition::topic)
                    .collect(Collectors.toSet());
            candidates.put(
                    group.name(),
                    own.isEmpty()
                            ? all
                            : all.stream()
                                    .filter(each -> own.contains(each.topic()))
                                    .toList());
        });
        context.source().pendingOffsets(candidates).all().forEach((name, pending) -> {
            if (!pending.isEmpty()) {
                problems.add("group " + name + " has an offset for " + Texts.some(pending)
                        + " pending in a transaction; let it finish or time out, or abort it at the source");
            }
        });
        current.values().removeIf(Map::isEmpty);
        return current;
    }

    private void checkEnds(Map<PartitionState, Bounds> latest) {
        var moved = latest.entrySet().stream()
                .filter(each -> !cut.containsKey(each.getKey())
                        || each.getValue().endOffset() != cut.get(each.getKey()).endOffset())
                .map(Map.Entry::getKey)
                .toList();
        if (!moved.isEmpty()) {
            problems.add("the source is still written in " + Texts.some(moved)
                    + "; stop its producers, and deny them WRITE there");
        }
    }

    private void copyRest() {
        var copier = new RecordCopier(
                context,
                new BatchWriter(context),
                each -> each.endOffset() < cut.getOrDefault(each, each.source()).endOffset());
        context.tasks().repeat(context.tasks().pauseMs(), copier::step);
        awaitCut();
    }

    /** Waits until every partition has reached the cut or has stopped, or none advances. */
    private void awaitCut() {
        var progress = new Progress(context);
        long lastTotal = Long.MIN_VALUE;
        long advancedAtMs = 0;
        while (true) {
            Map<PartitionState, String> behind = new TreeMap<>();
            boolean canAdvance = false;
            for (var each : cut.entrySet()) {
                if (each.getKey().topic().isActive() && !each.getKey().hasReached(each.getValue())) {
                    if (each.getKey().isPositioned()
                            && each.getKey().verifiedEpoch() < each.getValue().epoch()) {
                        each.getKey().reset();
                    }
                    MirrorPartition report = each.getKey().report(context.nowMs());
                    behind.put(
                            each.getKey(),
                            report.getDetail().isEmpty()
                                    ? "the source does not return its last records"
                                    : report.getDetail());
                    canAdvance |= report.getState() != MirrorState.MIRROR_STATE_STOPPED;
                }
            }
            long total = behind.keySet().stream()
                    .mapToLong(PartitionState::endOffset)
                    .sum();
            advancedAtMs = total == lastTotal ? advancedAtMs : context.nowMs();
            lastTotal = total;
            if (!canAdvance || context.nowMs() - advancedAtMs >= context.stallMs() + context.readTimeoutMs()) {
                problems.addAll(Texts.byCause(behind));
                return;
            }
            progress.log(() -> "copying the rest of " + Texts.some(behind.keySet()) + ": "
                    + cut.entrySet().stream()
                            .mapToLong(each -> Math.max(
                                    0,
                                    each.getValue().endOffset() - each.getKey().endOffset()))
                            .sum()
                    + " offsets remain");
            context.tasks().pause();
        }
    }

    private void compareRecords(boolean comparesAll) {
        var audit = new TombstoneAudit(context);
        problems.addAll(Texts.errors("cannot compare ", audit.audit(audit.due())));
        awaitCut();
        List<PartitionState> whole =
                context.partitions(each -> comparesAll || each.topic().hasStoredDivergence());
        if (!whole.isEmpty() && problems.isEmpty()) {
            comparedRecords += verification.compareRecords(whole);
        }
    }

    private void copyGroups() {
        var groups = context.tasks().retry(positions()::groups);
        GroupPositions.describe(groups, offsets, findings);
        findings.notes().addAll(positions().onlyOnCopy(groups.keySet()));
        List<String> differing = differingGroups(groups);
        List<String> causes = List.of();
        // An import fails if a running mirror makes one at the same time.
        for (int attempt = 0; attempt < MAX_IMPORT_ATTEMPTS && !differing.isEmpty(); attempt++) {
            causes = context.tasks().retry(() -> new GroupSync(context, _ -> false).sync());
            differing = differingGroups(groups);
        }
        if (!differing.isEmpty()) {
            problems.add("these groups would not keep their position: " + String.join(", ", differing));
            problems.addAll(causes);
        }
        SettingsSync.Result settings = new SettingsSync(context, false).sync(topics.clusterId());
        findings.notes().addAll(settings.notes());
        problems.addAll(settings.problems());
    }

    private List<String> differingGroups(Map<String, Group> groups) {
        var stored = positions().onCopy(groups).values();
        return groups.values().stream()
                .filter(group -> !GroupPositions.differing(
                                group,
                                offsets.getOrDefault(group.name(), Map.of()),
                                stored.getOrDefault(group.name(), Map.of()))
                        .isEmpty())
                .map(Group::name)
                .toList();
    }

    private void checkNothingMoved() {
        context.tasks()
                .retry(() -> new BoundsWatcher(context, () -> 0).followStarts().all());
        context.tasks().sleep(Math.max(0, cutAtMs + context.intervalMs() / 2 - context.nowMs()));
        var latest = context.tasks().retry(this::readIdleGroups);
        Stream.concat(latest.keySet().stream(), offsets.keySet().stream())
                .filter(name -> !Objects.equals(latest.get(name), offsets.get(name)))
                .forEach(name ->
                        problems.add("group " + name + " still commits offsets at the source; stop its consumers"));
        var described = context.tasks().retry(() -> context.source().topics(topics.mirrored()));
        context.activeTopics().stream()
                .filter(topic -> described.get(topic.name()).partitions()
                        != topic.partitions().size())
                .forEach(topic -> problems.add(
                        "topic " + topic.name() + " has another number of partitions at the source; promote again"));
        problems.addAll(context.tasks().retry(() -> verification.compareBounds(cut)));
        Map<PartitionState, Bounds> last = new TreeMap<>();
        partitions().forEach(partition -> last.put(partition, partition.source()));
        checkEnds(last);
        if (problems.isEmpty()) {
            // Compares the last records again where the source has elected a leader since.
            cut = last;
            awaitCut();
        }
    }

    private void promote() {
        List<TopicState> promoted = context.activeTopics();
        MirrorAdmin.promote(context.copy(), promoted, PartitionState::endOffset);
        for (TopicState topic : promoted) {
            findings.add(topic.mirror(), Findings.Action.PROMOTED, 0);
            context.topics().remove(topic.name());
        }
    }
}
