package dev.balsa.broker.http;

import dev.balsa.broker.api.memory.FairExecutor;
import dev.balsa.broker.api.memory.MemoryAccount;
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
 * @param turns shares the workers among holders
 * @param decoder decodes one large body at a time, since that briefly takes several times its size
 * @param largeBodies shares the decoder among holders
 */
record CallThreads(
        ExecutorService workers,
        FairExecutor turns,
        ExecutorService decoder,
        FairExecutor largeBodies,
        ScheduledExecutorService timer)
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
        ExecutorService pool = pool("balsa-http-call-", workers);
        ExecutorService decoder = pool("balsa-http-decoder-", 1);
        return new CallThreads(pool, new FairExecutor(pool, workers), decoder, new FairExecutor(decoder, 1), timer);
    }

    static ExecutorService pool(String name, int threads) {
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
    Executor newSequence(MemoryAccount call) {
        Executor sequence = turns.forCall(call);
        return task -> sequence.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.error("Failed to end an HTTP call", e);
            }
        });
    }

    @Override
    public void close() {
        workers.shutdownNow();
        decoder.shutdownNow();
        timer.shutdownNow();
    }
}
