package dev.balsa.raft.deferral;

/** Observes {@link DeferredAppends}, on its thread. */
@FunctionalInterface
public interface DeferralListener {
    /** Called after this many deferred appends, at least one, were sent to one broker. */
    void onBatchSent(BatchTrigger trigger, int appends);
}
