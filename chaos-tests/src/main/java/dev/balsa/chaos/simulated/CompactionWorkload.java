package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.FinalKeyReader;
import java.util.List;

/** The final read of the compacted topics. Their writers and scanners belong to the {@link RecordWorkload}. */
record CompactionWorkload(SimulatedCluster cluster, CompactionLoad load) implements Workload {
    @Override
    public void check() {
        Clients clients = new Clients(cluster.context());
        boolean isPaused = cluster.world()
                .coverage()
                .allows(Allowance.EXPIRY_PAUSED, !cluster.clocks().canAwaitExpiry());
        List<FinalKeyReader> readers = load.finalReaders(isPaused).stream()
                .map(reader -> clients.start(reader, 1, 1).get())
                .toList();
        cluster.waiter()
                .until(
                        Invariant.COMPACTION,
                        () -> readers.stream().allMatch(FinalKeyReader::isDone),
                        () -> "a replica is not fully compacted");
        clients.stop();
    }
}
