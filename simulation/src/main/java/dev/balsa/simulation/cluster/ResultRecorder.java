package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RejectReason;

/** Records a core's request results in the trace and the rare state counters. */
final class ResultRecorder {
    private ResultRecorder() {}

    static void record(SimContext context, int node, Effects.Result result) {
        switch (result) {
            case Effects.Result.Proposed p -> context.trace().count(node, "proposed", p.firstIndex());
            case Effects.Result.Rejected r ->
                context.reached(
                        r.reason() == RejectReason.OVERLOADED
                                ? RareState.PROPOSAL_OVERLOADED
                                : RareState.PROPOSAL_REJECTED);
            case Effects.Result.ReadReady r -> {
                context.trace().count(node, "readable", r.index());
                context.reached(RareState.READ_CONFIRMED);
            }
            case Effects.Result.ReadFailed _ -> context.reached(RareState.READ_NOT_CONFIRMED);
            case Effects.Result.Transferred t -> {
                context.trace().record(node, "transfer", t.term(), t);
                context.reached(RareState.LEADERSHIP_TRANSFERRED);
            }
            case Effects.Result.TransferFailed t -> {
                context.trace().record(node, "aborted", t.token(), t);
                context.reached(RareState.TRANSFER_FAILED);
            }
            case Effects.Result.ChangeAppended c -> context.trace().record(node, "change", c.index(), c);
            case Effects.Result.ChangeRejected c -> {
                context.trace().record(node, "rejected", c.reason().name().hashCode(), c);
                context.reached(RareState.CONFIGURATION_REJECTED);
            }
        }
    }
}
