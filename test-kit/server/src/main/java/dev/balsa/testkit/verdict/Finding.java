package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import java.util.List;

/**
 * One bug, with the first of the records that show it.
 *
 * @param kind the name of a {@link Kind} in lower case
 * @param client the client id, or empty if no client is at fault
 * @param fault the fault that exposed it, or empty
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
        SEND_ERROR_IGNORED,
        COMMITTED_UNPROCESSED,
        FINISHED_UNPROCESSED,
        PROCESSED_TWICE,
        ABORTED_RECORD_PROCESSED,
        OUTPUT_REPEATED,
        RULE_NEVER_HIT,
        EVIDENCE_INCOMPLETE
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
        return text.append("\n  fix:    ").append(remedy).toString();
    }
}
