package dev.balsa.mirror;

import dev.balsa.mirror.Tally.Subject;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the selected topics which are already promoted still have all that their source has. After a rehearsal,
 * they do not.
 */
record PromotedTopics(MirrorContext context) {
    static final String EXCLUDE = "if the topic is in use here, leave it out with --exclude-topics";

    /** Returns those whose source topic is still the one that was mirrored. */
    List<TopicState> topics() {
        return context.topics().values().stream()
                .filter(topic -> topic.isPromoted() && topic.lossCause() == null)
                .toList();
    }

    /** Returns the partitions whose end at the promotion is known. */
    List<PartitionState> partitions() {
        return topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.promotedEndOffset() >= 0)
                .toList();
    }

    void compareBounds(Assessment assessment) {
        var starts = context.tasks()
                .retry(() -> context.copy().startOffsets(partitions()).all());
        compareEnds(assessment);
        for (TopicState topic : topics()) {
            if (!topic.outdatedOptions().isEmpty()) {
                assessment.differs(
                        Subject.TOPICS,
                        topic.name(),
                        "topic " + topic.name() + ": the source has changed "
                                + String.join(", ", topic.outdatedOptions())
                                + " since the promotion; do the same with `balsa topic alter`, or " + EXCLUDE);
            }
        }
        starts.forEach((partition, startOffset) -> {
            if (Math.min(startOffset, partition.promotedEndOffset())
                            > partition.source().startOffset()
                    && !partition.topic().isPurgedByStreams()) {
                assessment.differs(
                        Subject.TOPICS,
                        partition.topic().name(),
                        partition + ": the records before offset " + startOffset
                                + " are deleted only on the promoted copy; delete them at the source too, or "
                                + EXCLUDE);
            }
        });
    }

    void compareEnds(Assessment assessment) {
        for (TopicState topic : topics()) {
            if (topic.mirror().getLink().getPromotedEndOffsetsList().contains(-1L)) {
                assessment.notChecked(
                        Subject.TOPICS,
                        topic.name(),
                        "topic " + topic.name()
                                + " had an unavailable partition at its forced promotion, so it cannot be compared; "
                                + EXCLUDE);
            }
        }
        context.tasks().retry(() -> context.sourceBounds(partitions()).all()).forEach((partition, source) -> {
            partition.onSource(source, context.nowMs());
            long endOffset = partition.promotedEndOffset();
            String difference = source.endOffset() < endOffset
                    ? "the source has lost offsets " + source.endOffset() + " to " + (endOffset - 1)
                            + ", so only the promoted copy has them; " + EXCLUDE
                    : sourceWritten(partition, source.endOffset());
            if (difference != null) {
                assessment.differs(Subject.TOPICS, partition.topic().name(), partition + ": " + difference);
            }
        });
    }

    /** Describes the offsets that the source has beyond a promoted partition's end, or returns null. */
    static @Nullable String sourceWritten(PartitionState partition, long sourceEndOffset) {
        long endOffset = partition.promotedEndOffset();
        String afterRehearsal = ", or if the promotion was a rehearsal, delete the copy and restart `balsa mirror run`";
        if (endOffset >= 0 && sourceEndOffset > endOffset) {
            return "the source has offsets " + endOffset + " to " + (sourceEndOffset - 1)
                    + ", which the promoted copy lacks; move their producer and send them again" + afterRehearsal;
        }
        // The copy has no partition to report them on, so the first one stands for them.
        return partition.name().partition() == 0 && partition.topic().hasGrownSincePromotion()
                ? "the source has further partitions, which the promoted copy lacks; move their producers and send their records again"
                        + afterRehearsal
                : null;
    }
}
