package dev.balsa.cli.simulate;

import dev.balsa.cli.Terminal;
import java.nio.file.Path;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** Extension point for full-cluster simulation, implemented by the module that contains the checkers. */
@FunctionalInterface
public interface ClusterSimulation {
    /**
     * Parameters of a simulation run.
     *
     * @param from first seed
     * @param seeds number of seeds
     * @param nodes brokers of each cluster, 0 to let the seed decide
     * @param threads seeds to run in parallel
     * @param operatorFaults whether to add operator faults and crashes during bootstrap
     * @param isReplay whether a single seed is replayed
     * @param onlyFaults ids of the faults to keep in a replay; null for all
     * @param history output file for the history of a replay; null for none
     * @param verbose every event of a replay, otherwise a line for every seed
     */
    record Request(
            long from,
            int seeds,
            int nodes,
            int threads,
            boolean operatorFaults,
            boolean isReplay,
            @Nullable SortedSet<Integer> onlyFaults,
            @Nullable Path history,
            boolean verbose) {}

    /** @return the exit code */
    int run(Request request, Terminal terminal) throws InterruptedException;
}
