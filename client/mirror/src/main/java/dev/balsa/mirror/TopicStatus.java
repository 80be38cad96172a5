package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The last report on a mirror topic.
 *
 * @param lagOffsets the offsets that the copy lacked, in all partitions; -1 if unknown
 * @param reportAgeMs -1 if the responding broker has no report
 * @param offsetsAgeMs the time since the group offsets that the copy has were read at the source; -1 if unknown
 * @param tallies what the topic's mirror process has selected, in all its topics; empty after the promotion
 * @param details causes, remedies and warnings
 * @param promotedEndOffsets by partition; empty before the promotion
 */
public record TopicStatus(
        String topic,
        int partitions,
        State state,
        long lagOffsets,
        long reportAgeMs,
        long offsetsAgeMs,
        List<Tally> tallies,
        List<String> details,
        List<Long> promotedEndOffsets) {
    /** The age of a report at which brokers consider the mirror gone. */
    private static final long MAX_REPORT_AGE_MS = 30_000;

    /** The worst state of a topic's partitions. */
    public enum State {
        COPYING,
        WAITING,
        STOPPED,
        /** A verification or promotion has found different records. A mirror may still be copying new ones. */
        DIVERGED,
        NOT_RUNNING,
        PROMOTED,
        SOURCE_WRITTEN,
        /** A pattern of the selection matches no mirror. */
        NOT_MIRRORED
    }

    /** Returns whether the topic is being copied in full, or is promoted and lacks nothing that is known. */
    public boolean isHealthy() {
        return (state == State.COPYING || state == State.PROMOTED)
                && details.isEmpty()
                && tallies.stream().allMatch(Tally::areAllEqual);
    }

    static TopicStatus notMirrored(String pattern) {
        List<String> details = List.of("no mirror matches --topics " + pattern + "; see `balsa mirror plan`");
        return new TopicStatus(pattern, 0, State.NOT_MIRRORED, -1, -1, -1, List.of(), details, List.of());
    }

    static TopicStatus of(MirrorTopic mirror) {
        List<MirrorPartition> reports = mirror.getReport().getPartitionsList();
        State state = state(mirror);
        Map<TopicPartition, String> causes = new TreeMap<>();
        for (int i = 0; i < reports.size(); i++) {
            if (!reports.get(i).getDetail().isEmpty()) {
                causes.put(
                        new TopicPartition(mirror.getTopic(), i), reports.get(i).getDetail());
            }
        }
        boolean isPromoted = mirror.getLink().getPromotedAtMs() != 0;
        // What a mirror has reported before the promotion no longer applies.
        boolean isCurrent = !isPromoted || (mirror.getReport().getAfterPromotion() && isRunning(mirror));
        List<String> details = new ArrayList<>(Texts.byCause(causes));
        if (!mirror.getLink().getDivergence().isEmpty()) {
            details.add(mirror.getLink().getDivergence() + "; " + TopicState.copyAgain(mirror.getTopic())
                    + ", or verify this topic again once both sides have deleted those records");
        }
        if (!mirror.getReport().getWarning().isEmpty()) {
            details.add(mirror.getReport().getWarning());
        }
        if (state == State.NOT_RUNNING || (state == State.DIVERGED && !isRunning(mirror))) {
            details.add("no mirror has reported lately; start `balsa mirror run`");
        }
        return new TopicStatus(
                mirror.getTopic(),
                mirror.getPartitions(),
                state,
                reports.size() < mirror.getPartitions() ? -1 : lag(reports),
                mirror.hasReport() ? mirror.getReportAgeMs() : -1,
                mirror.getReport().hasOffsetsAgeMs() && !isPromoted
                        ? mirror.getReport().getOffsetsAgeMs() + mirror.getReportAgeMs()
                        : -1,
                isPromoted
                        ? List.of()
                        : mirror.getReport().getTalliesList().stream()
                                .filter(Tally::isKnown)
                                .map(Tally::of)
                                .toList(),
                isCurrent ? details : List.of(),
                List.copyOf(mirror.getLink().getPromotedEndOffsetsList()));
    }

    private static State state(MirrorTopic mirror) {
        List<MirrorState> states = mirror.getReport().getPartitionsList().stream()
                .map(MirrorPartition::getState)
                .toList();
        if (mirror.getLink().getPromotedAtMs() != 0) {
            return states.contains(MirrorState.MIRROR_STATE_SOURCE_WRITTEN)
                            && mirror.getReportAgeMs() < MAX_REPORT_AGE_MS
                    ? State.SOURCE_WRITTEN
                    : State.PROMOTED;
        } else if (states.contains(MirrorState.MIRROR_STATE_STOPPED)) {
            return State.STOPPED;
        } else if (!mirror.getLink().getDivergence().isEmpty()) {
            return State.DIVERGED;
        } else if (!isRunning(mirror)) {
            return State.NOT_RUNNING;
        }
        return states.contains(MirrorState.MIRROR_STATE_WAITING) ? State.WAITING : State.COPYING;
    }

    private static boolean isRunning(MirrorTopic mirror) {
        return mirror.hasReport() && mirror.getReportAgeMs() < MAX_REPORT_AGE_MS;
    }

    /** Returns -1 unless every partition's lag is known. */
    static long lag(List<MirrorPartition> reports) {
        return reports.stream().anyMatch(each -> each.getEndOffset() < 0 || each.getSourceEndOffset() < 0)
                ? -1
                : reports.stream()
                        .mapToLong(each -> Math.max(0, each.getSourceEndOffset() - each.getEndOffset()))
                        .sum();
    }
}
