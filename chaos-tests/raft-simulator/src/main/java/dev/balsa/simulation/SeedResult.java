package dev.balsa.simulation;

import dev.balsa.simulation.fault.FaultPlan;
import java.util.Locale;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The result of one seed.
 *
 * @param events simulation steps
 * @param commits entries committed
 * @param acked client attempts acknowledged
 * @param faults planned faults that were actually injected
 * @param traceHash identical for the same seed and options, in any JVM
 * @param marks hit counts of rare branches in the core
 * @param rareStates hit counts of externally observed rare states
 * @param plan the fault plan
 * @param violation null if the seed passed
 */
public record SeedResult(
        long seed,
        int voters,
        int nodes,
        long events,
        long simulatedMs,
        long commits,
        long acked,
        int faults,
        long traceHash,
        SortedMap<String, Long> marks,
        SortedMap<String, Long> rareStates,
        FaultPlan plan,
        @Nullable Violation violation) {
    public boolean passed() {
        return violation == null;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "seed %d: %d voters of %d nodes, %.1f s simulated, %d events, %d commits, %d acked, %d faults, hash %016x, %s",
                seed,
                voters,
                nodes,
                simulatedMs / 1e3,
                events,
                commits,
                acked,
                faults,
                traceHash,
                violation == null ? "passed" : violation);
    }
}
