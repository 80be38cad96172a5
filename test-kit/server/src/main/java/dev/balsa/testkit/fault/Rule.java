package dev.balsa.testkit.fault;

import com.google.gson.JsonPrimitive;
import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Which requests to disturb, and how. An empty filter matches everything.
 *
 * @param skip the number of matching requests to spare first
 * @param times the number of requests to hit after those, or {@link #ALWAYS}
 * @param isApplied whether the request takes effect first; only those that succeed then match
 * @param error for {@link Action#ERROR}
 * @param delayMs for {@link Action#DELAY}
 * @param description names the rule in messages
 */
public record Rule(
        Set<Operation> operations,
        String topic,
        String group,
        String clientId,
        String transactionalId,
        int skip,
        int times,
        Action action,
        boolean isApplied,
        String error,
        int delayMs,
        String description) {
    public static final int ALWAYS = Integer.MAX_VALUE;

    private static final int MAX_DELAY_MS = 3_600_000;
    private static final List<String> FILTERS = List.of("topic", "group", "client_id", "transactional_id");

    public enum Action {
        LOSE_REQUEST,
        LOSE_RESPONSE,
        ERROR,
        DELAY,
        HOLD,
        KILL_BROKER,
        LOSE_UNREPLICATED
    }

    /** @throws ControlException naming the field that is missing, malformed or could never match */
    public static Rule parse(Arguments fields) {
        fields.only(
                "on",
                "do",
                "topic",
                "group",
                "client_id",
                "transactional_id",
                "skip",
                "times",
                "applied",
                "error",
                "ms");
        Operation operation = fields.choice("on", Operation.class);
        Action action = fields.choice("do", Action.class);
        String on = Arguments.nameOf(operation);
        checkFilter(
                fields,
                "topic",
                operation,
                Operation.PRODUCE,
                Operation.FETCH,
                Operation.COMMIT,
                Operation.METADATA,
                Operation.RECEIVE,
                Operation.ACKNOWLEDGE);
        checkFilter(
                fields,
                "group",
                operation,
                Operation.COMMIT,
                Operation.HEARTBEAT,
                Operation.JOIN,
                Operation.RECEIVE,
                Operation.ACKNOWLEDGE);
        checkFilter(
                fields, "transactional_id", operation, Operation.PRODUCE, Operation.COMMIT, Operation.END_TRANSACTION);
        checkParameter(fields, "error", action, Action.ERROR);
        checkParameter(fields, "ms", action, Action.DELAY);
        checkParameter(fields, "applied", action, Action.ERROR, Action.DELAY, Action.HOLD, Action.KILL_BROKER);
        if (action == Action.LOSE_UNREPLICATED && operation != Operation.PRODUCE) {
            throw ControlException.invalid("lose_unreplicated does not apply to " + on + "; use \"on\": \"produce\"");
        }
        String error = action == Action.ERROR ? ErrorNames.check(fields.text("error")) : "";
        int delayMs = action == Action.DELAY ? fields.number("ms", 1, MAX_DELAY_MS) : 0;
        boolean isApplied = fields.flag("applied", action == Action.LOSE_RESPONSE || action == Action.DELAY);
        StringBuilder description = new StringBuilder(Arguments.nameOf(action))
                .append(error.isEmpty() ? "" : " " + error)
                .append(delayMs == 0 ? "" : " of " + delayMs + " ms")
                .append(" on ")
                .append(on)
                .append(isApplied && action != Action.LOSE_RESPONSE ? ", applied" : "");
        FILTERS.stream()
                .filter(fields::has)
                .forEach(name -> description.append(", " + name + " " + Arguments.quoted(fields.text(name))));
        return new Rule(
                Set.of(operation),
                fields.textOrEmpty("topic"),
                fields.textOrEmpty("group"),
                fields.textOrEmpty("client_id"),
                fields.textOrEmpty("transactional_id"),
                fields.number("skip", 0, ALWAYS, 0),
                times(fields),
                action,
                isApplied,
                error,
                delayMs,
                description.toString());
    }

    /** Fails all writes and reads of a topic, as if it had no leaders. */
    public static Rule unavailable(String topic) {
        return new Rule(
                Set.of(Operation.PRODUCE, Operation.FETCH, Operation.RECEIVE, Operation.ACKNOWLEDGE),
                topic,
                "",
                "",
                "",
                0,
                ALWAYS,
                Action.ERROR,
                false,
                ErrorReason.NO_LEADER.name(),
                0,
                "unavailable, topic " + Arguments.quoted(topic));
    }

    private static int times(Arguments fields) {
        if (new JsonPrimitive("always").equals(fields.raw("times"))) {
            return ALWAYS;
        }
        try {
            return fields.number("times", 1, ALWAYS, 1);
        } catch (ControlException e) {
            throw ControlException.invalid(e.getMessage() + ", or \"always\"");
        }
    }

    private static void checkFilter(Arguments fields, String name, Operation operation, Operation... carriers) {
        if (fields.has(name) && !List.of(carriers).contains(operation)) {
            throw ControlException.invalid("a " + Arguments.nameOf(operation) + " request has no \"" + name
                    + "\", so the rule could never hit; remove it, or filter by \"client_id\"");
        }
    }

    private static void checkParameter(Arguments fields, String name, Action action, Action... users) {
        if (fields.has(name) && !List.of(users).contains(action)) {
            throw ControlException.invalid(
                    "\"" + name + "\" does not apply to " + Arguments.nameOf(action) + "; remove it, or use one of "
                            + Stream.of(users).map(Arguments::nameOf).toList());
        }
    }

    /** @param topics those of the request, or those in which it has succeeded */
    boolean matches(InterceptedRequest request, List<String> topics) {
        boolean isForAllTopics = request.operation() == Operation.METADATA && topics.isEmpty();
        return operations.contains(request.operation())
                && (topic.isEmpty() || isForAllTopics || topics.contains(topic))
                && (group.isEmpty() || group.equals(request.group()))
                && (clientId.isEmpty() || clientId.equals(request.clientId()))
                && (transactionalId.isEmpty() || transactionalId.equals(request.transactionalId()));
    }
}
