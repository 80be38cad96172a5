package dev.balsa.broker.server;

import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A broker's executors, apart from event loops, journal and network threads. Idle pool threads time out.
 *
 * @param control runs periodic tasks
 * @param calls runs control RPC handlers; rejects tasks when its queue is full
 * @param responses builds fetch responses; bounded by the limit on pending fetches
 * @param callbacks runs short tasks serially; it is {@code responses} if that has one thread
 * @param searches scans records, so searches use at most one processor; bounded by the request budget
 * @param validation decompresses produced batches; bounded by the produce budget
 * @param replicas creates and deletes replicas serially; bounded by the replica count
 * @param state writes derived state serially; bounded by the Raft group count
 * @param repairs overwrites corrupt ranges serially
 * @param coldReads reads segments
 * @param backlogReads reads segments for consumers that are far behind
 */
record BrokerThreads(
        PoolSizes sizes,
        ScheduledExecutorService control,
        ExecutorService calls,
        ExecutorService responses,
        ExecutorService callbacks,
        ExecutorService searches,
        ExecutorService validation,
        ExecutorService replicas,
        ExecutorService state,
        ExecutorService repairs,
        ExecutorService coldReads,
        ExecutorService backlogReads) {
    private static final int MAX_QUEUED_CALLS = 10_000;
    /** One commit can wake thousands of long polls, which all read its records. */
    private static final int MAX_QUEUED_COLD_READS = 20_000;

    private static final int MAX_QUEUED_BACKLOG_READS = 1_000;
    private static final long STOP_SECONDS = 10;

    static BrokerThreads start(BrokerPlatform platform, PoolSizes sizes, ResourceStack opened) {
        ScheduledExecutorService control = platform.timer("balsa-control");
        ExecutorService calls = platform.workers("balsa-call-", sizes.calls(), MAX_QUEUED_CALLS);
        ExecutorService responses = platform.workers("balsa-response-", sizes.responses(), 0);
        BrokerThreads threads = new BrokerThreads(
                sizes,
                control,
                calls,
                responses,
                sizes.responses() == 1 ? responses : platform.workers("balsa-callback-", 1, 0),
                platform.workers("balsa-search-", 1, 0),
                platform.workers("balsa-validation-", sizes.validation(), 0),
                platform.workers("balsa-replicas-", 1, 0),
                platform.workers("balsa-state-", 1, 0),
                platform.workers("balsa-repair-", 1, 0),
                platform.workers("balsa-cold-read-", sizes.reads(), MAX_QUEUED_COLD_READS),
                platform.workers("balsa-cold-read-backlog-", sizes.reads(), MAX_QUEUED_BACKLOG_READS));
        opened.awaitOnClose("derived state writer", stop(threads.state()));
        opened.awaitOnClose("repairs", stop(threads.repairs()));
        opened.awaitOnClose("replica worker", stop(threads.replicas()));
        // Rejects new reads without waiting for those in flight.
        opened.onClose("segment reads", threads.coldReads()::shutdown);
        opened.onClose("backlog reads", threads.backlogReads()::shutdown);
        opened.awaitOnClose("responses", stop(threads.responses()));
        if (sizes.responses() > 1) {
            opened.awaitOnClose("callbacks", stop(threads.callbacks()));
        }
        opened.awaitOnClose("searches", stop(threads.searches()));
        opened.awaitOnClose("batch validation", stop(threads.validation()));
        opened.awaitOnClose("calls", stop(threads.calls()));
        opened.awaitOnClose("control", stop(threads.control()));
        return threads;
    }

    /** Runs a task after those submitted before, or drops it during shutdown, when all requests end anyway. */
    void runUnlessStopped(Runnable task) {
        unlessStopped(callbacks, () -> callbacks.execute(task));
    }

    /** Runs a task on the state thread, or drops it during shutdown. */
    void readStateUnlessStopped(Runnable task) {
        unlessStopped(state, () -> state.execute(task));
    }

    /** Schedules a task on the control thread, or drops it during shutdown. */
    void scheduleUnlessStopped(Runnable task, long delayNanos) {
        unlessStopped(control, () -> {
            var _ = control.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        });
    }

    private static void unlessStopped(ExecutorService executor, Runnable submit) {
        try {
            submit.run();
        } catch (RejectedExecutionException e) {
            if (!executor.isShutdown()) {
                throw e;
            }
        }
    }

    /** Waits for submitted tasks. Never interrupts them, because that would close shared file channels. */
    static ResourceStack.Closing stop(ExecutorService executor) {
        return shutdown -> {
            executor.shutdown();
            return shutdown.await(executor, Duration.ofSeconds(STOP_SECONDS)).thenAccept(hasTerminated -> {
                if (!hasTerminated) {
                    throw new IllegalStateException("tasks did not finish within " + STOP_SECONDS + " s");
                }
            });
        };
    }
}
