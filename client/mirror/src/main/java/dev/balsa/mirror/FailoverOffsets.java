package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.MirrorQueue;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Gatherers;

/**
 * Works out where the groups continue after a forced promotion, and moves the offsets from which a consumer with {@code
 * auto.offset.reset=latest} would go to the end: placeholders, and those outside the copy's bounds.
 */
final class FailoverOffsets {
    private record Range(long startOffset, long endOffset) {}

    private static final String SKIPS = ", so it skips records if a test has done that in its name";

    private final Tasks tasks;
    private final CopyCluster copy;
    private final List<TopicState> topics;
    private final Map<TopicPartition, Range> ranges = new TreeMap<>();
    private final Set<TopicPartition> unavailable = new TreeSet<>();

    /** Reads the bounds of the topics. */
    FailoverOffsets(Tasks tasks, CopyCluster copy, List<TopicState> topics) {
        this.tasks = tasks;
        this.copy = copy;
        this.topics = topics;
        List<PartitionState> partitions =
                topics.stream().flatMap(topic -> topic.partitions().stream()).toList();
        var starts = copy.startOffsets(partitions).values();
        var ends = copy.endOffsets(partitions).values();
        for (PartitionState each : partitions) {
            Long startOffset = starts.get(each);
            Long endOffset = ends.get(each);
            if (startOffset == null || endOffset == null) {
                unavailable.add(each.name());
            } else {
                ranges.put(each.name(), new Range(startOffset, endOffset));
            }
        }
    }

    /** Returns the copy's end offset, or -1 if the partition is unavailable. */
    long endOffset(PartitionState partition) {
        Range range = ranges.get(partition.name());
        return range == null ? -1 : range.endOffset();
    }

    /** Returns one line for each group that may repeat or skip records, or that cannot be checked. */
    List<String> describe() {
        List<String> lines = new ArrayList<>();
        try {
            var described = tasks.forEach(copy.groups(), this::describe);
            described.values().values().forEach(lines::addAll);
            lines.addAll(Texts.errors("not checked: group ", described.errors()));
        } catch (MirrorException e) {
            lines.add("not checked: the consumer groups, since " + e.getMessage());
        }
        var queues = describeQueues();
        lines.addAll(queues.values().values());
        lines.addAll(Texts.errors("not checked: share group ", queues.errors()));
        return lines;
    }

    private Lookup<String, String> describeQueues() {
        List<MirrorTopic> mirrors = topics.stream().map(TopicState::mirror).toList();
        List<String> shareGroups = mirrors.stream()
                .flatMap(mirror -> mirror.getQueuesList().stream().map(MirrorQueue::getGroup))
                .distinct()
                .toList();
        return tasks.forEach(shareGroups, group -> describeQueues(group, mirrors));
    }

    private String describeQueues(String group, List<MirrorTopic> mirrors) {
        List<TopicPartition> copied = new ArrayList<>();
        List<String> local = new ArrayList<>();
        GroupPositions.queues(copy, group, mirrors).forEach((partition, stored) -> {
            long offset = Objects.requireNonNull(stored.position()).offset();
            if (stored.isLocal() || offset != stored.imported().orElseThrow()) {
                local.add("offset " + offset + " of " + partition);
            } else {
                copied.add(partition);
            }
        });
        List<String> effects = new ArrayList<>();
        addEffect(effects, "receives the records of ", copied, " again from its last copied start offsets");
        addEffect(effects, "has been used or reset on the copy, and continues at ", local, SKIPS);
        return "share group " + group + " " + String.join("; it ", effects);
    }

    private List<String> describe(String group) {
        long repeated = 0;
        List<TopicPartition> behind = new ArrayList<>();
        List<TopicPartition> withoutOffset = new ArrayList<>();
        List<TopicPartition> belowStart = new ArrayList<>();
        List<TopicPartition> beyondEnd = new ArrayList<>();
        List<TopicPartition> unknown = new ArrayList<>();
        List<String> local = new ArrayList<>();
        for (FetchedOffset each : offsets(group)) {
            TopicPartition partition = PartitionMessages.fromProto(each.getTarget());
            Range range = ranges.get(partition);
            if (!each.getImported()) {
                local.add("offset " + each.getOffset() + " of " + partition);
                continue;
            } else if (range == null) {
                unknown.add(partition);
                continue;
            }
            long offset = resumeOffset(each, range);
            if (offset < range.endOffset()) {
                repeated += range.endOffset() - offset;
                behind.add(partition);
            }
            if (!each.hasOffset()) {
                withoutOffset.add(partition);
            } else if (each.getOffset() != offset) {
                (each.getOffset() < offset ? belowStart : beyondEnd).add(partition);
            }
        }
        List<String> effects = new ArrayList<>();
        addEffect(effects, "may read up to " + repeated + " records again in ", behind, "");
        addEffect(effects, "has no offset yet in ", withoutOffset, ", and starts at the oldest record");
        addEffect(effects, "skips to the log start of ", belowStart, ", since the source has deleted earlier records");
        addEffect(effects, "is beyond the end of ", beyondEnd, ", and continues at the end");
        addEffect(effects, "has committed on the copy, and continues at ", local, SKIPS);
        addEffect(effects, "cannot be checked in ", unknown, ", which is unavailable");
        return effects.isEmpty() ? List.of() : List.of("group " + group + " " + String.join("; it ", effects));
    }

