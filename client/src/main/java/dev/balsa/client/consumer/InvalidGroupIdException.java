package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;

/** The call requires a {@code group.id}, which is missing or invalid. */
public final class InvalidGroupIdException extends BalsaException {
    private static final long serialVersionUID = 1L;

    InvalidGroupIdException(String message) {
        super("INVALID_GROUP_ID", message, false, true, null);
    }
}
