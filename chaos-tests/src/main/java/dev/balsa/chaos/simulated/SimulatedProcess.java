package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.EventQueue;
import java.util.ArrayList;
import java.util.List;

/**
 * A simulated process, whose work consists of events. Events are deferred while it is frozen and dropped once it is
 * dead.
 */
final class SimulatedProcess {
    /** Runs the events of a process. */
    interface EventRunner {
        /** Runs one event. An exception fails the run, unless the implementation treats it as a process crash. */
        void run(Runnable event);
    }

    private static final String NETWORK_THREAD = "balsa-net";

    private final EventQueue queue;
    private final SimulatedCpu cpu;
    private final int host;
    private final EventRunner runner;
    private List<Runnable> deferred = new ArrayList<>();
    private boolean isFrozen;
    private boolean isDead;

    /** @param host the number of the process's machine */
    SimulatedProcess(EventQueue queue, int host, EventRunner runner) {
        this.queue = queue;
        this.cpu = new SimulatedCpu(queue);
        this.host = host;
        this.runner = runner;
    }

    /** Creates a process that runs its events directly, with no follow-up work. */
    static SimulatedProcess plain(EventQueue queue, int host) {
        return new SimulatedProcess(queue, host, Runnable::run);
    }

    int host() {
        return host;
    }

    SimulatedCpu cpu() {
        return cpu;
    }

    boolean isFrozen() {
        return isFrozen;
    }

    boolean isDead() {
        return isDead;
    }

    /** Runs an event on the network thread later, unless the process is dead by then. */
    void in(long delayUs, Runnable event) {
        in(NETWORK_THREAD, delayUs, event);
    }

    /** Runs an event on a thread, once the process's clock has advanced by the delay and the thread gets the CPU. */
    void in(String thread, long delayUs, Runnable event) {
        if (!isDead) {
            queue.in(delayUs == 0 ? 0 : cpu.aheadUs() + delayUs, () -> now(thread, event));
        }
    }

    private void now(String thread, Runnable event) {
        if (isDead) {
            return;
        }
        if (isFrozen) {
            deferred.add(() -> in(thread, 0, event));
        } else if (cpu.isLimited()) {
            cpu.submit(thread, () -> runner.run(event));
        } else {
            runner.run(event);
        }
    }

    void freeze() {
        isFrozen = true;
        cpu.suspend();
    }

    void thaw() {
        isFrozen = false;
        List<Runnable> waiting = deferred;
        deferred = new ArrayList<>();
        waiting.forEach(Runnable::run);
        cpu.resume();
    }

    void die() {
        isDead = true;
        cpu.dropTasks();
        deferred = new ArrayList<>();
    }
}
