package dev.balsa.cli.queue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueHandler;
import dev.balsa.client.queue.QueueWorker;
import dev.balsa.client.queue.StopWorkerException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs a worker until it reaches a limit of the command, its handler throws a {@link CommandFailure}, or the process
 * gets a signal. The record of such a failure is returned.
 */
final class WorkerRun implements QueueHandler {
    /** How long the exit waits for acknowledgements, beyond the time for the handlers. */
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

    private final ConsumerOptions limits;
    private final QueueHandler handler;
    private final CompletableFuture<QueueWorker> worker = new CompletableFuture<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicLong started = new AtomicLong();
    private volatile long activeAtNanos = System.nanoTime();
    private volatile @Nullable CommandFailure failure;

    WorkerRun(ConsumerOptions limits, QueueHandler handler) {
        this.limits = limits;
        this.handler = handler;
    }

    /**
     * Returns the number of deliveries that the handler got.
     *
     * @param onSignal runs once the worker starts no more handlers
     * @param shutdownTimeout how long the running handlers may then take
     */
    long run(QueueConsumer queue, int concurrency, Runnable onSignal, Duration shutdownTimeout) {
        try (QueueWorker running = queue.work(concurrency, this)) {
            try {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDown(onSignal, shutdownTimeout)));
            } finally {
                worker.complete(running);
            }
            running.await();
        } finally {
            ended.countDown();
        }
        CommandFailure cause = failure;
        if (cause != null) {
            throw cause;
        }
        return Math.min(started.get(), limits.maxRecords());
    }

    @Override
    public void handle(Delivery delivery) throws Exception {
        long number = started.incrementAndGet();
        if (number > limits.maxRecords()) {
            throw new StopWorkerException();
        }
        if (number == limits.maxRecords()) {
            worker.join().stop();
        }
        try {
            handler.handle(delivery);
        } catch (CommandFailure e) {
            failure = e;
            throw new StopWorkerException();
        } finally {
            activeAtNanos = System.nanoTime();
        }
    }

    @Override
    public void onIdle() {
        if (Duration.ofNanos(System.nanoTime() - activeAtNanos).compareTo(limits.maxIdle()) >= 0) {
            worker.join().stop();
        }
    }

    private void shutDown(Runnable onSignal, Duration timeout) {
        if (ended.getCount() == 0) {
            return;
        }
        worker.join().stop();
        onSignal.run();
        try {
            ended.await(timeout.plus(EXIT_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
