package dev.balsa.broker.api.routing;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import java.util.Objects;

/**
 * Routing assigned the request to another broker before any of it was processed, so a front end may forward it.
 * A replica that loses leadership while processing a request fails it with a plain {@link FailureException}.
 */
public final class RedirectException extends FailureException {
    private static final long serialVersionUID = 1L;
    /** @param failure the error to return if the request is not forwarded; must name a leader */
    public RedirectException(Failure failure) {
        super(failure);
    }

    public int brokerId() {
        return Objects.requireNonNull(failure().leader()).leaderId();
    }
}
