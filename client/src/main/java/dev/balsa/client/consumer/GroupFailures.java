package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.net.BrokerFailure;

/** Maps coordinator errors to exceptions. */
final class GroupFailures {
    private GroupFailures() {}

    /** Maps the error of any request other than a commit. */
    static BalsaException exception(BrokerFailure failure) {
        return switch (failure.reason()) {
            case REASON_FENCED_INSTANCE_ID ->
                new FencedInstanceIdException(
                        "another process has joined with this group.instance.id and taken over: " + failure.message());
            case REASON_INVALID_GROUP_ID -> new InvalidGroupIdException(failure.message());
            default -> failure.toException(true);
        };
    }

    /** @param retried whether the commit was retried until its deadline */
    static BalsaException ofCommit(BrokerFailure failure, boolean retried) {
        return switch (failure.reason()) {
            case REASON_UNKNOWN_MEMBER,
                    REASON_FENCED_MEMBER_EPOCH,
                    REASON_STALE_MEMBER_EPOCH,
                    REASON_PARTITION_NOT_OWNED -> lostOwnership(failure);
            case REASON_FENCED_INSTANCE_ID, REASON_INVALID_GROUP_ID -> exception(failure);
            default ->
                !failure.isRetriable()
                        ? failure.toException(true)
                        : retried
                                ? new ClientTimeoutException(
                                        "the offset commit timed out and may still have succeeded; last failure: "
                                                + failure.reasonName() + ", " + failure.message(),
                                        false)
                                : new RetriableCommitFailedException(
                                        failure.reasonName(), failure.message(), failure.definitelyNotWritten());
        };
    }

    /** Maps a per-partition commit error, which is never retried. */
    static BalsaException ofPartition(BrokerFailure failure) {
        return switch (failure.reason()) {
            case REASON_STALE_MEMBER_EPOCH, REASON_PARTITION_NOT_OWNED -> lostOwnership(failure);
            default -> failure.toException(true);
        };
    }

    private static CommitFailedException lostOwnership(BrokerFailure failure) {
        return new CommitFailedException(
                failure.reasonName(),
                "the commit was rejected because this consumer no longer owns the partitions: " + failure.message()
                        + "; if it was too slow, raise max.poll.interval.ms or lower max.poll.records");
    }
}
