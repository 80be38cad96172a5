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

    private final EventQueue queue;
    private final int host;
    private final EventRunner runner;
    private List<Runnable> deferred = new ArrayList<>();
    private boolean isFrozen;
    private boolean isDead;

    /** @param host the number of the process's machine */
    SimulatedProcess(EventQueue queue, int host, EventRunner runner) {
        this.queue = queue;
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

    boolean isFrozen() {
        return isFrozen;
    }

    boolean isDead() {
        return isDead;
    }

    /** Runs an event of this process later, unless it is dead by then. */
    void in(long delayUs, Runnable event) {
        if (!isDead) {
            queue.in(delayUs, () -> now(event));
        }
    }

    private void now(Runnable event) {
        if (isDead) {
            return;
        }
        if (isFrozen) {
            deferred.add(event);
        } else {
            runner.run(event);
        }
    }

    void freeze() {
        isFrozen = true;
    }

    void thaw() {
        isFrozen = false;
        List<Runnable> waiting = deferred;
        deferred = new ArrayList<>();
        waiting.forEach(event -> in(0, event));
    }

    void die() {
        isDead = true;
        deferred = new ArrayList<>();
    }
}
