package dev.balsa.junit;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A fault that waits for matching client requests. It ends when it is closed, or with its test. A rule that never hit
 * fails the test, also after it was closed. Thread-safe.
 */
public final class Rule implements AutoCloseable {
    private final Control control;
    private final String path;
    private final String description;
    private final Json fields;

    Rule(Control control, Json status, Json fields) {
        this.control = control;
        this.fields = fields;
        this.path = "/rules/" + status.integer("id");
        this.description = status.text("rule");
    }

    /** Runs the action and closes this rule, as a try-with-resources statement would. */
    public <E extends Exception> void during(Action<E> action) throws E {
        try (this) {
            action.run();
        }
    }

    /** Waits up to 60 seconds for the first hit. */
    public void await() {
        control.post(path + "/wait", Json.EMPTY);
    }

    /** Waits until this rule has hit the given number of requests. */
    public void await(int hits, Duration timeout) {
        control.post(path + "/wait", Json.of("hits", hits).with(Control.TIMEOUT_FIELD, timeout.toMillis()));
    }

    /** Lets the held requests continue. */
    public void release() {
        control.post(path + "/release", Json.EMPTY);
    }

    /** Closes the connections of the held requests. */
    public void drop() {
        control.post(path + "/release", Json.of("drop", true));
    }

    /** Returns the number of requests that this rule has hit. */
    public int hits() {
        return control.get(path, Json.EMPTY).integer("hits");
    }

    /** Ends this rule, releases its held requests, and waits for the broker faults that it has started. */
    @Override
    public void close() {
        try {
            control.send("DELETE", path, Json.EMPTY);
        } catch (TestClusterException e) {
            // A reset has ended a rule that is not found.
            if (!e.code().equals(TestClusterException.NOT_FOUND)) {
                throw e;
            }
        }
    }

    boolean isHolding() {
        return control.get(path, Json.EMPTY).integer("held") > 0;
    }

    /** Returns a field of the request that has added this rule. */
    @Nullable
    String field(String name) {
        return fields.textOrNull(name);
    }

    @Override
    public String toString() {
        return description;
    }
}
