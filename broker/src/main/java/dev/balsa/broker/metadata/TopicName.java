package dev.balsa.broker.metadata;

import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.Set;

/**
 * Validates topic names by Kafka's rule: 1 to 249 of {@code a-z A-Z 0-9 . _ -}, and neither {@code .} nor {@code ..}.
 */
public final class TopicName {
    public static final int MAX_LENGTH = 249;

    public static final String TRANSACTIONS = "__transactions";

    public static final Set<String> INTERNAL = Set.of("__metadata", "__groups", TRANSACTIONS);

    private static final int MAX_ECHOED_CHARS = 40;

    private TopicName() {}

    /**
     * Checks a name of any topic, internal ones included.
     *
     * @throws FailureException {@code INVALID_NAME}
     */
    public static void check(String name) throws FailureException {
        if (name.isEmpty()) {
            throw invalid("the topic name is empty");
        }
        if (name.length() > MAX_LENGTH) {
            throw invalid("topic name " + quoted(name) + " has " + name.length() + " characters");
        }
        if (name.equals(".") || name.equals("..")) {
            throw invalid("topic name " + quoted(name) + " names a directory");
        }
        for (int i = 0; i < name.length(); i++) {
            if (!isLegal(name.charAt(i))) {
                throw invalid("topic name " + quoted(name) + " has an illegal character at position " + (i + 1));
            }
        }
    }

    /**
     * Checks the name of a topic that a user creates, alters or deletes.
     *
     * @throws FailureException {@code INVALID_NAME}, also for internal names
     */
    public static void checkForUsers(String name) throws FailureException {
        check(name);
        if (isInternal(name)) {
            throw new FailureException(
                    ErrorReason.INVALID_NAME,
                    "topic name " + quoted(name) + " is reserved for an internal topic; use another name");
        }
    }

    public static boolean isInternal(String name) {
        return INTERNAL.contains(name);
    }

    /** Whether the names differ only in {@code .} and {@code _}, and so collide in metric names. */
    public static boolean collides(String one, String other) {
        return one.replace('.', '_').equals(other.replace('.', '_'));
    }

    /** Quotes and truncates untrusted text for messages and logs, escaping everything but printable ASCII. */
    public static String quoted(String text) {
        StringBuilder out = new StringBuilder(MAX_ECHOED_CHARS + 8).append('"');
        int shown = Math.min(text.length(), MAX_ECHOED_CHARS);
        for (int i = 0; i < shown; i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (c >= ' ' && c <= '~') {
                out.append(c);
            } else {
                out.append(String.format("\\u%04x", (int) c));
            }
        }
        return out.append(shown < text.length() ? "\"..." : "\"").toString();
    }

    private static boolean isLegal(char c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= '9')
                || c == '.'
                || c == '_'
                || c == '-';
    }

    private static FailureException invalid(String problem) {
        return new FailureException(
                ErrorReason.INVALID_NAME,
                problem + "; use 1 to " + MAX_LENGTH + " of a-z, A-Z, 0-9, '.', '_' and '-', but not \".\" or \"..\"");
    }
}
