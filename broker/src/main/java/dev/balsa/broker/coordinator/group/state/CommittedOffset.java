package dev.balsa.broker.coordinator.group.state;

import dev.balsa.broker.metadata.LogTruncation;
import java.util.List;
import java.util.OptionalLong;

/**
 * A group's committed position in one partition.
 *
 * @param offset the next offset to consume, unless it is negative
 * @param leaderEpoch the epoch of the last consumed record, or {@link #NO_EPOCH}
 * @param committedAtMs the log entry's timestamp
 * @param writerEpoch the committing member's join epoch, or 0 for a non-member
 * @param committerId the random id of the client that has committed it, or 0
 * @param sequence the commit's sequence number at that client or member, or 0
 * @param recoveryTerm the term of the partition's latest {@link LogTruncation} at the time of the commit, or 0
 * @param importedOffset what a mirror last stored for the partition. The commits of clients keep it.
 * @param isImported whether a mirror has stored this offset, rather than a client
 */
public record CommittedOffset(
        long offset,
        int leaderEpoch,
        String metadata,
        long committedAtMs,
        long writerEpoch,
        long committerId,
        long sequence,
        int recoveryTerm,
        OptionalLong importedOffset,
        boolean isImported) {
    public static final int NO_EPOCH = -1;

    /** The offset that a mirror imports for a group whose real one cannot be copied yet. */
    public static final long PLACEHOLDER = -1;

    /** An offset without a committer id that predates every recovery of its partition. */
    public CommittedOffset(
            long offset, int leaderEpoch, String metadata, long committedAtMs, long writerEpoch, long sequence) {
        this(offset, leaderEpoch, metadata, committedAtMs, writerEpoch, 0, sequence, 0, OptionalLong.empty(), false);
    }

    /** Whether this is a mirror's {@link #PLACEHOLDER}, which no client has committed. */
    public boolean isPlaceholder() {
        return offset == PLACEHOLDER && isImported;
    }

    public CommittedOffset withImport(OptionalLong imported, boolean isCurrent) {
        return new CommittedOffset(
                offset,
                leaderEpoch,
                metadata,
                committedAtMs,
                writerEpoch,
                committerId,
                sequence,
                recoveryTerm,
                imported,
                isCurrent);
    }

    /**
     * Whether a consumer can resume here. Kafka clients may commit a negative offset, such as -2 to rewind.
     * The Kafka listener returns it unchanged, and everywhere else it counts as no offset.
     */
    public boolean isPosition() {
        return offset >= 0;
    }

    /** Returns this offset as a client's commit with this sequence number; unchanged if the id is 0. */
    public CommittedOffset committedBy(long id, long number) {
        return id == 0
                ? this
                : new CommittedOffset(
                        offset,
                        leaderEpoch,
                        metadata,
                        committedAtMs,
                        writerEpoch,
                        id,
                        number,
                        recoveryTerm,
                        importedOffset,
                        isImported);
    }

    /**
     * Whether this offset is from that commit of a client, or from a later one. Only the last committer is remembered:
     * the commits of different clients have no order, so a late one may replace another client's offset in any case.
     */
    public boolean supersedes(long id, long number) {
        return id != 0 && id == committerId && number > 0 && number <= sequence;
    }

    /** Returns this offset as committed after the given recoveries of its partition. */
    public CommittedOffset committedAfter(List<LogTruncation> truncations) {
        int term = truncations.stream().mapToInt(LogTruncation::term).max().orElse(0);
        return new CommittedOffset(
                offset,
                leaderEpoch,
                metadata,
                committedAtMs,
                writerEpoch,
                committerId,
                sequence,
                term,
                importedOffset,
                isImported);
    }

    /** Returns where the group resumes: not beyond the point at which a later recovery has truncated the partition. */
    public CommittedOffset limitedBy(List<LogTruncation> truncations) {
        // A consumer that ran during a recovery can commit a lost record afterwards.
        int term = leaderEpoch > 0 ? Math.min(leaderEpoch, recoveryTerm) : recoveryTerm;
        long limit = offset;
        for (LogTruncation truncation : truncations) {
            if (truncation.term() > term) {
                limit = Math.min(limit, truncation.endOffset());
            }
        }
        return limit == offset
                ? this
                : new CommittedOffset(
                        limit,
                        NO_EPOCH,
                        metadata,
                        committedAtMs,
                        writerEpoch,
                        committerId,
                        sequence,
                        recoveryTerm,
                        isImported ? OptionalLong.of(limit) : importedOffset,
                        isImported);
    }
}
