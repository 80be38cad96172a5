package dev.balsa.simulation.workload;

import dev.balsa.simulation.cluster.Environment;
import dev.balsa.simulation.cluster.SimContext;
import dev.balsa.simulation.engine.Randomness;

/** Pauses the clients for most of the fault phase, so that faults hit a group that is quiescent or about to change. */
public final class IdlePeriods {
    /** The fraction of idle periods in which reads continue, each of which wakes the group briefly. */
    private static final double READ_SHARE = 0.25;

    private IdlePeriods() {}

    public static void schedule(SimContext context, Clients clients, Readers readers) {
        Randomness random = Randomness.stream(context.seed(), "idle periods");
        long electionUs = context.environment().settings().electionTicksMin() * Environment.TICK_US;
        long endUs = context.environment().safetyUs();
        long fromUs = random.between(0, 3 * electionUs);
        while (fromUs < endUs) {
            long untilUs = Math.min(endUs, fromUs + random.between(electionUs, 10 * electionUs));
            boolean pausesReads = !random.chance(READ_SHARE);
            context.queue().in(fromUs, () -> {
                clients.pause();
                readers.setPaused(pausesReads);
            });
            context.queue().in(untilUs, () -> {
                clients.resume();
                readers.setPaused(false);
            });
            fromUs = untilUs + random.between(Environment.TICK_US, 3 * electionUs);
        }
    }
}
