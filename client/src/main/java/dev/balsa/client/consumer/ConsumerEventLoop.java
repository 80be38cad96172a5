package dev.balsa.client.consumer;

import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataRefresher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * The consumer's event loop, run by the application thread during blocking calls. Only {@link #wakeup} is thread-safe.
 */
final class ConsumerEventLoop {
    private static final long MAX_WAIT_MS = 10_000;

    /** A component driven by the loop. */
    @FunctionalInterface
    interface Task {
        /** Performs due work. Returns the next wakeup time. */
        long step(long nowMs);
    }

    private final Inbox inbox;
    private final ClientClock clock;
    private final MetadataRefresher refresher;
    private final Assignment assignment;
    private final List<Task> tasks = new ArrayList<>();
    private final Set<String> extraTopics = new HashSet<>();
    private final AtomicBoolean wakeup = new AtomicBoolean();

    ConsumerEventLoop(Inbox inbox, ClientClock clock, MetadataRefresher refresher, Assignment assignment) {
        this.inbox = inbox;
        this.clock = clock;
        this.refresher = refresher;
        this.assignment = assignment;
    }

    void add(Task task) {
        tasks.add(task);
    }

    /** Includes these topics in metadata requests until {@link #untrackTopics}. */
    void trackTopics(Set<String> topics) {
        extraTopics.addAll(topics);
    }

    void untrackTopics(Set<String> topics) {
        extraTopics.removeAll(topics);
    }

    /**
     * Runs until the condition holds; returns false on timeout.
     *
     * @throws WakeupException if {@link #wakeup} was called
     * @throws InterruptedClientException if the thread is interrupted
     */
    boolean await(Duration timeout, BooleanSupplier condition) {
        return await(timeout, condition, true);
    }

    /** Like {@link #await(Duration, BooleanSupplier)}, but defers a wakeup to the next wait. */
    boolean awaitIgnoringWakeup(Duration timeout, BooleanSupplier condition) {
        return await(timeout, condition, false);
    }

    private boolean await(Duration timeout, BooleanSupplier condition, boolean mayBeWoken) {
        long deadlineMs = clock.nowMs() + millis(timeout);
        while (true) {
            inbox.drain();
            if (mayBeWoken && wakeup.getAndSet(false)) {
                throw new WakeupException();
            }
            if (condition.getAsBoolean()) {
                return true;
            }
            long nowMs = clock.nowMs();
            long nextMs = step(nowMs);
            if (nowMs >= deadlineMs) {
                return false;
            }
            inbox.await(Math.max(1, Math.min(Math.min(nextMs, deadlineMs) - nowMs, MAX_WAIT_MS)));
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedClientException(
                        "interrupted while waiting for brokers", new InterruptedException());
            }
        }
    }

    /** Runs every task once without blocking. Returns the next wakeup time. */
    long step(long nowMs) {
        long nextMs = Long.MAX_VALUE;
        for (Task task : List.copyOf(tasks)) {
            nextMs = Math.min(nextMs, task.step(nowMs));
        }
        Set<String> topics = assignment.topics();
        if (!extraTopics.isEmpty()) {
            topics = new HashSet<>(topics);
            topics.addAll(extraTopics);
        }
        return Math.min(nextMs, refresher.poll(nowMs, topics));
    }

    /** Thread-safe. */
    void wakeup() {
        wakeup.set(true);
        inbox.wake();
    }

    /** Extends a timeout so that the request expires first and reports its own cause. */
    static Duration withGracePeriod(Duration timeout) {
        return Duration.ofMillis(millis(timeout) + 1_000);
    }

    /** Clamps a timeout to between zero and about 24 days, so that deadline arithmetic cannot overflow. */
    static long millis(Duration timeout) {
        return timeout.toSeconds() >= Integer.MAX_VALUE / 1000 ? Integer.MAX_VALUE : Math.max(0, timeout.toMillis());
    }
}
