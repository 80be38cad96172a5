package dev.balsa.mirror;

import java.util.List;
import java.util.Map;

/**
 * The result of a plan, a verification or a promotion.
 *
 * @param topics ordered by name
 * @param groups those that have a position in the topics
 * @param comparedRecords the number of records that a full comparison found equal
 * @param notes what does not carry over, or differs on purpose
 * @param problems why the command has failed, with remedies; empty if it has succeeded
 */
public record Findings(
        List<TopicResult> topics,
        List<String> groups,
        long comparedRecords,
        List<String> notes,
        List<String> problems) {
    /** What a plan would do with a topic, or what another command has done. */
    public enum Action {
        CREATE,
        /** An empty topic becomes a mirror. */
        ADOPT,
        CONTINUE,
        COMPARED,
        PROMOTED,
        ALREADY_PROMOTED
    }

    /**
     * @param lagOffsets the offsets that the copy lacks; -1 if unknown
     * @param options those that are set on the copy
     */
    public record TopicResult(
            String topic, int partitions, Action action, long lagOffsets, Map<String, String> options) {}
}
