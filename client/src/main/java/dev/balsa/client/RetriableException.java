package dev.balsa.client;

import org.jspecify.annotations.Nullable;

/**
 * A transient error: the same call may succeed later. Sending a record again can duplicate it unless {@link
 * #definitelyNotWritten}.
 */
public class RetriableException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public RetriableException(String reason, String message, boolean definitelyNotWritten, @Nullable Throwable cause) {
        super(reason, message, true, definitelyNotWritten, cause);
    }
}
