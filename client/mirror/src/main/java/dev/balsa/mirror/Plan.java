package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.CompressionType;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.mirror.Source.Group;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** Finds out what a mirror would create, leave out and reject, by the dry runs of the requests that it would send. */
final class Plan {
    private final MirrorContext context;
    private final TopicSync topics;
    private final Findings findings = Findings.empty();

    Plan(MirrorContext context) {
        this.context = context;
        this.topics = new TopicSync(context);
    }

    Findings run() {
        context.tasks().retryRun(() -> topics.discover(0));
        for (TopicState topic : context.topics().values()) {
            if (topic.isPromoted()) {
                findings.add(topic.mirror(), Findings.Action.ALREADY_PROMOTED, -1);
            } else if (topic.lossCause() != null) {
                findings.problems().add("topic " + topic.name() + ": " + topic.lossCause());
            }
        }
        var updates = topics.update(
                Stream.concat(topics.unmirrored().stream(), topics.mirrored().stream())
                        .toList(),
                true);
        findings.problems().addAll(Texts.errors("topic ", updates.errors()));
        updates.values().values().forEach(update -> findings.notes().addAll(update.notes()));
        List<TopicState> planned =
                updates.values().values().stream().map(TopicSync.Update::topic).toList();
        var source = context.sourceBounds(
                planned.stream().flatMap(topic -> topic.partitions().stream()).toList());
        findings.problems().addAll(Texts.errors("", source.errors()));
        var ends = context.copy().endOffsets(context.partitions(_ -> true)).values();
        planned.forEach(topic -> planTopic(topic, source.values(), ends));
        planGroups(updates.values().keySet(), source.values());
        SettingsSync.Result settings = new SettingsSync(context, true).sync(topics.clusterId());
        findings.notes().addAll(settings.notes());
        findings.problems().addAll(settings.problems());
        noteOmissions();
        return findings.finish(0);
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
        Findings.Action action = context.topics().containsKey(topic.name())
                ? Findings.Action.CONTINUE
                : topics.existsOnCopy(topic.name()) ? Findings.Action.ADOPT : Findings.Action.CREATE;
        findings.add(topic.mirror(), action, lag);
        if (topic.isPurgedByStreams()) {
            findings.notes()
                    .add("topic " + topic.name()
                            + ": the records that Kafka Streams has processed and deleted are skipped");
        }
    }

    private void planGroups(Set<String> planned, Map<PartitionState, Bounds> source) {
        var positions = new GroupPositions(context, planned);
        var groups = context.tasks().retry(positions::groups);
        var offsets = positions.atSource(groups.values());
        findings.problems().addAll(Texts.errors("group ", offsets.errors()));
        GroupPositions.describe(groups, offsets.values(), findings);
        groups.keySet().retainAll(new HashSet<>(findings.groups()));
        findings.problems()
                .addAll(Texts.errors("group ", positions.onCopy(groups).errors()));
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
                findings.notes().add(GroupPositions.beyondEnd(group, beyond));
            }
        });
    }

    private void noteOmissions() {
        MirrorSettings settings = context.settings();
        Source source = context.source();
        if (findings.topics().isEmpty()) {
            findings.notes()
                    .add("no topic would be copied; check --topics, and the right to DESCRIBE topics at the source");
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
        findings.notes().addAll(source.omissions());
        findings.notes()
                .add(
                        "aborted records, producer ids, the placement of replicas and the options of brokers are not copied");
        if (settings.writes().compression() == CompressionType.ZSTD) {
            findings.notes()
                    .add(
                            "records are compressed with zstd unless their topic names a codec; if a consumer cannot read it, such as kafkajs, use --compression gzip");
        }
    }

    private void noteUnselected(String subject, Stream<String> names, Selection selection) {
        List<String> others =
                names.filter(name -> !selection.contains(name)).sorted().toList();
        if (!others.isEmpty()) {
            findings.notes().add("these " + subject + " are not selected: " + String.join(", ", others));
        }
    }

    private void noteUnrequested(String note, IntSupplier atSource) {
        try {
            int count = atSource.getAsInt();
            if (count > 0) {
                findings.notes().add(note + "; the source has " + count);
            }
        } catch (MirrorException e) {
            findings.notes().add(note + "; they cannot be listed: " + e.getMessage());
        }
    }
}
