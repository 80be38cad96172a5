package dev.balsa.console;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The input of a route. Accessors throw {@code INVALID_REQUEST} for a missing or malformed value.
 *
 * @param body JSON; empty for a GET
 */
record Query(String path, Map<String, String> parameters, String body) {
    record Head(String path, Map<String, String> parameters) {}

    /** The relayed form: a line of JSON, and then the body, which would grow if it were escaped. */
    byte[] encode() {
        String head = new String(Json.encode(new Head(path, parameters)), StandardCharsets.UTF_8);
        return (head + "\n" + body).getBytes(StandardCharsets.UTF_8);
    }

    static Query decode(byte[] encoded) throws FailureException {
        String[] parts = new String(encoded, StandardCharsets.UTF_8).split("\n", 2);
        Head head = Json.decode(parts[0], Head.class);
        return new Query(head.path(), head.parameters(), parts[1]);
    }

    String text(String name) throws FailureException {
        String value = parameters.get(name);
        if (value == null) {
            throw invalid("the parameter " + name + " is missing");
        }
        return value;
    }

    String text(String name, String fallback) {
        return parameters.getOrDefault(name, fallback);
    }

    long number(String name, long min, long max) throws FailureException {
        String text = text(name);
        String problem = name + " is " + TopicName.quoted(text) + "; it must be a whole number in " + min + ".." + max;
        try {
            long value = Long.parseLong(text);
            if (value < min || value > max) {
                throw invalid(problem);
            }
            return value;
        } catch (NumberFormatException e) {
            throw invalid(problem);
        }
    }

    OptionalLong optionalNumber(String name, long min, long max) throws FailureException {
        return parameters.containsKey(name) ? OptionalLong.of(number(name, min, max)) : OptionalLong.empty();
    }

    PartitionId partition() throws FailureException {
        return new PartitionId(text("topic"), (int) number("partition", 0, Integer.MAX_VALUE));
    }

    /** Whether a name contains the optional parameter {@code filter}, ignoring case. */
    boolean matchesFilter(String name) {
        return name.toLowerCase(Locale.ROOT).contains(text("filter", "").toLowerCase(Locale.ROOT));
    }

    static FailureException invalid(String message) {
        return Failure.of(ErrorReason.INVALID_REQUEST, message).toException();
    }
}
