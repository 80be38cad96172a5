package dev.balsa.mirror;

import dev.balsa.mirror.Tally.Subject;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.Reason;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts the tasks of {@code balsa mirror run}, follows the topics, and decides when the process must end. */
final class MirrorRun {
    private static final int ROUNDS_PER_SELECTION_CHECK = 5;

    private final MirrorContext context;
    private final TopicSync topics;
    private final BatchWriter writer;
    private final Reporter reporter;
    private Set<String> notes = Set.of();
    private List<String> settingNotes = List.of();
    private @Nullable Long deniedAtMs;
    private int rounds;

    /** The source's cluster id, from the moment that the plan is accepted and copying begins. */
    private @Nullable String clusterId;

    MirrorRun(MirrorContext context) {
        this.context = context;
        this.topics = new TopicSync(context);
        this.writer = new BatchWriter(context);
        this.reporter = new Reporter(context, writer);
    }

    void run() {
        Tasks tasks = context.tasks();
        tasks.start(() -> {
            // Usually the partitions have their positions by then, so a restart raises no warning.
            tasks.sleep(context.intervalMs());
            tasks.repeat(context.intervalMs() / 2, reporter::step);
        });
        while (true) {
            MirrorException end;
            try {
                end = followTopics();
                deniedAtMs = null;
            } catch (MirrorException e) {
                end = onFailure(e);
            }
            if (end != null) {
                reportEnd(end);
                throw end;
            }
            tasks.sleep(context.intervalMs());
        }
    }

    /** Returns why the mirror cannot continue, or null. */
    private @Nullable MirrorException followTopics() {
        topics.discover(3 * context.intervalMs());
        if (!topics.foreign().isEmpty()) {
            return rejected(reporter.causes(MirrorState.MIRROR_STATE_STOPPED));
        } else if (clusterId != null && !clusterId.equals(topics.clusterId())) {
            return rejected(List.of(
                    "the source's address now leads to another cluster, " + topics.clusterId() + "; correct --source"));
        }
        boolean isFirst = clusterId == null;
        if (clusterId == null) {
            var errors = update(topics.unmirrored(), true).errors();
            errors.values().removeIf(error -> error.kind() == MirrorException.Kind.UNAVAILABLE);
            if (!errors.isEmpty()) {
                return rejected(Texts.errors("topic ", errors));
            }
            clusterId = topics.clusterId();
            startCopying();
        }
        var updates = update(
                Stream.concat(topics.unmirrored().stream(), topics.mirrored().stream())
                        .toList(),
                false);
        if (rounds++ % ROUNDS_PER_SELECTION_CHECK == 0) {
            checkSelection();
        }
        if (isFirst) {
            // Until now, the topics would not have counted as the mirror's.
            startSyncing(topics.clusterId());
        }
        Assessment assessment = assess(updates);
        reporter.count(assessment);
        reporter.warn("topics", assessment.problems());
        Set<String> latest = new LinkedHashSet<>(settingNotes);
        latest.addAll(assessment.notes());
        latest.stream()
                .filter(note -> !notes.contains(note))
                .forEach(note -> context.log().accept("note: " + note));
        notes = latest;
        List<PartitionState> partitions = context.allPartitions().stream()
                .filter(each -> !each.topic().isPromoted())
                .toList();
        boolean areAllStopped = !partitions.isEmpty()
                && partitions.stream()
                        .allMatch(each -> each.report(context.nowMs()).getState() == MirrorState.MIRROR_STATE_STOPPED);
        return areAllStopped ? rejected(reporter.causes(MirrorState.MIRROR_STATE_STOPPED)) : null;
    }

    private void checkSelection() {
        var assessment = new Assessment();
        try {
            new SelectionCheck(context, topics).checkPatterns(assessment);
            reporter.warnAtOnce("selection", assessment.problems());
        } catch (MirrorException e) {
            reporter.warn("selection", List.of("the selection is not checked: " + e.getMessage()));
            rounds = 0;
        }
    }

