package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.RunningJob;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.Backoff;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Repeats the tasks of a job through outages, for as long as the job runs. */
final class RetriedTasks extends RestoreTasks {
    /** A single bad response of the store must not end a restore. */
    private static final int MAX_PERMANENT_FAILURES = 5;

    private static final long MIN_DELAY_MS = 50;
    private static final long MAX_DELAY_MS = 2_000;

    private final RunningJob job;
    private final MetadataSource metadata;

    RetriedTasks(RestoreDependencies dependencies, RunningJob job) {
        super(dependencies, job.stored(), !job.stored().getRestore().getDryRun());
        this.job = job;
        this.metadata = dependencies.metadata();
    }

    /** Whether waiting, or starting a broker or the store, would not help. */
    static boolean isPermanent(Failure failure) {
        return switch (failure.reason()) {
            case TOO_FEW_BROKERS, OBJECT_STORE_NOT_CONFIGURED -> false;

            default -> !failure.reason().isRetriable() && failure.reason().isDefinite();
        };
    }

    @Override
    <T> CompletableFuture<T> run(Futures.Start<T> task) {
        var result = new CompletableFuture<T>();
        attempt(task, result, 0, 0);
        return result;
    }

    private <T> void attempt(Futures.Start<T> task, CompletableFuture<T> result, int retries, int permanentFailures) {
        long delayMs = retries == 0 ? 0 : Backoff.exponential(MIN_DELAY_MS, MAX_DELAY_MS, retries);
        var _ = job.delay(delayMs)
                .thenCompose(_ -> start(task))
                .whenCompleteAsync(
                        (value, error) -> {
                            if (error == null) {
                                job.progressed();
                                result.complete(value);
                                return;
                            }
                            Failure failure = Futures.failure(error);
                            int failures = permanentFailures + (isPermanent(failure) ? 1 : 0);
                            if (!job.isActive() || failures == MAX_PERMANENT_FAILURES) {
                                result.completeExceptionally(error);
                                return;
                            }
                            // Short waits, as for an election, are normal.
                            if (delayMs >= MAX_DELAY_MS / 4) {
                                job.retrying(Optional.of(failure.message()));
                            }
                            attempt(task, result, retries + 1, failures);
                        },
                        job.executor());
    }

    /** A recovery may have lost the record of later steps, after which this one must not be repeated. */
    private <T> CompletableFuture<T> start(Futures.Start<T> task) {
        return job.stored().getFencedDirectories() == metadata.image().fenced().size()
                ? Futures.attempt(task)
                : Futures.failed(
                        ErrorReason.INVALID_REQUEST,
                        "a forced recovery has interrupted the restore, so its topics and offsets may be incomplete;"
                                + " unless they are in use, delete the topics and restore again");
    }
}
