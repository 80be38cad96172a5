package dev.balsa.mirror;

import dev.balsa.proto.v1.MirrorTopic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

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
    /** Returns findings to which a command adds. */
    static Findings empty() {
        return new Findings(new ArrayList<>(), new ArrayList<>(), 0, new ArrayList<>(), new ArrayList<>());
    }

    void add(MirrorTopic mirror, Action action, long lagOffsets) {
        topics.add(new TopicResult(
                mirror.getTopic(), mirror.getPartitions(), action, lagOffsets, new TreeMap<>(mirror.getConfigsMap())));
    }

    /** Returns an immutable copy without repeated lines. */
    Findings finish(long equalRecords) {
        return new Findings(
                topics.stream().sorted(Comparator.comparing(TopicResult::topic)).toList(),
                List.copyOf(groups),
                equalRecords,
                notes.stream().distinct().toList(),
                problems.stream().distinct().toList());
    }

    Findings withNote(String note) {
        List<String> all = Stream.concat(notes.stream(), Stream.of(note)).toList();
        return new Findings(topics, groups, comparedRecords, all, problems).finish(comparedRecords);
    }

    Findings withProblem(String problem) {
        List<String> all = Stream.concat(problems.stream(), Stream.of(problem)).toList();
        return new Findings(topics, groups, comparedRecords, notes, all).finish(comparedRecords);
    }

    /** The planned or completed action for a topic. */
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
