package dev.balsa.client;

/** The operation requires a consumer group without members. */
public final class GroupNotEmptyException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public GroupNotEmptyException(String message, boolean definitelyNotWritten) {
        super("GROUP_NOT_EMPTY", message, false, definitelyNotWritten, null);
    }
}
