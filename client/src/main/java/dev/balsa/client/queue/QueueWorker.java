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
 * <p>The worker prefetches the work of 50 ms and two round trips. It returns records that have waited a second for a
 * handler, or whose locks may have expired, which uses up no delivery. A record whose last delivery ended in a crash
 * runs once more, alone, so that only the record that causes the crashes is dead-lettered.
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
    private final Condition canStart = lock.newCondition();
    private final Condition hasUnsent = lock.newCondition();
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
        spawn("acknowledger", this::acknowledge);
        spawn("renewer", this::renewAndRetry);
        spawn("receiver", this::receiveRecords);
    }

    /** Starts no more handlers, and does not block. The worker ends when the running ones are acknowledged. */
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
                boolean wasEmpty = locked(records::size) == 0;
                List<QueueCalls.Received> deliveries = calls.receive(demand, RECEIVE_WAIT_MS, /* concurrent= */ true);
                update(() -> {
                    if (!deliveries.isEmpty()) {
                        records.onRoundTrip(nowMs() - deliveries.get(0).lockedAtMs());
                    }
                    for (QueueCalls.Received delivery : deliveries) {
                        records.add(delivery, nowMs());
                        canStart.signal();
                    }
                });
                if (wasEmpty && deliveries.isEmpty()) {
                    callBack(handler::onIdle);
                }
                failures = 0;
            } catch (BalsaException e) {
                if (!QueueCalls.shouldRetry(e)) {
                    fail(e);
                } else if (failures == 0) {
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
        while (!hasEnded()) {
            HeldRecords.Held held = when(canStart, records::canStart, () -> records.start(nowMs()));
            if (held != null) {
                long startedAtMs = nowMs();
                Acknowledgement outcome = handle(held.delivery);
                // An interrupt that one record leaves behind must not fail the next.
                Thread.interrupted();
                update(() -> records.finish(held, outcome, startedAtMs, nowMs()));
            }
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
        } catch (ReleaseException e) {
            return Acknowledgement.release(delivery.receipt(), reason(e));
        } catch (StopWorkerException e) {
            stop();
            return Acknowledgement.giveBack(delivery.receipt());
        } catch (Throwable e) {
            if (e instanceof VirtualMachineError && !(e instanceof StackOverflowError)) {
                // More records could fail through no fault of their own.
                fail(internal(e));
            }
            return Acknowledgement.release(delivery.receipt(), report(delivery, e));
        }
    }

    /** Logs a handler's failure, and returns its reason. */
    private static String report(Delivery delivery, Throwable error) {
        try {
            LOG.warn("The handler failed on {}", delivery, error);
            return reason(error);
        } catch (RuntimeException | StackOverflowError e) {
            LOG.warn(
                    "The handler failed on {} with a {} that cannot be printed",
                    delivery,
                    error.getClass().getName());
            return error.getClass().getName();
        }
    }

    private static String reason(Throwable error) {
        return Objects.requireNonNullElse(error.getMessage(), error.getClass().getName());
    }

    private void acknowledge() throws InterruptedException {
        while (true) {
            // While the handlers have work in stock, a larger batch delays none of them.
            Long lingerMs = when(hasUnsent, records::hasUnsent, () -> records.canStart() ? LINGER_MS : 0);
            if (lingerMs == null || ended.await(lingerMs, TimeUnit.MILLISECONDS)) {
                return;
            }
            send(locked(records::takeUnsent));
        }
    }

    /** Retries take this path, so that an unavailable partition does not hold up the outcomes of the others. */
    private void renewAndRetry() throws InterruptedException {
        while (!ended.await(TICK_MS, TimeUnit.MILLISECONDS)) {
            int lapsed = locked(() -> records.takeLapsed(nowMs()));
            if (lapsed > 0) {
                LOG.warn(
                        "Returned {} records unprocessed, because their locks may have expired. If this repeats, the"
                                + " network or this process is too slow; raise share.record.lock.duration.ms",
                        lapsed);
            }
            send(locked(() -> records.takeDue(nowMs())));
        }
    }

    private void send(List<HeldRecords.Outgoing> batch) {
        if (batch.isEmpty()) {
            return;
        }
        QueueCalls.Acknowledged result = calls.acknowledge(
                batch.stream().map(HeldRecords.Outgoing::acknowledgement).toList());
        var errors = result.errors().iterator();
        update(() -> {
            for (HeldRecords.Outgoing sent : batch) {
                BalsaException error = errors.next().orElse(null);
                if (records.settle(sent, error, result.lockMs(), nowMs()) && !hasEnded()) {
                    callBack(() -> handler.onLockLost(sent.held().delivery, Objects.requireNonNull(error)));
                }
            }
        });
    }

    /** A failure stops the worker in order, so that the other records keep their outcomes. */
    private void callBack(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error e) {
            fail(internal(e));
        }
    }

    private static BalsaException internal(Throwable cause) {
        return new BalsaException("INTERNAL", "the worker failed: " + cause, false, false, cause);
    }

    private void spawn(String name, Loop loop) {
        Runnable guarded = () -> {
            try {
                loop.run();
            } catch (InterruptedException | RuntimeException | Error e) {
                fail(internal(e));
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
                // Only an internal error has a stack trace that helps.
                LOG.atError()
                        .setCause("INTERNAL".equals(error.reason()) ? error : null)
                        .log("The queue worker stops: {}", error.getMessage());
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

    private void update(Runnable change) {
        locked(() -> {
            change.run();
            return true;
        });
    }

    /** Runs the action under the lock as soon as it is ready. Returns null if the worker ends first. */
    private <T> @Nullable T when(Condition condition, BooleanSupplier ready, Supplier<@Nullable T> action) {
        lock.lock();
        try {
            while (!hasEnded() && !ready.getAsBoolean()) {
                condition.awaitUninterruptibly();
            }
            if (hasEnded()) {
                return null;
            }
            T result = action.get();
            advance();
            return result;
        } finally {
            lock.unlock();
        }
    }

    private <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            T result = action.get();
            advance();
            return result;
        } finally {
            lock.unlock();
        }
    }

    /** Follows each action under the lock, and wakes the threads that have work. */
    private void advance() {
        if (isStopping()) {
            records.stop();
        }
        records.advance(nowMs());
        if (!receiving && records.size() == 0) {
            ended.countDown();
        }
        if (hasEnded()) {
            List.of(hasDemand, canStart, hasUnsent).forEach(Condition::signalAll);
            return;
        }
        if (isStopping() || records.demand() > 0) {
            hasDemand.signal();
        }
        if (records.canStart()) {
            canStart.signal();
        }
        if (records.hasUnsent()) {
            hasUnsent.signal();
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
