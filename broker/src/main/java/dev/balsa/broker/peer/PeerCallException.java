package dev.balsa.broker.peer;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;

/**
 * The failure of a call to another broker. {@link #failure()} promises that the call had no effect only if it was never
 * sent, or if that broker has said so.
 */
public final class PeerCallException extends FailureException {
    private static final long serialVersionUID = 1L;

    /** How the call ended, for callers that check whether a broker is up. */
    public enum Kind {
        /** The address is unknown, the connection failed, or the broker reported that it is unavailable. */
        UNAVAILABLE,
        TIMED_OUT,
        /** The broker does not serve the method, usually because it is still starting. */
        NOT_SERVED,
        OTHER
    }

    private final Kind kind;

    public PeerCallException(Kind kind, Failure failure) {
        super(failure);
        this.kind = kind;
    }

    /** Returns the kind of the exception that a call's future or a dependent stage has failed with. */
    public static Kind kindOf(Throwable thrown) {
        return Futures.cause(thrown) instanceof PeerCallException failed ? failed.kind : Kind.OTHER;
    }
}
