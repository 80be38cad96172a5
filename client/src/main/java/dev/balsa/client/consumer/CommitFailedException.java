package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;

/**
 * A commit failed because this consumer has lost its membership or a partition. Not retriable: the new owner resumes
 * from the last committed offset.
 */
public final class CommitFailedException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public CommitFailedException(String reason, String message) {
        super(reason, message, false, true, null);
    }
}
