package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.RawClient;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Client processes that are stopped and restarted together. */
final class Clients {
    private final SimulatedClientContext context;
    private final List<Slot<?>> slots = new ArrayList<>();
    private boolean isStopped;

    Clients(SimulatedClientContext context) {
        this.context = context;
    }

    /** Starts a client that pauses for a time in this range before each iteration. Returns its current incarnation. */
    <C extends RawClient> Supplier<C> start(
            Function<? super SimulatedClientProcess, C> factory, long minPauseMs, long maxPauseMs) {
        Slot<C> slot = new Slot<>(factory, minPauseMs, maxPauseMs);
        slots.add(slot);
        slot.start();
        return () -> Objects.requireNonNull(slot.client);
    }

    /** Crashes one client, and replaces it after a delay. */
    void crash(int pick, long delayMs) {
        Slot<?> slot = slots.get(pick % slots.size());
        SimulatedClientProcess next = slot.crash();
        context.world().queue().in(SimulatedRun.us(delayMs), () -> {
            if (!isStopped && next.equals(slot.process)) {
                slot.start();
            }
        });
    }

    /** Replaces every client with a new one. */
    void restart() {
        for (Slot<?> slot : slots) {
            slot.crash();
            slot.start();
        }
    }

    /** Starts no more iterations. Operations in flight run to completion. */
    void stop() {
        isStopped = true;
        slots.forEach(slot -> slot.process.stop());
    }

    /** Returns the host numbers of the current clients. */
    List<Integer> hosts() {
        return slots.stream().map(slot -> slot.process.host()).toList();
    }

    private final class Slot<C extends RawClient> {
        private final Function<? super SimulatedClientProcess, C> factory;
        private final long minPauseMs;
        private final long maxPauseMs;
        private SimulatedClientProcess process = context.newProcess();
        private @Nullable C client;

        Slot(Function<? super SimulatedClientProcess, C> factory, long minPauseMs, long maxPauseMs) {
            this.factory = factory;
            this.minPauseMs = minPauseMs;
            this.maxPauseMs = maxPauseMs;
        }

        void start() {
            Randomness random = process.random();
            client = factory.apply(process);
            process.start(client, () -> random.between(minPauseMs, maxPauseMs));
        }

        /** Returns the process of the replacement, which is not started yet. */
        SimulatedClientProcess crash() {
            process.crash();
            process = context.newProcess();
            return process;
        }
    }
}
