package dev.balsa.broker.queue.leader;

/**
 * Acknowledges a range of offsets as a whole. If one of its records is not held, it fails and changes nothing.
 *
 * @param lastOffset inclusive
 * @param acquisitionId from the receipt, or {@link #BY_HOLDER}
 * @param delayMs for RELEASE: the time until the next delivery, or {@link #BACKOFF}
 * @param reason for REJECT and RELEASE: the cause that a dead letter carries; truncated to 1,024 bytes
 */
public record QueueAck(long firstOffset, long lastOffset, long acquisitionId, Type type, long delayMs, String reason) {
    /** The request's holder must hold the records. */
    public static final long BY_HOLDER = -1;
    /** The group's backoff applies. */
    public static final long BACKOFF = -1;

    public enum Type {
        ACCEPT,
        RELEASE,
        REJECT,
        RENEW,
        /** Gives the records back without counting their delivery. */
        RETURN,
        /** Renews the lock, and makes its expiry count as a failure of the records. */
        START;

        boolean keepsLock() {
            return this == RENEW || this == START;
        }
    }

    boolean continues(QueueAck previous) {
        return firstOffset == previous.lastOffset + 1
                && acquisitionId == previous.acquisitionId
                && type == previous.type
                && delayMs == previous.delayMs
                && reason.equals(previous.reason);
    }

    public static QueueAck byHolder(long firstOffset, long lastOffset, Type type) {
        return new QueueAck(firstOffset, lastOffset, BY_HOLDER, type, BACKOFF, "");
    }
}
