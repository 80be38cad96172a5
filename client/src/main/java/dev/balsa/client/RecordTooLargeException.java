package dev.balsa.client;

/** A record exceeds {@code max.request.size}, {@code buffer.memory} or the topic's {@code max.message.bytes}. */
public final class RecordTooLargeException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public RecordTooLargeException(String message, boolean definitelyNotWritten) {
        super("RECORD_TOO_LARGE", message, false, definitelyNotWritten, null);
    }
}
