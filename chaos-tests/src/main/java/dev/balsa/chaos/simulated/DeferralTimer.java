package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.raft.deferral.BatchTrigger;
import dev.balsa.raft.deferral.DeferralLimits;
import dev.balsa.raft.runtime.MultiRaftHost;

/** Wakes a broker's event loops when their deferred appends are due, as their drivers do, and counts those appends. */
final class DeferralTimer {
    private final SimulatedProcess process;
    private final Coverage coverage;
    private boolean isSet;
    private long timerNanos;
    private long countedAppends;
    private long countedLateBatches;

    DeferralTimer(SimulatedProcess process, Coverage coverage) {
        this.process = process;
        this.coverage = coverage;
    }

    void afterIteration(MultiRaftHost loops) {
        long nowNanos = process.cpu().nowNanos();
        long neverNanos = nowNanos + 2 * DeferralLimits.DEFAULT.maxDelayNanos();
        long dueNanos = loops.deferralDueNanos(neverNanos);
        // What is due already has not run because the loop is stuck or waits for the CPU.
        if (dueNanos != neverNanos && dueNanos > nowNanos && (!isSet || dueNanos < timerNanos)) {
            isSet = true;
            timerNanos = dueNanos;
            // The event loops run after every event of the process.
            process.in(Math.ceilDiv(dueNanos - nowNanos, 1_000), () -> onTimer(dueNanos));
        }
        if (isSet || dueNanos != neverNanos) {
            count(loops);
        }
    }

    private void onTimer(long dueNanos) {
        if (timerNanos == dueNanos) {
            isSet = false;
        }
    }

    private void count(MultiRaftHost loops) {
        long appends = loops.deferredAppends();
        if (appends > countedAppends) {
            long lateBatches = loops.deferredBatches(BatchTrigger.LATE_COMMIT);
            coverage.count(Coverage.Event.APPENDS_DEFERRED, appends - countedAppends);
            coverage.count(Coverage.Event.DEFERRALS_ENDED_BY_LATE_COMMITS, lateBatches - countedLateBatches);
            countedAppends = appends;
            countedLateBatches = lateBatches;
        }
    }
}
