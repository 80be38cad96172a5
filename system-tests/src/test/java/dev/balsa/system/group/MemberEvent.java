package dev.balsa.system.group;

import java.util.Arrays;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** One line of a member's history. Times are monotonic nanoseconds, which are comparable across processes on Linux. */
public sealed interface MemberEvent {
    long atNanos();

    /** The member was assigned these partitions in this member epoch. */
    record Assigned(long atNanos, long epoch, Set<Integer> partitions) implements MemberEvent {}

    /** The member stopped reading these partitions and is about to acknowledge the revocation. */
    record Revoked(long atNanos, Set<Integer> partitions) implements MemberEvent {}

    /** The member was evicted, or must assume so. */
    record Lost(long atNanos, Set<Integer> partitions) implements MemberEvent {}

    /** The inclusive offset range that one poll returned for one partition. */
    record Read(long atNanos, long epoch, int partition, long firstOffset, long lastOffset) implements MemberEvent {}

    record Committed(long startNanos, long atNanos) implements MemberEvent {}

    record CommitFailed(long startNanos, long atNanos, String reason) implements MemberEvent {}

    /** The member started closing. */
    record Closing(long atNanos) implements MemberEvent {}

    /** Another process took over the member's instance id. */
    record Fenced(long atNanos) implements MemberEvent {}

    /** Returns the history line, without a line break. */
    default String line() {
        return switch (this) {
            case Assigned(long at, long epoch, Set<Integer> partitions) -> "A " + at + " " + epoch + text(partitions);
            case Revoked(long at, Set<Integer> partitions) -> "V " + at + text(partitions);
            case Lost(long at, Set<Integer> partitions) -> "L " + at + text(partitions);
            case Read(long at, long epoch, int partition, long first, long last) ->
                "R " + at + " " + epoch + " " + partition + " " + first + " " + last;
            case Committed(long begun, long at) -> "C " + begun + " " + at;
            case CommitFailed(long begun, long at, String reason) -> "X " + begun + " " + at + " " + reason;
            case Closing(long at) -> "E " + at;
            case Fenced(long at) -> "F " + at;
        };
    }

    private static String text(Collection<Integer> partitions) {
        return partitions.stream().map(String::valueOf).collect(Collectors.joining(",", " ", ""));
    }

    /** @throws IllegalArgumentException if the line is malformed or truncated */
    static MemberEvent parse(String line) {
        String[] words = line.split(" ", -1);
        try {
            return switch (words[0]) {
                case "A" -> new Assigned(number(words[1]), number(words[2]), partitions(words[3]));
                case "V" -> new Revoked(number(words[1]), partitions(words[2]));
                case "L" -> new Lost(number(words[1]), partitions(words[2]));
                case "R" ->
                    new Read(
                            number(words[1]),
                            number(words[2]),
                            Integer.parseInt(words[3]),
                            number(words[4]),
                            number(words[5]));
                case "C" -> new Committed(number(words[1]), number(words[2]));
                case "X" -> new CommitFailed(number(words[1]), number(words[2]), words[3]);
                case "E" -> new Closing(number(words[1]));
                case "F" -> new Fenced(number(words[1]));
                default -> throw new IllegalArgumentException("unknown line: " + line);
            };
        } catch (ArrayIndexOutOfBoundsException | NumberFormatException e) {
            throw new IllegalArgumentException("malformed line: " + line, e);
        }
    }

    private static long number(String word) {
        return Long.parseLong(word);
    }

    private static Set<Integer> partitions(String word) {
        return word.isEmpty()
                ? Set.of()
                : Arrays.stream(word.split(",")).map(Integer::valueOf).collect(Collectors.toCollection(TreeSet::new));
    }
}
