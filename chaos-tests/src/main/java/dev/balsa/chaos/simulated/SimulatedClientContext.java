package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.WorkloadContext;
import java.util.List;

/**
 * State shared by the simulated clients.
 *
 * @param brokers all broker ids
 * @param slowdown multiplier for the pauses between a client's turns
 */
record SimulatedClientContext(
        SimulatedWorld world, SimulatedNetwork network, WorkloadContext workload, List<Integer> brokers, int slowdown) {
    SimulatedClientProcess newProcess() {
        return new SimulatedClientProcess(this, workload.processes().getAndIncrement());
    }
}
