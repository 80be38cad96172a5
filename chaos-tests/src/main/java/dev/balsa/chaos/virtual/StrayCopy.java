package dev.balsa.chaos.virtual;

import dev.balsa.simulation.engine.InvariantViolation;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * A test of a backup: a copy of a broker's disk starts on another machine, out of the cluster's reach, and is recovered by
 * force. Then it restarts and can reach the cluster, which must keep its data and complete a {@link ServiceProbe} while
 * the copy runs.
 */
final class StrayCopy {
    private static final long TIMEOUT_MS = 60_000;
    private static final long POLL_MS = 100;

    private final VirtualClientContext context;
    private final List<VirtualMachine> machines;
    private final VirtualMachine copy;
    private final int host;

    StrayCopy(VirtualClientContext context, List<VirtualMachine> machines, VirtualMachine original) {
        this.context = context;
        this.machines = machines;
        this.copy = original.copy();
        this.host = Hosts.FIRST_COPY + original.id();
    }

    /** @param contactMs how long the copy can reach the cluster before the probe starts */
    void run(long contactMs, Runnable done) {
        forEachLink(context.network()::cut);
        copy.start();
        VirtualClientProcess process = new VirtualClientContext(
                        context.world(), context.network(), context.workload(), List.of(host), 1)
                .newProcess();
        new VirtualAdmin(process, context.workload(), List.of())
                .recoverAlone(copy.id(), context.brokers(), () -> meetCluster(contactMs, done));
    }

    private void meetCluster(long contactMs, Runnable done) {
        context.world().trace().record(host, "copy", 0, "is recovered and can reach the cluster");
        copy.kill();
        forEachLink(context.network()::heal);
        copy.start();
        after(contactMs, () -> awaitService(ServiceProbe.start(context), context.world().nowMs() + TIMEOUT_MS, done));
    }

    private void awaitService(ServiceProbe probe, long deadlineMs, Runnable done) {
        machines.forEach(VirtualMachine::checkQuarantine);
        if (probe.isDone()) {
            copy.kill();
            done.run();
        } else if (context.world().nowMs() > deadlineMs) {
            throw new InvariantViolation(
                    "stray-copy", "While a recovered copy ran for " + TIMEOUT_MS + " ms, " + probe.lastFailure());
        } else {
            after(POLL_MS, () -> awaitService(probe, deadlineMs, done));
        }
    }

    private void forEachLink(BiConsumer<Integer, Integer> action) {
        for (VirtualMachine machine : machines) {
            action.accept(host, machine.id());
            action.accept(machine.id(), host);
        }
    }

    private void after(long delayMs, Runnable task) {
        context.world().queue().in(VirtualRun.us(delayMs), task);
    }
}
