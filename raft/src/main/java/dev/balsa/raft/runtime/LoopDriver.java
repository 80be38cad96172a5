package dev.balsa.raft.runtime;

import java.lang.System.Logger.Level;

/** Runs an event loop on a single thread whenever work is queued or a tick is due. */
sealed interface LoopDriver permits ThreadLoopDriver, ExecutorLoopDriver {
    /** Call once. Work queued earlier is preserved. */
    void start(GroupLoop loop);

    /** Called from any thread after enqueuing work. Never runs the loop inline, and is cheap while the loop is busy. */
    void wake();

    /** Waits for the loop's last iteration, unless called on its own thread. Idempotent. */
    void stop();

    /** Fails the host. Otherwise the groups of a dead loop would appear reachable to their peers forever. */
    static void reportFailure(Throwable cause, HostFailureListener failures) {
        String message = "the event loop on " + Thread.currentThread().getName() + " died";
        System.getLogger(LoopDriver.class.getName()).log(Level.ERROR, message, cause);
        failures.onHostFailed(message + ": " + cause);
    }
}
