package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.Relocator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A test of a backup. A copy of a broker's disk, however far it lags, starts on another machine out of the cluster's
 * reach and is recovered by force, either alone or with empty brokers, with which it must become healthy and serve.
 * Then it restarts and can reach the live cluster, which must keep its data and serve while the copy runs.
 */
final class StrayCopy {
    private static final long TIMEOUT_MS = 60_000;
    private static final long POLL_MS = 100;

    private final SimulatedClientContext context;
    private final List<SimulatedMachine> machines;
    private final SimulatedMachine original;

    /** The copy and the empty brokers, in the order of their ids. */
    private final List<SimulatedMachine> site = new ArrayList<>();

    StrayCopy(SimulatedClientContext context, List<SimulatedMachine> machines, SimulatedMachine original) {
        this.context = context;
        this.machines = machines;
        this.original = original;
    }

    /** @param contactMs how long the copy can reach the cluster before the cluster is probed */
    void run(long contactMs, Runnable done) {
        await(() -> original.image().topic(ServiceProbe.TOPIC) != null, () -> "the original has no metadata", () -> {
            SimulatedMachine copy = original.copy();
            recover(copy, () -> meetCluster(copy, contactMs, done));
        });
    }

    private void recover(SimulatedMachine copy, Runnable then) {
        // A broker that is being decommissioned hosts no new replica, so its recovery asks for empty brokers.
        boolean isLeaving = machines.stream()
                .anyMatch(machine -> machine.image().membership().isDecommissioning(copy.id()));
        boolean isAlone = context.world().random("stray-copy").chance(0.5) && !isLeaving;
        for (SimulatedMachine machine : isAlone ? List.of(original) : machines) {
            site.add(machine.id() == copy.id() ? copy : machine.emptyTwin());
        }
        if (original.hasStore()) {
            // The copy has the cluster's id, so it would delete the cluster's objects.
            Bucket bucket = original.store().bucket().copy();
            site.forEach(machine -> machine.connect(bucket));
        }
        forEachLink(context.network()::cut);
        site.forEach(SimulatedMachine::start);
        SimulatedClientContext clients = context.on(site);
        SimulatedClientProcess process = clients.newProcess();
        SimulatedAdmin admin = new SimulatedAdmin(process, context.workload(), site);
        if (isAlone) {
            admin.recoverAlone(copy.id(), context.brokers(), then);
            return;
        }
        Runnable awaitHealth = () -> {
            admin.whenHealthy(false, () -> {
                process.stop();
                probe(clients, "in the healthy copy", then);
            });
            process.start(admin, admin::pauseMs);
        };
        // The copy has the cluster's options, and the workload that would lift its throttle cannot reach it.
        admin.recover(() -> {
            if (copy.image().brokerConfig(copy.id(), Relocator.THROTTLE) == null) {
                awaitHealth.run();
            } else {
                admin.liftThrottle(awaitHealth);
            }
        });
    }

    private void meetCluster(SimulatedMachine copy, long contactMs, Runnable done) {
        context.world().trace().record(copy.host(), "copy", 0, "is recovered and can reach the cluster");
        copy.kill();
        forEachLink(context.network()::heal);
        copy.start();
        after(
                contactMs,
                () -> probe(context, "in the live cluster", () -> {
                    site.forEach(SimulatedMachine::kill);
                    context.world().coverage().count(Invariant.STRAY_COPY);
                    done.run();
                }));
    }

    private void probe(SimulatedClientContext clients, String where, Runnable then) {
        ServiceProbe probe = ServiceProbe.start(clients);
        await(probe::isDone, () -> probe.lastFailure() + " " + where, then);
    }

    private void await(BooleanSupplier condition, Supplier<String> obstacle, Runnable then) {
        await(condition, obstacle, context.world().nowMs() + TIMEOUT_MS, then);
    }

    private void await(BooleanSupplier condition, Supplier<String> obstacle, long deadlineMs, Runnable then) {
        machines.forEach(SimulatedMachine::checkQuarantine);
        if (condition.getAsBoolean()) {
            then.run();
        } else if (context.world().nowMs() > deadlineMs) {
            throw Invariant.STRAY_COPY.violation("After " + TIMEOUT_MS + " ms, " + obstacle.get());
        } else {
            after(POLL_MS, () -> await(condition, obstacle, deadlineMs, then));
        }
    }

    private void forEachLink(BiConsumer<Integer, Integer> action) {
        for (SimulatedMachine stray : site) {
            for (SimulatedMachine live : machines) {
                action.accept(stray.host(), live.host());
                action.accept(live.host(), stray.host());
            }
        }
    }

    private void after(long delayMs, Runnable task) {
        context.world().queue().in(SimulatedRun.us(delayMs), task);
    }
}
