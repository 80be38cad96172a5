package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.mirror.GroupPositions.Stored;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Source.Position;
import dev.balsa.mirror.Tally.Subject;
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

    /** How far back a topic that is already promoted is compared, unless all records are. */
    private static final int LAST_OFFSETS = 64;

    private final MirrorContext context;
    private final TopicSync topics;
    private final Verification verification;
    private final PromotedTopics promoted;
    private final Assessment assessment;
    private Map<PartitionState, Bounds> cut = Map.of();
    private long cutAtMs;
    private Map<String, Map<TopicPartition, Position>> offsets = Map.of();

    Promotion(MirrorContext context) {
        this.context = context;
        this.topics = new TopicSync(context);
        this.assessment = new Assessment(context.settings());
        this.verification = new Verification(context, topics, assessment);
        this.promoted = new PromotedTopics(context);
    }

    /** @param overtaken the topics that another command has promoted during an earlier attempt, in its state */
    Findings run(boolean comparesAll, List<TopicState> overtaken) {
        List<Runnable> steps = List.of(
                verification::compareTopics,
                () -> comparePromoted(comparesAll, overtaken),
                this::updateTopics,
                this::checkSourceIsIdle,
                this::copyRest,
                () -> compareRecords(comparesAll),
                this::copyGroups,
                this::checkNothingMoved,
                assessment::requireAllEqual,
                this::promote);
        for (Runnable step : steps) {
            if (!assessment.hasProblems()) {
                step.run();
            }
        }
        verification.storeDivergences();
        context.topics().values().stream()
                .filter(TopicState::isPromoted)
                .forEach(topic -> assessment.add(topic.mirror(), Findings.Action.ALREADY_PROMOTED, -1));
        return assessment.finish();
    }

    private List<PartitionState> partitions() {
        return context.partitions(_ -> true);
    }

    private Map<PartitionState, Bounds> sourceBounds() {
        return context.tasks().retry(() -> context.sourceBounds(partitions()).all());
    }

    /** A difference that an earlier attempt has found may lie before the last records. */
    private void comparePromoted(boolean comparesAll, List<TopicState> overtaken) {
        promoted.compareEnds(assessment);
        Set<String> diverged = overtaken.stream()
                .filter(topic -> topic.hasStoredDivergence()
                        || topic.partitions().stream().anyMatch(each -> each.divergence() != null))
                .map(TopicState::name)
                .collect(Collectors.toSet());
        Map<Boolean, List<PartitionState>> byDepth = promoted.partitions().stream()
                .collect(Collectors.partitioningBy(
                        each -> comparesAll || diverged.contains(each.topic().name())));
        verification.compareRecords(byDepth.getOrDefault(true, List.of()));
        verification.compare(byDepth.getOrDefault(false, List.of()), LAST_OFFSETS);
    }

    private void updateTopics() {
        var updates = topics.update(topics.mirrored(), false);
        assessment.notChecked(Subject.TOPICS, "topic ", updates.errors());
        updates.values().values().forEach(update -> update.describe(assessment));
    }

    private void differ(Map<PartitionState, String> causes) {
        Texts.byCause(causes).forEach(assessment::fail);
        causes.keySet()
                .forEach(each -> assessment.differs(Subject.TOPICS, each.topic().name()));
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
        if (!assessment.hasProblems()) {
            differ(BoundsWatcher.describeTransactions(context, open));
        }
        offsets = context.tasks().retry(this::readIdleGroups);
    }

    /** Returns the positions of the groups that have any, and adds a problem for each group that is in use. */
    private Map<String, Map<TopicPartition, Position>> readIdleGroups() {
        var positions = verification.positions();
        var groups = positions.groups();
        var current = positions.atSource(groups.values()).all();
        current.values().removeIf(Map::isEmpty);
        Set<String> comparable = new HashSet<>(verification.comparable());
        context.source()
                .assignedTopics(
                        groups.values().stream().filter(Group::hasMembers).toList())
                .all()
                .forEach((name, assigned) -> {
                    // Nothing is assigned during a rebalance.
                    if (assigned.isEmpty() ? current.containsKey(name) : !Collections.disjoint(assigned, comparable)) {
                        assessment.differs(
                                Subject.GROUPS,
                                name,
                                "group " + name
                                        + " has members at the source; stop them, and allow Kafka Streams and static members their session.timeout.ms to leave");
                    }
                });
        checkNoPendingOffsets(
                groups.values().stream()
                        .filter(group -> !group.isShare())
                        .map(Group::name)
                        .toList(),
                current);
        return current;
    }

    /**
     * Kafka reveals a pending first offset only to a request that names its partition. So a group is asked about all
     * partitions if it may be in a transaction, and otherwise only about those in which it has an offset.
     */
    private void checkNoPendingOffsets(List<String> groups, Map<String, Map<TopicPartition, Position>> current) {
        List<TopicPartition> all = context.allPartitions().stream()
                .filter(each -> each.topic().lossCause() == null)
                .map(PartitionState::name)
                .toList();
        Map<String, List<TopicPartition>> candidates = new TreeMap<>();
        groups.stream()
                .filter(current::containsKey)
                .forEach(name -> candidates.put(
                        name, List.copyOf(current.getOrDefault(name, Map.of()).keySet())));
        context.source().groupsInTransactions(groups).forEach(name -> candidates.put(name, all));
        context.source().pendingOffsets(candidates).all().forEach((name, pending) -> {
            if (!pending.isEmpty()) {
                assessment.differs(
                        Subject.GROUPS,
                        name,
                        "group " + name + " has an offset for " + Texts.some(pending)
                                + " pending in a transaction; let it finish or time out, or abort it at the source");
            }
        });
    }

    private void checkEnds(Map<PartitionState, Bounds> latest) {
        var moved = latest.entrySet().stream()
                .filter(each -> !cut.containsKey(each.getKey())
                        || each.getValue().endOffset() != cut.get(each.getKey()).endOffset())
                .map(Map.Entry::getKey)
                .toList();
        if (!moved.isEmpty()) {
            moved.forEach(
                    each -> assessment.differs(Subject.TOPICS, each.topic().name()));
            assessment.fail("the source is still written in " + Texts.some(moved)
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
                differ(behind);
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
        audit.audit(audit.due())
                .forEach((partition, error) -> assessment.notChecked(
                        Subject.TOPICS,
                        partition.topic().name(),
                        "cannot compare " + partition + ": " + error.getMessage()));
        awaitCut();
        if (!assessment.hasProblems()) {
            verification.compareRecords(
                    context.partitions(each -> comparesAll || each.topic().hasStoredDivergence()));
        }
    }

    private void copyGroups() {
        var positions = verification.positions();
        var groups = context.tasks().retry(positions::groups);
        GroupPositions.describe(groups, offsets, assessment);
        positions.describeOnlyOnCopy(groups.keySet(), assessment);
        var stored = positions.onCopy(groups);
        List<String> causes = List.of();
        // An import fails if a running mirror makes one at the same time.
        for (int attempt = 0;
                attempt < MAX_IMPORT_ATTEMPTS
                        && !differences(groups, stored.values()).isEmpty();
                attempt++) {
            causes = context.tasks()
                    .retry(() -> new GroupSync(context, _ -> false).sync())
                    .problems();
            stored = positions.onCopy(groups);
        }
        // A group of other topics is no concern of the mirror, which may have no right to it.
        stored.errors().keySet().retainAll(offsets.keySet());
        groups.keySet().removeAll(stored.errors().keySet());
        assessment.notChecked(Subject.GROUPS, "cannot read on the copy the offsets of group ", stored.errors());
        Map<String, String> differences = differences(groups, stored.values());
        differences.forEach((name, problem) -> assessment.differs(Subject.GROUPS, name, problem));
        if (!differences.isEmpty()) {
            causes.forEach(assessment::fail);
        }
        GroupPositions.describeMoved(stored.values(), assessment);
        assessment.addAll(
                new SettingsSync(context, topics, SettingsSync.Mode.PROMOTE).sync(topics.clusterId(), List.of()));
    }

    private Map<String, String> differences(
            Map<String, Group> groups, Map<String, Map<TopicPartition, Stored>> stored) {
        var positions = verification.positions();
        Map<String, String> differences = new TreeMap<>();
        groups.forEach((name, group) -> {
            var source = offsets.getOrDefault(name, Map.of());
            var copy = stored.getOrDefault(name, Map.of());
            List<TopicPartition> differing = positions.differing(group, source, copy);
            if (!differing.isEmpty()) {
                differences.put(name, positions.difference(group, differing, source, copy));
            }
        });
        return differences;
    }

    private void checkNothingMoved() {
        context.tasks()
                .retry(() -> new BoundsWatcher(context, () -> 0).followStarts().all());
        context.tasks().sleep(Math.max(0, cutAtMs + context.intervalMs() / 2 - context.nowMs()));
        var latest = context.tasks().retry(this::readIdleGroups);
        Stream.concat(latest.keySet().stream(), offsets.keySet().stream())
                .filter(name -> !Objects.equals(latest.get(name), offsets.get(name)))
                .forEach(name -> assessment.differs(
                        Subject.GROUPS,
                        name,
                        "group " + name + " still commits offsets at the source; stop its consumers"));
        assessment.complete(Subject.GROUPS);
        checkNoNewPartitions();
        promoted.compareBounds(assessment);
        context.tasks().retryRun(() -> verification.compareBounds(cut, assessment));
        Map<PartitionState, Bounds> last = new TreeMap<>();
        partitions().forEach(partition -> last.put(partition, partition.source()));
        checkEnds(last);
        if (!assessment.hasProblems()) {
            // Compares the last records again where the source has elected a leader since.
            cut = last;
            awaitCut();
        }
        assessment.complete(Subject.TOPICS);
    }

    private void checkNoNewPartitions() {
        context.tasks().retry(context.source()::topicNames).stream()
                .filter(name -> context.settings().topics().contains(name)
                        && !topics.selected().contains(name))
                .forEach(name -> assessment.differs(
                        Subject.TOPICS,
                        name,
                        "topic " + name + " has just been created at the source; promote again once it has a mirror"));
        List<String> names = verification.comparable();
        var described =
                context.tasks().retry(() -> context.source().topics(names).all());
        for (String name : names) {
            Source.Topic source = described.get(name);
            TopicState topic = Objects.requireNonNull(context.topics().get(name));
            if (source == null
                    || (topic.isPromoted()
                            ? source.partitions() > topic.mirror().getLink().getPromotedEndOffsetsCount()
                            : source.partitions() != topic.partitions().size())) {
                assessment.differs(
                        Subject.TOPICS,
                        name,
                        "topic " + name + " has another number of partitions at the source; promote again");
            }
        }
    }

    private void promote() {
        List<TopicState> mirrors = context.activeTopics();
        if (mirrors.isEmpty()) {
            return;
        }
        Map<PartitionState, Long> ends = new TreeMap<>();
        mirrors.forEach(topic -> topic.partitions().forEach(each -> ends.put(each, each.endOffset())));
        MirrorAdmin.promote(context.copy(), mirrors, each -> ends.getOrDefault(each, -1L));
        var latest = context.copy().mirrors();
        for (TopicState topic : mirrors) {
            List<Long> named = topic.partitions().stream().map(ends::get).toList();
            // Otherwise a forced promotion was faster, and this command starts again.
            if (named.equals(
                    latest.getOrDefault(topic.name(), topic.mirror()).getLink().getPromotedEndOffsetsList())) {
                assessment.add(topic.mirror(), Findings.Action.PROMOTED, 0);
                context.topics().remove(topic.name());
            } else {
                assessment.differs(
                        Subject.TOPICS, topic.name(), "another command has promoted or deleted topic " + topic.name());
            }
        }
    }
}
