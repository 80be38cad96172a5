package dev.balsa.simulation.mutant;

import dev.balsa.simulation.SeedResult;
import dev.balsa.simulation.Simulation;
import dev.balsa.simulation.SimulationOptions;
import java.util.function.LongFunction;

/** Runs one seed inside the mutant's class loader, so its signature uses only platform types. */
public final class SeedProbe implements LongFunction<String> {
    /** A short fault phase: mutants are detected early, and JIT warm-up dominates the run time. */
    private static final SimulationOptions OPTIONS = SimulationOptions.DEFAULT.withSafetyMs(20_000);

    /** @return the result with its violation, empty if there was none */
    @Override
    public String apply(long seed) {
        SeedResult result = Simulation.run(seed, OPTIONS);
        return result.passed() ? "" : result.toString();
    }

    /** Entry point for a JVM with the mutant first on its class path. */
    public static void main(String[] arguments) {
        System.out.println(new SeedProbe().apply(Long.parseLong(arguments[0])));
    }
}
