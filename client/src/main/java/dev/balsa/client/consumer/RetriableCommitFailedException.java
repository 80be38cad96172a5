package dev.balsa.client.consumer;

import dev.balsa.client.RetriableException;

/**
 * An asynchronous commit failed with a transient error. It is not retried, since a later commit may have succeeded; the
 * next commit supersedes it.
 */
public final class RetriableCommitFailedException extends RetriableException {
    private static final long serialVersionUID = 1L;

    RetriableCommitFailedException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, definitelyNotWritten, null);
    }
}
