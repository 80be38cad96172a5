package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import java.util.Map;

/** Checks that a cluster that reports itself healthy between faults completes a {@link ServiceProbe}. */
final class ServiceOracle implements Workload {
    private static final long TIMEOUT_MS = 15_000;
    private static final long POLL_MS = 50;

    private final SimulatedCluster cluster;
    private final SimulatedClientContext context;
    private final SimulatedInjector injector;

    /** The number of faults that had begun before the last probe. */
    private int probedAfterFaults;

    private boolean isProbing;

    ServiceOracle(SimulatedCluster cluster, SimulatedInjector injector) {
        this.cluster = cluster;
        this.context = cluster.context();
        this.injector = injector;
    }

    @Override
    public void setUp() {
        cluster.createTopic(cluster.main().withTopic(ServiceProbe.TOPIC, 1), Map.of());
    }

    /** Waits until a probe has succeeded since the last fault. */
    @Override
    public void stop() {
        cluster.waiter()
                .until(
                        Invariant.HEALTHY_SERVES,
                        () -> !isProbing && probedAfterFaults == injector.begunFaults(),
                        () -> "the cluster has not been healthy");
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
            if (probe.isDone()) {
                context.world().coverage().count(Invariant.HEALTHY_SERVES);
                context.world().coverage().allows(Allowance.RETRY_IN_HEALTHY_CLUSTER, probe.hasRetried());
            }
            probe.cancel();
            isProbing = false;
        } else if (context.world().nowMs() > healthyMs + TIMEOUT_MS) {
            throw Invariant.HEALTHY_SERVES.violation("The cluster reported itself healthy at " + healthyMs + " ms, but "
                    + TIMEOUT_MS + " ms later, without a fault, " + probe.lastFailure());
        } else {
            context.world().queue().in(SimulatedRun.us(POLL_MS), () -> watch(probe, healthyMs));
        }
    }
}
