package dev.balsa.raft.core;

import dev.balsa.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/** Rejects requests on a replica that is not the leader, so that every request gets a result. */
final class RequestRejections {
    private RequestRejections() {}

    static void notLeader(Input.Request request, @Nullable ReplicaId leader, Effects out) {
        long token = request.token();
        out.addResult(
                switch (request) {
                    case Input.Propose _ -> new Effects.Result.Rejected(token, RejectReason.NOT_LEADER, leader);
                    case Input.ReadIndex _ -> new Effects.Result.ReadFailed(token, RejectReason.NOT_LEADER, leader);
                    case Input.Transfer _ -> new Effects.Result.TransferFailed(token, TransferFailure.NOT_LEADER);
                    case Input.ChangeMembership _ ->
                        new Effects.Result.ChangeRejected(token, ChangeRejectReason.NOT_LEADER);
                });
    }

    static void halted(Input.Request request, Effects out) {
        long token = request.token();
        out.addResult(
                switch (request) {
                    case Input.Propose _ -> new Effects.Result.Rejected(token, RejectReason.HALTED, null);
                    case Input.ReadIndex _ -> new Effects.Result.ReadFailed(token, RejectReason.HALTED, null);
                    case Input.Transfer _ -> new Effects.Result.TransferFailed(token, TransferFailure.HALTED);
                    case Input.ChangeMembership _ ->
                        new Effects.Result.ChangeRejected(token, ChangeRejectReason.HALTED);
                });
    }
}
