package dev.balsa.simulation.cluster;

import dev.balsa.raft.deferral.DeferralLimits;
import dev.balsa.simulation.engine.Counters;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.engine.Trace;
import java.util.List;

/**
 * State shared by all components of one simulation.
 *
 * @param marks hit counts of rare branches in the core
 * @param rareStates hit counts by {@link RareState} label
 * @param observers notified in list order
 */
public record SimContext(
        long seed,
        Environment environment,
        EventQueue queue,
        Trace trace,
        Counters marks,
        Counters rareStates,
        List<ClusterObserver> observers) {

    Randomness stream(String purpose) {
        return Randomness.stream(seed, purpose);
    }

    /** Whether the seed's group uses liveness sessions, as all groups of a broker do, or only heartbeats. */
    public boolean usesSessions() {
        return seed % 3 != 1;
    }

    /** Whether the clients pause for most of the fault phase. */
    public boolean hasIdlePeriods() {
        return seed % 3 == 0;
    }

    /** In half of the seeds a whole tick, so that appends are also deferred on the slower networks and disks. */
    public DeferralLimits deferralLimits() {
        return seed % 2 == 0 ? DeferralLimits.DEFAULT : new DeferralLimits(Environment.TICK_US * 1_000);
    }

    public void reached(RareState state) {
        rareStates.add(state.label());
    }
}
