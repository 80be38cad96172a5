package dev.balsa.client;

/** A call timed out; Kafka's {@code TimeoutException}. For writes, see {@link #definitelyNotWritten}. */
public class ClientTimeoutException extends RetriableException {
    private static final long serialVersionUID = 1L;

    public ClientTimeoutException(String message, boolean definitelyNotWritten) {
        this("TIMEOUT", message, definitelyNotWritten);
    }

    public ClientTimeoutException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, definitelyNotWritten, null);
    }
}
