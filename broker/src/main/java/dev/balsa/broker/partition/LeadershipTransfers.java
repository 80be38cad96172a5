package dev.balsa.broker.partition;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.TransferFailure;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.TransferCallback;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Starts Raft leadership transfers and maps their failures to API errors. Event loop only. */
final class LeadershipTransfers {
    private static final long RETRY_MS = 200;

    private LeadershipTransfers() {}

    static void begin(
            RaftGroup group,
            PartitionLeadership leadership,
            PartitionId partition,
            OptionalInt toBroker,
            IntConsumer done,
            Consumer<Failure> failed) {
        if (!leadership.isLeader()) {
            failed.accept(leadership.notLeader());
            return;
        }
        RaftStatus status = group.status();
        if (toBroker.isPresent() && toBroker.getAsInt() == status.self().brokerId()) {
            done.accept(status.term());
            return;
        }
        ReplicaId target = toBroker.isPresent() ? voterOn(status, toBroker.getAsInt()) : null;
        if (toBroker.isPresent() && target == null) {
            failed.accept(Failure.of(
                    ErrorReason.UNKNOWN_BROKER,
                    "broker " + toBroker.getAsInt() + " has no voter of " + partition + "; its voters are on brokers "
                            + status.configuration().voters().stream()
                                    .map(ReplicaId::brokerId)
                                    .toList()));
            return;
        }
        // The target would ignore TimeoutNow, and each attempt would cost an election.
        if (group.peers().stream().anyMatch(peer -> peer.replica().equals(target) && !peer.mayLead())) {
            failed.accept(Failure.of(
                            ErrorReason.QUORUM_LOST,
                            "broker " + toBroker.getAsInt() + " cannot lead " + partition
                                    + " while its disk is full or slow, or its replica is incomplete; see"
                                    + " `balsa cluster health`")
                    .withRetryAfterMs(RETRY_MS));
            return;
        }
        group.transfer(target, CampaignReason.OPERATOR, new TransferCallback() {
            @Override
            public void onTransferred(int term) {
                done.accept(term);
            }

            @Override
            public void onFailed(TransferFailure reason) {
                failed.accept(failure(reason, leadership, partition));
            }
        });
    }

    private static @Nullable ReplicaId voterOn(RaftStatus status, int brokerId) {
        return status.configuration().voters().stream()
                .filter(voter -> voter.brokerId() == brokerId)
                .findFirst()
                .orElse(null);
    }

    private static Failure failure(TransferFailure reason, PartitionLeadership leadership, PartitionId partition) {
        return switch (reason) {
            case NOT_LEADER, LEADERSHIP_LOST, HALTED -> leadership.notLeader();
            case ALREADY_TRANSFERRING ->
                Failure.of(ErrorReason.THROTTLED, "leadership of " + partition + " is already being transferred")
                        .withRetryAfterMs(RETRY_MS);
            case NO_SUCH_TARGET ->
                Failure.of(
                        ErrorReason.TOO_FEW_BROKERS,
                        partition + " has no other reachable voter; see balsa topic describe");
            case TIMED_OUT ->
                Failure.of(
                                ErrorReason.QUORUM_LOST,
                                "no other voter of " + partition
                                        + " caught up or took over in time; this broker remains the leader")
                        .withRetryAfterMs(RETRY_MS);
        };
    }
}
