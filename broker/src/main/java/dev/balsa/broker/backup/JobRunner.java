package dev.balsa.broker.backup;

import java.util.concurrent.CompletableFuture;

/** Runs one job during one term of the active controller. Called on the control thread. */
public interface JobRunner {
    /**
     * Continues from {@link RunningJob#stored}. Until the job has ended, it is called again, with backoff, whenever the
     * future completes. A failure shows as the job's error.
     */
    CompletableFuture<Void> run();

    /** Called once the job or the term has ended, possibly during a run. */
    default void stop() {}
}
