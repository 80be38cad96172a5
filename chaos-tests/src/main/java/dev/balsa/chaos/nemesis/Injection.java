package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.net.Undo;
import dev.balsa.chaos.plan.Fault;
import java.io.IOException;
import java.util.List;

/** Injects faults into brokers. Thread-safe; faults may overlap. */
@FunctionalInterface
public interface Injection {
    /**
     * @param id the fault's id in the plan
     * @param durationMs time until the fault will be healed
     * @param brokers the target broker ids
     * @return the action that heals the fault
     */
    Undo inject(int id, Fault fault, long durationMs, List<Integer> brokers) throws IOException, InterruptedException;
}
