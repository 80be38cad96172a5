package dev.balsa.client;

/** A consumer group does not exist. */
public final class GroupIdNotFoundException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public GroupIdNotFoundException(String message, boolean definitelyNotWritten) {
        super("UNKNOWN_GROUP", message, false, definitelyNotWritten, null);
    }
}
