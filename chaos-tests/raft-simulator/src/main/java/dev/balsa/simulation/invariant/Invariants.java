package dev.balsa.simulation.invariant;

import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.oracle.CommittedLog;
import java.util.List;

/** Creates all invariant checkers. */
public final class Invariants {
    private Invariants() {}

    /**
     * Register the result as observers after {@code committed}. The client histories check the client-facing
     * invariants.
     */
    public static List<ClusterObserver> of(SimCluster cluster, CommittedLog committed) {
        LeaderCompleteness completeness = new LeaderCompleteness(cluster, committed);
        CommitNeedsDurableMajority majority = new CommitNeedsDurableMajority(cluster);
        DenseOffsets offsets = new DenseOffsets(committed);
        committed.addListener(completeness);
        committed.addListener(majority);
        committed.addListener(offsets);
        return List.of(
                new ElectionSafety(),
                new OneVotePerTerm(),
                new LeaderAppendOnly(),
                new LogMatching(),
                completeness,
                new StateMachineSafety(committed),
                new CommitMonotonic(committed),
                majority,
                new CommittedNotTruncated(committed),
                new PersistBeforeSend(cluster),
                offsets,
                new LogStart(cluster.context(), committed),
                new ConfigurationChanges(committed),
                new IndexOrder(),
                new LeaseRenewal(cluster.context()),
                new DeferralBounds(cluster.context()));
    }
}
