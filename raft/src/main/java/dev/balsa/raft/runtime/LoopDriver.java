package dev.balsa.raft.runtime;

import java.lang.System.Logger.Level;

/** Gives one loop its turns, all on one thread: whenever something was left for it, and when a tick is due. */
sealed interface LoopDriver permits LoopThread, LoopTasks {
    /** Once. What was left for the loop before is not lost. */
    void start(GroupLoop loop);

    /** Any thread, after it has left something to do. Never runs the loop itself, and is cheap while the loop is busy. */
    void wake();

    /** Returns when the loop has had its last turn; on the loop's own thread at once. Any number of times. */
    void stop();

    /** Groups on a dead loop would look alive to their peers' transports for ever: the process has to go. */
    static void reportDeath(Throwable cause, HostFailureListener failures) {
        String what = "the loop on " + Thread.currentThread().getName() + " died";
        System.getLogger(LoopDriver.class.getName()).log(Level.ERROR, what, cause);
        failures.hostFailed(what + ": " + cause);
    }
}
