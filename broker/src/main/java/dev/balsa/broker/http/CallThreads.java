package dev.balsa.broker.http;

import dev.balsa.common.concurrent.SerialExecutor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of API calls, apart from Jetty's, so that a stuck service cannot delay a probe. The budget of calls
 * bounds their queues. Tasks are dropped once they have been closed.
 *
 * @param workers run the steps of calls
 * @param largeBodies decodes one large body at a time, since that briefly takes several times its size
 */
record CallThreads(ExecutorService workers, ExecutorService largeBodies, ScheduledExecutorService timer)
        implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CallThreads.class);
    private static final int MIN_WORKERS = 4;
    private static final int MAX_WORKERS = 16;
    private static final long KEEP_ALIVE_SECONDS = 60;

    static CallThreads start() {
        var timer = new ScheduledThreadPoolExecutor(
                1, named("balsa-http-deadlines-"), new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        int workers = Math.clamp(Runtime.getRuntime().availableProcessors(), MIN_WORKERS, MAX_WORKERS);
        return new CallThreads(pool("balsa-http-call-", workers), pool("balsa-http-decoder-", 1), timer);
    }

    private static ExecutorService pool(String name, int threads) {
        var pool = new ThreadPoolExecutor(
                threads,
                threads,
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                named(name),
                new ThreadPoolExecutor.DiscardPolicy());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static ThreadFactory named(String prefix) {
        return Thread.ofPlatform().name(prefix, 0).daemon().factory();
    }

    /** Returns an executor that runs tasks on the workers, one at a time and in order. */
    Executor newSequence() {
        Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        var serial = new SerialExecutor(thrown -> LOG.error("Failed to end an HTTP call", thrown));
        return task -> {
            // Workers may overtake each other, so the order comes from the queue.
            tasks.add(task);
            workers.execute(() -> serial.execute(() -> tasks.remove().run()));
        };
    }

    @Override
    public void close() {
        workers.shutdownNow();
        largeBodies.shutdownNow();
        timer.shutdownNow();
    }
}
