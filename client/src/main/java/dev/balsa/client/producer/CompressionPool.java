package dev.balsa.client.producer;

import dev.balsa.common.record.PayloadCompressor;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compresses batches in parallel, off the sender thread. The backlog is bounded by {@code buffer.memory} and by each
 * partition's in-flight limit.
 */
final class CompressionPool implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CompressionPool.class);
    private static final int MAX_THREADS = 4;
    private static final long IDLE_SECONDS = 30;

    private final PayloadCompressor compressor;
    private final Executor owner;
    private final ThreadPoolExecutor threads;

    /** @param owner runs completion callbacks on the sender thread */
    CompressionPool(String name, PayloadCompressor compressor, Executor owner) {
        this.compressor = compressor;
        this.owner = owner;
        int count = Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors());
        ThreadFactory factory = task -> {
            Thread thread = new Thread(task, name + "-compression");
            thread.setDaemon(true);
            return thread;
        };
        this.threads = new ThreadPoolExecutor(
                count,
                count,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                factory,
                (task, pool) -> task.run());
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Compresses a batch, which must not be accessed until {@code onDone} runs. After {@link #close}, runs on the
     * calling thread.
     */
    void compress(ProducerBatch batch, Runnable onDone) {
        threads.execute(() -> {
            try {
                batch.compress(compressor);
            } catch (RuntimeException e) {
                LOG.error("Failed to compress a batch for {}; sending it uncompressed", batch.partition(), e);
            } finally {
                owner.execute(onDone);
            }
        });
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
