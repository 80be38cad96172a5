package dev.balsa.chaos.simulated;

/**
 * Runs tasks on the calling thread. Needed for tasks whose caller blocks, which would deadlock a single-threaded
 * simulation.
 */
final class InlineExecutor extends ThreadlessExecutor {
    @Override
    public void execute(Runnable task) {
        task.run();
    }
}
