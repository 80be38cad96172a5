package dev.balsa.mirror;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of a plan, a verification or a promotion.
 *
 * @param topics ordered by name
 * @param groups those that have a position in the topics
 * @param comparedRecords the number of records that a full comparison found equal
 * @param tallies one for each kind of item that is selected
 * @param notes what does not carry over, or differs on purpose
 * @param problems why the command has failed, with remedies; empty if it has succeeded
 */
public record Findings(
        List<TopicResult> topics,
        List<String> groups,
        long comparedRecords,
        List<Tally> tallies,
        List<String> notes,
        List<String> problems) {
    /** Returns the result of a command that has failed before it could check anything. */
    public static Findings failure(String problem) {
        return new Findings(List.of(), List.of(), 0, List.of(), List.of(), List.of(problem));
    }

    Findings withNote(String note) {
        return new Findings(topics, groups, comparedRecords, tallies, with(notes, note), problems);
    }

    Findings withProblem(String problem) {
        return new Findings(topics, groups, comparedRecords, tallies, notes, with(problems, problem));
    }

    private static List<String> with(List<String> lines, String line) {
        return Stream.concat(lines.stream(), Stream.of(line)).distinct().toList();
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
