package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.WorkloadContext;
import java.util.List;

/**
 * State shared by the simulated clients.
 *
 * @param brokers all broker ids
 */
record SimulatedClientContext(
        SimulatedWorld world, SimulatedNetwork network, WorkloadContext workload, List<Integer> brokers) {
    /** Returns the context of clients of another cluster. */
    SimulatedClientContext on(List<SimulatedMachine> others) {
        return new SimulatedClientContext(
                world,
                network,
                workload,
                others.stream().map(SimulatedMachine::host).toList());
    }

    SimulatedClientProcess newProcess() {
        return new SimulatedClientProcess(this, workload.processes().getAndIncrement());
    }
}
