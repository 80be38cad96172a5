package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.InvariantViolation;

/** Checks that a cluster that reports itself healthy between faults completes a {@link ServiceProbe}. */
final class ServiceOracle {
    private static final long TIMEOUT_MS = 15_000;
    private static final long POLL_MS = 50;

    private final SimulatedClientContext context;
    private final SimulatedInjector injector;

    /** The number of faults that had begun before the last probe. */
    private int probedAfterFaults;

    private boolean isProbing;

    ServiceOracle(SimulatedClientContext context, SimulatedInjector injector) {
        this.context = context;
        this.injector = injector;
    }

    /** Whether a probe has succeeded since the last fault. */
    boolean isSatisfied() {
        return !isProbing && probedAfterFaults == injector.begunFaults();
    }

    void onHealthy() {
        if (!isProbing && injector.isIdle() && probedAfterFaults != injector.begunFaults()) {
            isProbing = true;
            probedAfterFaults = injector.begunFaults();
            watch(ServiceProbe.start(context), context.world().nowMs());
        }
    }

    private void watch(ServiceProbe probe, long healthyMs) {
        if (probe.isDone() || probedAfterFaults != injector.begunFaults()) {
            probe.cancel();
            isProbing = false;
        } else if (context.world().nowMs() > healthyMs + TIMEOUT_MS) {
            throw new InvariantViolation(
                    "healthy-serves",
                    "The cluster reported itself healthy at " + healthyMs + " ms, but " + TIMEOUT_MS
                            + " ms later, without a fault, " + probe.lastFailure());
        } else {
            context.world().queue().in(SimulatedRun.us(POLL_MS), () -> watch(probe, healthyMs));
        }
    }
}
