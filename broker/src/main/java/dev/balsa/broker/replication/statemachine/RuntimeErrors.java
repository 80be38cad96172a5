package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;

/**
 * The errors that the runtime returns to clients.
 *
 * @param name of the state machine, such as "controller"
 */
record RuntimeErrors(String name) {
    private static final long RETRY_MS = 200;
    private static final long TRANSFER_RETRY_MS = 50;

    Failure noLeader() {
        return retriable(ErrorReason.NO_LEADER, "has no leader at the moment; retry shortly")
                .withLeader(LeaderAndEpoch.UNKNOWN);
    }

    Failure overloaded() {
        return retriable(ErrorReason.THROTTLED, "is overloaded; nothing was written, retry shortly");
    }

    Failure overShare(String owner) {
        return retriable(
                ErrorReason.THROTTLED,
                "has as many pending requests of " + owner
                        + " as its fair share allows; nothing was written, send fewer at once");
    }

    Failure noQuorum() {
        return retriable(ErrorReason.QUORUM_LOST, "cannot reach a quorum; check that a majority of its replicas is up");
    }

    Failure commitTimeout() {
        return error(ErrorReason.COMMIT_TIMEOUT, "did not commit the request in time; its outcome is unknown");
    }

    Failure leadershipLost() {
        return error(ErrorReason.LEADERSHIP_LOST, "changed while the request was in flight; its outcome is unknown");
    }

    Failure rejected(RejectReason reason) {
        return switch (reason) {
            case NOT_LEADER, HALTED -> noLeader();
            case TRANSFERRING -> noLeader().withRetryAfterMs(TRANSFER_RETRY_MS);
            case OVERLOADED -> noQuorum();
            case DISK_FULL ->
                retriable(ErrorReason.DISK_FULL, "is out of disk space; free space on its brokers and retry");
        };
    }

    private Failure retriable(ErrorReason reason, String problem) {
        return error(reason, problem).withRetryAfterMs(RETRY_MS);
    }

    private Failure error(ErrorReason reason, String problem) {
        return Failure.of(reason, "the " + name + " " + problem);
    }
}
