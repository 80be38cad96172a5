package dev.balsa.broker.partition.common;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;

/** A partition's leadership as last reported by Raft, and the errors derived from it. Event loop only. */
public final class PartitionLeadership {
    static final long NO_LEADER_RETRY_MS = 200;
    private static final long NEW_LEADER_RETRY_MS = 50;

    private final PartitionId partition;
    private int term;
    private int leaderId = LeaderAndEpoch.UNKNOWN_ID;
    private boolean isLeader;
    private boolean halted;

    public PartitionLeadership(PartitionId partition) {
        this.partition = partition;
    }

    public void update(RaftStatus status) {
        term = status.term();
        isLeader = status.role() == Role.LEADER && !halted;
        leaderId = status.leader() == null
                ? LeaderAndEpoch.UNKNOWN_ID
                : status.leader().brokerId();
    }

    /** Marks the replica as permanently stopped. */
    public void halt() {
        halted = true;
        isLeader = false;
        leaderId = LeaderAndEpoch.UNKNOWN_ID;
    }

    public boolean isHalted() {
        return halted;
    }

    public boolean isLeader() {
        return isLeader;
    }

    public boolean isLeaderIn(int otherTerm) {
        return isLeader && term == otherTerm;
    }

    public int term() {
        return term;
    }

    public int leaderId() {
        return leaderId;
    }

    /** Returns the error for a request to a non-leader, with a leader hint if available. */
    public Failure notLeader() {
        if (halted) {
            return Failure.of(
                            ErrorReason.NO_LEADER,
                            "the replica of " + partition + " on this broker has stopped; try another broker")
                    .withRetryAfterMs(NO_LEADER_RETRY_MS);
        }
        if (leaderId == LeaderAndEpoch.UNKNOWN_ID) {
            return noLeader(
                    "no leader of " + partition + " is known at the moment; try again shortly", NO_LEADER_RETRY_MS);
        }
        return Failure.of(ErrorReason.NOT_LEADER, "broker " + leaderId + " leads " + partition + "; retry there")
                .withLeader(new LeaderAndEpoch(leaderId, term));
    }

    /** Returns the error for a new leader that has not yet applied all entries committed in earlier terms. */
    public Failure notYetReady() {
        return noLeader("the new leader of " + partition + " is not ready yet; try again shortly", NEW_LEADER_RETRY_MS);
    }

    public Failure staleEpoch(int claimedEpoch) {
        return Failure.of(
                        ErrorReason.STALE_LEADER_EPOCH,
                        "the request has leader epoch " + claimedEpoch + " for " + partition
                                + ", but the current epoch is " + term + "; refresh the metadata")
                .withLeader(new LeaderAndEpoch(leaderId, term));
    }

    /** Returns the error for a write that was appended but not committed when leadership was lost. */
    public Failure lost() {
        return Failure.of(
                        ErrorReason.LEADERSHIP_LOST,
                        "this broker lost the leadership of " + partition
                                + " while the batch was in flight: it may or may not be written; only an idempotent retry is safe")
                .withLeader(new LeaderAndEpoch(leaderId, term));
    }

    private static Failure noLeader(String message, long retryAfterMs) {
        return Failure.of(ErrorReason.NO_LEADER, message).withRetryAfterMs(retryAfterMs);
    }
}
