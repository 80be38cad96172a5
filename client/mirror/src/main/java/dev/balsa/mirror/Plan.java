package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.CompressionType;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import dev.balsa.mirror.Tally.Subject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** Finds out what a mirror would create, leave out and reject, by the dry runs of the requests that it would send. */
final class Plan {
    private final MirrorContext context;
    private final TopicSync topics;
    private final Assessment assessment;

    Plan(MirrorContext context) {
        this.context = context;
        this.topics = new TopicSync(context);
        this.assessment = new Assessment(context.settings());
    }

    Findings run() {
        context.tasks().retryRun(() -> topics.discover(0));
        new SelectionCheck(context, topics).run(assessment);
        context.topics().values().stream()
                .filter(TopicState::isPromoted)
                .forEach(topic -> assessment.add(topic.mirror(), Findings.Action.ALREADY_PROMOTED, -1));
        new PromotedTopics(context).compareBounds(assessment);
        var updates = topics.update(
                Stream.concat(topics.unmirrored().stream(), topics.mirrored().stream())
                        .toList(),
                true);
        updates.errors().forEach((name, error) -> {
            String problem = "topic " + name + ": " + error.getMessage();
            if (error.kind() == MirrorException.Kind.REJECTED) {
                assessment.differs(Subject.TOPICS, name, problem);
            } else {
                assessment.notChecked(Subject.TOPICS, name, problem);
            }
        });
        updates.values().values().forEach(update -> update.describe(assessment));
        List<TopicState> planned =
                updates.values().values().stream().map(TopicSync.Update::topic).toList();
        var source = context.sourceBounds(
                planned.stream().flatMap(topic -> topic.partitions().stream()).toList());
        source.errors()
                .forEach((partition, error) -> assessment.notChecked(
                        Subject.TOPICS, partition.topic().name(), partition + ": " + error.getMessage()));
        var ends = context.copy().endOffsets(context.partitions(_ -> true)).values();
        planned.forEach(topic -> planTopic(topic, source.values(), ends));
        assessment.complete(Subject.TOPICS);
        planGroups(updates.values().keySet(), source.values());
        assessment.addAll(new SettingsSync(context, topics, SettingsSync.Mode.PLAN)
                .sync(topics.clusterId(), updates.values().keySet()));
        noteOmissions();
        return assessment.finish();
    }

    private void planTopic(TopicState topic, Map<PartitionState, Bounds> source, Map<PartitionState, Long> ends) {
        long lag = 0;
        for (PartitionState partition : topic.partitions()) {
            Bounds bounds = source.get(partition);
            lag = bounds == null || lag < 0
                    ? -1
                    : lag
                            + Math.max(
                                    0,
                                    bounds.endOffset()
                                            - Math.max(bounds.startOffset(), ends.getOrDefault(partition, 0L)));
        }
        TopicState existing = context.topics().get(topic.name());
        if (existing != null && existing.hasStoredDivergence()) {
            assessment.differs(
                    Subject.TOPICS,
                    topic.name(),
                    existing.mirror().getLink().getDivergence() + "; " + existing.remedy());
        }
        Findings.Action action = context.topics().containsKey(topic.name())
                ? Findings.Action.CONTINUE
                : topics.existsOnCopy(topic.name()) ? Findings.Action.ADOPT : Findings.Action.CREATE;
        assessment.add(topic.mirror(), action, lag);
        if (topic.isPurgedByStreams()) {
            assessment.note(
                    "topic " + topic.name() + ": the records that Kafka Streams has processed and deleted are skipped");
        }
    }

    private void planGroups(Set<String> planned, Map<PartitionState, Bounds> source) {
        var positions = new GroupPositions(context, planned);
        var groups = context.tasks().retry(positions::groups);
        var offsets = positions.atSource(groups.values());
        assessment.notChecked(Subject.GROUPS, "group ", offsets.errors());
        GroupPositions.describe(groups, offsets.values(), assessment);
        groups.keySet()
                .removeIf(name -> offsets.values().getOrDefault(name, Map.of()).isEmpty());
        var stored = positions.onCopy(groups);
        assessment.notChecked(Subject.GROUPS, "group ", stored.errors());
        stored.values().forEach((name, copy) -> {
            Set<String> moved = GroupPositions.movedTopics(copy);
            var differing =
                    positions.differing(Objects.requireNonNull(groups.get(name)), offsets.get(name), copy).stream()
                            .filter(each -> moved.contains(each.topic()))
                            .toList();
            if (!differing.isEmpty()) {
                assessment.differs(
                        Subject.GROUPS,
                        name,
                        positions.difference(
                                Objects.requireNonNull(groups.get(name)), differing, offsets.get(name), copy));
            }
        });
        // Only an end that is read after an offset shows that the offset is beyond it.
        Map<TopicPartition, Long> ends = new HashMap<>();
        context.sourceBounds(source.keySet())
                .values()
                .forEach((partition, bounds) -> ends.put(partition.name(), bounds.endOffset()));
        offsets.values().forEach((group, own) -> {
            var beyond = own.entrySet().stream()
                    .filter(each -> each.getValue().offset() > ends.getOrDefault(each.getKey(), Long.MAX_VALUE))
                    .map(Map.Entry::getKey)
                    .toList();
            if (!beyond.isEmpty()) {
                assessment.differs(Subject.GROUPS, group, GroupPositions.beyondEnd(group, beyond));
            }
        });
        assessment.complete(Subject.GROUPS);
    }

    private void noteOmissions() {
        MirrorSettings settings = context.settings();
        Source source = context.source();
        if (topics.selected().isEmpty()) {
            assessment.note("no topic would be copied; check --topics, and the right to DESCRIBE topics at the source");
        }
        noteUnselected("topics", source.topicNames().stream(), settings.topics());
        noteUnselected("groups", source.groups().stream().map(Group::name), settings.groups());
        if (!settings.copiesAcls()) {
            noteUnrequested(
                    "ACLs are copied only with --acls",
                    () -> source.acls().entries().size());
        }
        if (!settings.copiesQuotas()) {
            noteUnrequested(
                    "quotas are copied only with --quotas",
                    () -> source.quotas().size());
        }
        source.omissions().forEach(assessment::note);
        assessment.note(
                "aborted records, producer ids, the placement of replicas and the options of brokers are not copied");
        if (settings.writes().compression() == CompressionType.ZSTD) {
            assessment.note(
                    "records are compressed with zstd unless their topic names a codec; if a consumer cannot read it, such as kafkajs, use --compression gzip");
        }
    }

    private void noteUnselected(String subject, Stream<String> names, Selection selection) {
        List<String> others =
                names.filter(name -> !selection.contains(name)).sorted().toList();
        if (!others.isEmpty()) {
            assessment.note("these " + subject + " are not selected: " + String.join(", ", others));
        }
    }

    private void noteUnrequested(String note, IntSupplier atSource) {
        try {
            int count = atSource.getAsInt();
            if (count > 0) {
                assessment.note(note + "; the source has " + count);
            }
        } catch (MirrorException e) {
            assessment.note(note + "; they cannot be listed: " + e.getMessage());
        }
    }
}