    private Assessment assess(Lookup<String, TopicSync.Update> updates) {
        var assessment = new Assessment();
        assessment.select(Subject.TOPICS, updates.values().keySet());
        updates.values().values().forEach(update -> update.describe(assessment));
        updates.errors()
                .forEach((name, error) -> assessment.differs(
                        Subject.TOPICS, name, "cannot create or update topic " + name + ": " + error.getMessage()));
        topics.abandoned()
                .forEach(
                        name -> assessment.differs(
                                Subject.TOPICS,
                                name,
                                "topic " + name
                                        + " was promoted and then deleted on the copy; restart the mirror to copy it again, or delete it at the source"));
        // Nothing copies a topic that the source has created under the name of a promoted one.
        context.topics().values().stream()
                .filter(topic -> topic.isPromoted()
                        && topic.lossCause() != null
                        && topics.selected().contains(topic.name()))
                .forEach(topic -> assessment.differs(
                        Subject.TOPICS, topic.name(), "topic " + topic.name() + ": " + topic.lossCause()));
        context.allPartitions().stream()
                .filter(each -> !each.topic().isPromoted()
                        && each.report(context.nowMs()).getState() == MirrorState.MIRROR_STATE_STOPPED)
                .forEach(each -> assessment.differs(Subject.TOPICS, each.topic().name()));
        assessment.complete(Subject.TOPICS);
        return assessment;
    }

    /** A topic that was promoted since its discovery is no error. The next discovery leaves it out. */
    private Lookup<String, TopicSync.Update> update(List<String> names, boolean validateOnly) {
        var updates = topics.update(names, validateOnly);
        updates.errors().values().removeIf(error -> error.reason() == Reason.REASON_NOT_A_MIRROR);
        return updates;
    }

    private static MirrorException rejected(List<String> causes) {
        return new MirrorException(MirrorException.Kind.REJECTED, String.join("\n", causes));
    }

    /** An outage is waited out. A broker that has just started may reject valid credentials, but not for long. */
    private @Nullable MirrorException onFailure(MirrorException error) {
        reporter.warn("topics", List.of("new topics and options are not copied: " + error.getMessage()));
        if (clusterId == null) {
            context.allPartitions().forEach(partition -> partition.fail(error, context.nowMs()));
        }
        if (error.kind() == MirrorException.Kind.UNAVAILABLE) {
            deniedAtMs = null;
            return null;
        }
        deniedAtMs = deniedAtMs == null ? context.nowMs() : deniedAtMs;
        return clusterId == null || context.nowMs() - deniedAtMs >= context.stallMs() ? error : null;
    }

    private void reportEnd(MirrorException cause) {
        context.partitions(each -> each.report(context.nowMs()).getState() != MirrorState.MIRROR_STATE_STOPPED)
                .forEach(each -> each.stop("the mirror has exited: " + cause.getMessage()));
        try {
            context.tasks().retry(reporter::send);
        } catch (MirrorException e) {
            context.log().accept("warning: cannot report the mirror's state: " + e.getMessage());
        }
    }

    private void startCopying() {
        Tasks tasks = context.tasks();
        var copier = new RecordCopier(context, writer, _ -> true);
        var watcher = new BoundsWatcher(context, copier::idleMs);
        var audit = new TombstoneAudit(context);
        tasks.repeat(tasks.pauseMs(), new PositionFinder(context)::step);
        tasks.repeat(tasks.pauseMs(), copier::step);
        tasks.repeat(context.intervalMs() / 2, () -> {
            watcher.watchSource();
            // The horizons of other partitions must advance during a long audit.
            audit.due();
        });
        tasks.repeat(context.stallMs(), watcher::watchCopy);
        tasks.repeat(context.intervalMs() / 2, audit::step);
        repeat(
                "log start offsets",
                context.intervalMs() / 2,
                () -> Texts.errors(
                        "cannot move the log start of ", watcher.followStarts().errors()));
        repeat("deleted records", context.intervalMs() / 2, watcher::missingStarts);
    }

    private void startSyncing(String sourceClusterId) {
        var groups = new GroupSync(context, topics::isExpected);
        var settings = new SettingsSync(context, topics, SettingsSync.Mode.RUN);
        repeat("group offsets", context.intervalMs(), () -> {
            Assessment result = groups.sync();
            reporter.onOffsetsCopied(groups.copiedAtMs());
            reporter.count(result);
            return result.problems();
        });
        repeat("settings", 2 * context.intervalMs(), () -> {
            if (context.activeTopics().isEmpty()) {
                return List.of();
            }
            Assessment result = settings.sync(sourceClusterId, List.of());
            settingNotes = result.notes();
            reporter.count(result);
            return result.problems();
        });
    }

    /** @param step returns its warnings */
    private void repeat(String subject, long pauseMs, Supplier<List<String>> step) {
        context.tasks().repeat(pauseMs, () -> {
            try {
                reporter.warn(subject, step.get());
            } catch (MirrorException e) {
                reporter.warn(subject, List.of(subject + " are not copied: " + e.getMessage()));
            }
        });
    }
}
