package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One bug, with the first of the records that show it.
 *
 * @param kind the name of a {@link Kind} in lower case
 * @param client the client id, or empty if no client is at fault
 * @param fault the fault that exposed it, or empty
 * @param remedy empty if the evidence supports none
 * @param count the number of affected records
 * @param events the ids of the timeline's events that are its evidence
 */
public record Finding(
        String kind,
        String client,
        String topic,
        String message,
        String fault,
        String remedy,
        int count,
        List<Integer> events) {
    public enum Kind {
        LOST,
        DUPLICATED,
        REORDERED,
        SEND_ERROR_IGNORED,
        COMMITTED_UNPROCESSED,
        FINISHED_UNPROCESSED,
        PROCESSED_TWICE,
        ABORTED_RECORD_PROCESSED,
        OUTPUT_REPEATED,
        STALLED,
        COMMIT_BEHIND,
        RULE_NEVER_HIT,
        EVIDENCE_INCOMPLETE;

        /**
         * Returns the kind with this name, which a test may allow.
         *
         * @throws ControlException if there is none, or if it means that the test has checked nothing
         */
        public static Kind allowed(String name) {
            List<Kind> kinds = List.copyOf(EnumSet.range(LOST, COMMIT_BEHIND));
            return kinds.stream()
                    .filter(kind -> Arguments.nameOf(kind).equals(name))
                    .findFirst()
                    .orElseThrow(
                            () -> ControlException.invalid(Arguments.quoted(name) + " cannot be allowed; use one of "
                                    + kinds.stream().map(Arguments::nameOf).collect(Collectors.joining(", "))));
        }
    }

    public static Finding of(
            Kind kind, String client, String topic, String message, String fault, String remedy, Integer... events) {
        return new Finding(Arguments.nameOf(kind), client, topic, message, fault, remedy, 1, List.of(events));
    }

    /** Returns the finding as text of several lines. */
    public String report() {
        StringBuilder text = new StringBuilder(kind + ": " + message);
        if (count > 1) {
            text.append(" (and ").append(count - 1).append(" more)");
        }
        if (!client.isEmpty()) {
            text.append("\n  client: ").append(client);
        }
        if (!fault.isEmpty()) {
            text.append("\n  fault:  ").append(fault);
        }
        if (!remedy.isEmpty()) {
            text.append("\n  fix:    ").append(remedy);
        }
        return text.toString();
    }
}
