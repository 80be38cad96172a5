package dev.balsa.broker.coordinator.group.state;

/**
 * A group's committed position in one partition.
 *
 * @param offset the next offset to consume
 * @param leaderEpoch the epoch of the last consumed record, or {@link #NO_EPOCH}
 * @param committedAtMs the log entry's timestamp
 * @param writerEpoch the committing member's join epoch, or 0 for a non-member
 * @param sequence the member's commit sequence number, or 0
 */
public record CommittedOffset(
        long offset, int leaderEpoch, String metadata, long committedAtMs, long writerEpoch, long sequence) {
    public static final int NO_EPOCH = -1;
}
