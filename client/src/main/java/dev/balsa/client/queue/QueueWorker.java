package dev.balsa.client.queue;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Timeouts;
import dev.balsa.common.net.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link QueueHandler} for each record of a queue, and renews the locks meanwhile. It outlasts broker outages,
 * and stops on a permanent error, such as a denied or deleted topic. Thread-safe.
 *
 * <p>The worker prefetches about 50 ms of work. If the handlers stall, it releases first deliveries that have waited
 * for a second.
 */
public final class QueueWorker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QueueWorker.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    /** Short, because stopping awaits the response: a cancelled request could leave records locked. */
    private static final int RECEIVE_WAIT_MS = 1_000;

    private static final long TICK_MS = 100;
    private static final long LINGER_MS = 5;

    private final QueueCalls calls;
    private final Backoff backoff;
    private final QueueHandler handler;
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final CountDownLatch ended = new CountDownLatch(1);

    /** Guards the fields below. */
    private final ReentrantLock lock = new ReentrantLock();

    private final Condition hasDemand = lock.newCondition();
    private final Condition hasWaiting = lock.newCondition();
    private final Condition hasFinished = lock.newCondition();
    private final HeldRecords records;
    private boolean receiving = true;
    private @Nullable BalsaException failure;

    private interface Loop {
        void run() throws InterruptedException;
    }

    QueueWorker(QueueCalls calls, HeldRecords records, Backoff backoff, QueueHandler handler) {
        this.calls = calls;
        this.records = records;
        this.backoff = backoff;
        this.handler = handler;
    }

    void start(int concurrency) {
        for (int i = 0; i < concurrency; i++) {
            spawn("handler-" + i, this::handleRecords);
        }
        spawn("acknowledger", this::acknowledgeFinished);
        spawn("renewer", this::renewAndRetry);
        spawn("receiver", this::receiveRecords);
    }

    /** Stops receiving, and returns at once. The worker ends when its records are handled and acknowledged. */
    public void stop() {
        update(stopping::countDown);
    }

    /**
     * Blocks until the worker has ended.
     *
     * @throws BalsaException the error that stopped it, unless another call has thrown it
     */
    public void await() {
        awaitEnd(Timeouts.FOREVER_MS);
        throwFailure();
    }

    /** Calls {@link #close(Duration)} with 30 seconds. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Calls {@link #stop} and {@link #await}, so a handler must not call it. After the timeout, it interrupts the
     * handlers and lets the remaining locks expire.
     *
     * @throws ClientTimeoutException if records were left
     */
    public void close(Duration timeout) {
        long timeoutMs = Timeouts.toMillis(timeout);
        stop();
        try {
            if (!awaitEnd(timeoutMs)) {
                update(() -> {
                    if (records.size() > 0) {
                        fail(new ClientTimeoutException(
                                "the worker closed with " + records.size() + " unacknowledged records,"
                                        + " which may be delivered again; allow it more time",
                                false));
                    }
                });
            }
        } finally {
            abort();
        }
        throwFailure();
    }

    private void receiveRecords() throws InterruptedException {
        int failures = 0;
        while (true) {
            Integer demand = when(hasDemand, () -> isStopping() || records.demand() > 0, records::beginRequest);
            if (demand == null || isStopping()) {
                break;
            }
            try {
                List<Delivery> deliveries = calls.receive(demand, RECEIVE_WAIT_MS);
                update(() -> deliveries.forEach(delivery -> {
                    records.add(delivery, nowMs());
                    hasWaiting.signal();
                }));
                failures = 0;
            } catch (BalsaException e) {
                if (!QueueCalls.shouldRetry(e)) {
                    fail(e);
                } else if (failures % 60 == 0) {
                    LOG.warn("Cannot receive records, retrying: {}", e.getMessage());
                }
                if (stopping.await(backoff.delayMs(++failures), TimeUnit.MILLISECONDS)) {
                    break;
                }
            } finally {
                update(records::endRequest);
            }
        }
        update(() -> {
            records.endRequest();
            receiving = false;
        });
    }

    private void handleRecords() {
        while (true) {
            HeldRecords.Held held = when(hasWaiting, records::hasWaiting, records::start);
            if (held == null) {
                return;
            }
            long startedAtMs = nowMs();
            Acknowledgement outcome = handle(held.delivery);
            // An interrupt that one record leaves behind must not fail the next.
            Thread.interrupted();
            update(() -> {
                if (!records.hasFinished()) {
                    hasFinished.signal();
                }
                records.finish(held, outcome, startedAtMs, nowMs());
            });
        }
    }

    private Acknowledgement handle(Delivery delivery) {
        try {
            handler.handle(delivery);
            return Acknowledgement.accept(delivery.receipt());
        } catch (RejectException e) {
            return Acknowledgement.reject(delivery.receipt(), reason(e));
        } catch (RetryAfterException e) {
            return Acknowledgement.release(delivery.receipt(), reason(e), e.delay());
        } catch (Exception | StackOverflowError e) {
            LOG.warn("The handler failed on {}", delivery, e);
            return Acknowledgement.release(delivery.receipt(), reason(e));
        }
    }

    private static String reason(Throwable error) {
        return Objects.requireNonNullElse(error.getMessage(), error.getClass().getName());
    }

    private void acknowledgeFinished() throws InterruptedException {
        while (true) {
            // While the handlers have work in stock, a larger batch delays none of them.
            Long lingerMs = when(hasFinished, records::hasFinished, () -> records.hasWaiting() ? LINGER_MS : 0);
            if (lingerMs == null || ended.await(lingerMs, TimeUnit.MILLISECONDS)) {
                return;
            }
            send(locked(records::takeFinished));
        }
    }

    /** Retries take this path, so that an unavailable partition does not hold up the outcomes of the others. */
    private void renewAndRetry() throws InterruptedException {
        while (!ended.await(TICK_MS, TimeUnit.MILLISECONDS)) {
            send(locked(() -> records.takeDue(nowMs())));
        }
    }

    private void send(List<HeldRecords.Outgoing> batch) {
        if (batch.isEmpty()) {
            return;
        }
        var errors = calls.acknowledge(batch.stream()
                        .map(HeldRecords.Outgoing::acknowledgement)
                        .toList())
                .iterator();
        update(() -> {
            for (HeldRecords.Outgoing sent : batch) {
                BalsaException error = errors.next().orElse(null);
                if (records.settle(sent, error, calls.lockMs(), nowMs()) && !hasEnded()) {
                    handler.onLockLost(sent.held().delivery, Objects.requireNonNull(error));
                }
            }
        });
    }

    private void spawn(String name, Loop loop) {
        Runnable guarded = () -> {
            try {
                loop.run();
            } catch (InterruptedException | RuntimeException | Error e) {
                fail(new BalsaException("INTERNAL", "the worker failed: " + e, false, false, e));
                abort();
            }
        };
        Thread thread = new Thread(guarded, "balsa-queue-" + name);
        threads.add(thread);
        thread.start();
    }

    private void fail(BalsaException error) {
        update(() -> {
            if (failure == null && !hasEnded()) {
                LOG.error("The queue worker stops", error);
                failure = error;
            }
            stopping.countDown();
        });
    }

    private void abort() {
        update(ended::countDown);
        threads.forEach(Thread::interrupt);
    }

    /** Throws once, because try-with-resources cannot suppress an exception by itself. */
    private void throwFailure() {
        update(() -> {
            BalsaException error = failure;
            failure = null;
            if (error != null) {
                throw error;
            }
        });
    }

    private boolean awaitEnd(long timeoutMs) {
        try {
            return ended.await(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new InterruptedClientException("interrupted while waiting for the worker", e);
        }
    }

    /** Makes a change under the lock, and wakes the threads that it concerns. */
    private void update(Runnable change) {
        lock.lock();
        try {
            change.run();
            if (!receiving && records.size() == 0) {
                ended.countDown();
            }
            if (hasEnded()) {
                List.of(hasDemand, hasWaiting, hasFinished).forEach(Condition::signalAll);
            } else if (isStopping() || records.demand() > 0) {
                hasDemand.signal();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Runs the action under the lock as soon as it is ready. Returns null if the worker ends first. */
    private <T> @Nullable T when(Condition condition, BooleanSupplier ready, Supplier<T> action) {
        lock.lock();
        try {
            while (!hasEnded() && !ready.getAsBoolean()) {
                condition.awaitUninterruptibly();
            }
            return hasEnded() ? null : action.get();
        } finally {
            lock.unlock();
        }
    }

    private <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }

    private boolean isStopping() {
        return stopping.getCount() == 0;
    }

    private boolean hasEnded() {
        return ended.getCount() == 0;
    }

    private static long nowMs() {
        return ClientClock.SYSTEM.nowMs();
    }
}