    private static void addEffect(List<String> effects, String prefix, Collection<?> partitions, String suffix) {
        if (!partitions.isEmpty()) {
            effects.add(prefix + Texts.some(partitions) + suffix);
        }
    }

    /** Returns the group's offsets and placeholders in the topics. */
    private List<FetchedOffset> offsets(String group) {
        return copy.offsets(group).stream()
                .filter(each -> each.hasOffset() || each.getImported())
                .filter(each -> ranges.containsKey(PartitionMessages.fromProto(each.getTarget()))
                        || unavailable.contains(PartitionMessages.fromProto(each.getTarget())))
                .toList();
    }

    private static long resumeOffset(FetchedOffset offset, Range range) {
        return Math.clamp(offset.getOffset(), range.startOffset(), Math.max(range.startOffset(), range.endOffset()));
    }

    /** Commits the offsets at which the groups must continue. Fails for those that it cannot check. */
    void correct(Assessment assessment) {
        String remedy =
                "; the topics are promoted, but repeat this command before such a group starts, or it may skip records";
        var queues = describeQueues();
        Texts.errors("the offsets were not checked for share group ", queues.errors())
                .forEach(line -> assessment.fail(line + remedy));
        try {
            var corrected = tasks.forEach(copy.groups(), this::correct);
            corrected.values().forEach((group, partitions) -> {
                if (!partitions.isEmpty()) {
                    assessment.note("group " + group + " has been moved into the bounds of " + Texts.some(partitions));
                }
            });
            Texts.errors("the offsets were not checked for group ", corrected.errors())
                    .forEach(line -> assessment.fail(line + remedy));
        } catch (MirrorException e) {
            assessment.fail("the offsets were not checked for any group: " + e.getMessage() + remedy);
        }
    }

    private List<TopicPartition> correct(String group) {
        List<OffsetCommit> commits = new ArrayList<>();
        List<TopicPartition> failed = new ArrayList<>();
        for (FetchedOffset each :
                offsets(group).stream().filter(FetchedOffset::getImported).toList()) {
            TopicPartition partition = PartitionMessages.fromProto(each.getTarget());
            Range range = ranges.get(partition);
            if (range == null) {
                failed.add(partition);
            } else if (!each.hasOffset() || each.getOffset() != resumeOffset(each, range)) {
                commits.add(OffsetCommit.newBuilder()
                        .setTarget(each.getTarget())
                        .setTopicId(each.getTopicId())
                        .setOffset(resumeOffset(each, range))
                        .setMetadata(each.getMetadata())
                        .setExpectedOffset(each.hasOffset() ? each.getOffset() : -1)
                        .build());
            }
        }
        List<TopicPartition> corrected = new ArrayList<>();
        for (List<OffsetCommit> some : commits.stream()
                .gather(Gatherers.windowFixed(GroupImports.MAX_OFFSETS))
                .toList()) {
            var request = CommitOffsetsRequest.newBuilder().setGroup(group).addAllOffsets(some);
            for (var result : copy.call(OffsetServiceGrpc.getCommitOffsetsMethod(), request.build())
                    .getOffsetsList()) {
                if (!result.hasError()) {
                    corrected.add(PartitionMessages.fromProto(result.getTarget()));
                } else if (MirrorException.ofCopy(result.getError()).reason() != Reason.REASON_OFFSET_MISMATCH) {
                    // A mismatch means that an application, or an earlier attempt, has committed since.
                    throw MirrorException.ofCopy(result.getError());
                }
            }
        }
        if (!failed.isEmpty()) {
            throw MirrorException.unavailable(Texts.some(failed) + " is unavailable");
        }
        return corrected;
    }
}
