package dev.balsa.client;

/** A replication factor is out of range, or exceeds the number of brokers. */
public final class InvalidReplicationFactorException extends BalsaException {
    private static final long serialVersionUID = 1L;

    public InvalidReplicationFactorException(String reason, String message, boolean definitelyNotWritten) {
        super(reason, message, false, definitelyNotWritten, null);
    }
}
