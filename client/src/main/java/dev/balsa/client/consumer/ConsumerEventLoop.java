package dev.balsa.client.consumer;

import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.group.ClusterBinding;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.MetadataRefresher;
import dev.balsa.client.net.Timeouts;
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
    private final ClusterBinding cluster;
    private final Assignment assignment;
    private final List<Task> tasks = new ArrayList<>();
    private final Set<String> extraTopics = new HashSet<>();
    private final AtomicBoolean wakeup = new AtomicBoolean();
    private boolean wakeupDeferred;

    ConsumerEventLoop(
            Inbox inbox,
            ClientClock clock,
            MetadataRefresher refresher,
            ClusterBinding cluster,
            Assignment assignment) {
        this.cluster = cluster;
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
     * @throws dev.balsa.client.BalsaException {@code WRONG_CLUSTER} if the cluster was replaced
     * @throws dev.balsa.client.AuthenticationException if no broker accepts this client
     */
    boolean await(Duration timeout, BooleanSupplier condition) {
        return runUntil(timeout, () -> {
            throwIfWoken();
            BrokerFailure mismatch = cluster.mismatch();
            if (mismatch != null) {
                throw mismatch.toException(true);
            }
            BrokerFailure rejection = refresher.takeAuthenticationFailure();
            if (rejection != null) {
                throw rejection.toException(true);
            }
            return condition.getAsBoolean();
        });
    }

    /** Like {@link #await}, but only an interrupt aborts it. */
    boolean runUntil(Duration timeout, BooleanSupplier condition) {
        long deadlineMs = clock.nowMs() + Timeouts.toMillis(timeout);
        while (true) {
            inbox.drain();
            if (condition.getAsBoolean()) {
                return true;
            }
            long nowMs = clock.nowMs();
            long nextMs = step(nowMs);
            if (nowMs >= deadlineMs) {
                return false;
            }
            inbox.await(Math.max(1, Math.min(Math.min(nextMs, deadlineMs) - nowMs, MAX_WAIT_MS)));
            throwIfInterrupted();
        }
    }

    static void throwIfInterrupted() {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedClientException("interrupted while waiting for brokers", new InterruptedException());
        }
    }

    /** Consumes a pending wakeup, unless wakeups are deferred. */
    void throwIfWoken() {
        if (!wakeupDeferred && wakeup.getAndSet(false)) {
            throw new WakeupException();
        }
    }

    /** Runs work that must not be abandoned halfway. A wakeup stays pending for the next wait after it. */
    void deferringWakeup(Runnable work) {
        boolean nested = wakeupDeferred;
        wakeupDeferred = true;
        try {
            work.run();
        } finally {
            wakeupDeferred = nested;
        }
    }

    /** Sends pending requests without blocking. */
    void flush() {
        long nowMs = clock.nowMs();
        // A second pass sends the requests queued by the first.
        if (step(nowMs) <= nowMs) {
            step(nowMs);
        }
    }

    /** Runs every task once without blocking. Returns the next wakeup time. */
    private long step(long nowMs) {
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
        return Duration.ofMillis(Timeouts.toMillis(timeout) + 1_000);
    }
}
