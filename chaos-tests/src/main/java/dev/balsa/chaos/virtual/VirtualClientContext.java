package dev.balsa.chaos.virtual;

import dev.balsa.chaos.workload.WorkloadContext;
import java.util.List;

/**
 * State shared by the simulated clients.
 *
 * @param brokers all broker ids
 * @param slowdown multiplier for the pauses between a client's turns
 */
record VirtualClientContext(
        VirtualWorld world, VirtualNetwork network, WorkloadContext workload, List<Integer> brokers, int slowdown) {
    VirtualClientProcess newProcess() {
        return new VirtualClientProcess(this, workload.processes().getAndIncrement());
    }
}
