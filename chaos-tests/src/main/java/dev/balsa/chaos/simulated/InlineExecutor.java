package dev.balsa.chaos.simulated;

/**
 * Runs tasks on the calling thread. Needed for tasks whose caller blocks, which would deadlock a single-threaded
 * simulation.
 */
final class InlineExecutor extends ThreadlessExecutor {
    /** The lock keeps a task from pausing: the next one would overtake it, which the real thread does not allow. */
    @Override
    public synchronized void execute(Runnable task) {
        task.run();
    }
}
