package dev.balsa.broker.partition;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.topic.PartitionId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;

/** A partition's leadership as last reported by Raft, and the errors derived from it. Event loop only. */
final class Leadership {
    static final long NO_LEADER_RETRY_MS = 200;
    private static final long NEW_LEADER_RETRY_MS = 50;

    private final PartitionId partition;
    private int term;
    private int leaderId = LeaderAddress.UNKNOWN_ID;
    private boolean isLeader;
    private boolean halted;

    Leadership(PartitionId partition) {
        this.partition = partition;
    }

    void update(RaftStatus status) {
        term = status.term();
        isLeader = status.role() == Role.LEADER && !halted;
        leaderId = status.leader() == null
                ? LeaderAddress.UNKNOWN_ID
                : status.leader().brokerId();
    }

    /** Marks the replica as permanently stopped. */
    void halt() {
        halted = true;
        isLeader = false;
        leaderId = LeaderAddress.UNKNOWN_ID;
    }

    boolean isHalted() {
        return halted;
    }

    boolean isLeader() {
        return isLeader;
    }

    boolean isLeaderIn(int otherTerm) {
        return isLeader && term == otherTerm;
    }

    int term() {
        return term;
    }

    int leaderId() {
        return leaderId;
    }

    /** Returns the error for a request to a non-leader, with a leader hint if available. */
    Failure notLeader() {
        if (halted) {
            return Failure.of(
                            ErrorReason.NO_LEADER,
                            "the replica of " + partition + " on this broker has stopped; try another broker")
                    .withRetryAfterMs(NO_LEADER_RETRY_MS);
        }
        if (leaderId == LeaderAddress.UNKNOWN_ID) {
            return noLeader(
                    "no leader of " + partition + " is known at the moment; try again shortly", NO_LEADER_RETRY_MS);
        }
        return Failure.of(ErrorReason.NOT_LEADER, "broker " + leaderId + " leads " + partition + "; retry there")
                .withLeader(new LeaderAddress(leaderId, "", term));
    }

    /** Returns the error for a new leader that has not yet applied all entries committed in earlier terms. */
    Failure notYetReady() {
        return noLeader("the new leader of " + partition + " is not ready yet; try again shortly", NEW_LEADER_RETRY_MS);
    }

    Failure staleEpoch(int claimedEpoch) {
        return Failure.of(
                        ErrorReason.STALE_LEADER_EPOCH,
                        "the request has leader epoch " + claimedEpoch + " for " + partition
                                + ", but the current epoch is " + term + "; refresh the metadata")
                .withLeader(new LeaderAddress(leaderId, "", term));
    }

    /** Returns the error for a write that was appended but not committed when leadership was lost. */
    Failure lost() {
        return Failure.of(
                        ErrorReason.LEADERSHIP_LOST,
                        "this broker lost the leadership of " + partition
                                + " while the batch was in flight: it may or may not be written; only an idempotent retry is safe")
                .withLeader(new LeaderAddress(leaderId, "", term));
    }

    private static Failure noLeader(String message, long retryAfterMs) {
        return Failure.of(ErrorReason.NO_LEADER, message).withRetryAfterMs(retryAfterMs);
    }
}
