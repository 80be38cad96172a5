package dev.balsa.broker.server;

import dev.balsa.broker.limit.HeapBudget;

/**
 * The numbers of threads in the pools of {@link BrokerThreads} that grow with the machine, up to one per two cores. A
 * thread that handles records may hold a copy of the largest batch that no budget counts, so these also need heap.
 *
 * @param reads in each of the two pools that read segments
 */
record PoolSizes(int calls, int responses, int validation, int reads) {
    private static final int MAX_THREADS = 8;

    static PoolSizes of(int cores, HeapBudget heap) {
        int byCores = Math.min(cores / 2, MAX_THREADS);
        int units = heap.workingMemoryUnits();
        return new PoolSizes(
                /* calls= */ Math.max(byCores, 2),
                /* responses= */ Math.clamp(byCores, 1, units),
                /* validation= */ Math.clamp(byCores, 1, 4 * units),
                /* reads= */ Math.clamp(byCores, 2, 2 * units));
    }
}
