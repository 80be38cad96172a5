package dev.balsa.broker.security;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.error.ErrorReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checks of logins on one thread. Administrators and all others take turns; so do the user names of either,
 * the addresses of a name, and the connections of an address. A full queue drops the newest login of the largest holder
 * at each of these levels. Thread-safe.
 */
final class LoginQueue {
    /** The thread. */
    @FunctionalInterface
    interface Worker {
        void schedule(Runnable task, long delayMs);
    }

    /** @param user empty for all names that the broker does not know, so that inventing names gains no turns */
    record Owner(boolean isAdministrator, String user, String host, Object connection) {}

    static final int CAPACITY = 256;
    /** Less than the time that a Kafka connection has for its login. */
    static final Duration MAX_WAIT = Duration.ofSeconds(25);

    private static final String FULL = "too many logins are waiting";
    private static final long POLL_INTERVAL_MS = 50;
    private static final long BUSY_RETRY_MS = 200;

    private record Job<T>(
            Owner owner,
            BooleanSupplier isReady,
            Futures.Computation<T> check,
            long deadlineNanos,
            CompletableFuture<T> result) {
        List<Object> path() {
            return List.of(owner.isAdministrator(), owner.user(), owner.host(), owner.connection(), result);
        }

        void run() {
            try {
                result.complete(check.compute());
            } catch (FailureException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        }

        void reject(String cause) {
            result.completeExceptionally(Limit.LOGINS
                    .failure(ErrorReason.AUTHENTICATION_UNAVAILABLE, cause)
                    .withRetryAfterMs(BUSY_RETRY_MS)
                    .toException());
        }
    }

    /** The jobs whose paths have a common start. */
    private static final class Node {
        /** In the order of their turns. */
        final SequencedMap<Object, Node> children = new LinkedHashMap<>();

        int size;

        /** Set in a leaf. */
        @Nullable
        Job<?> job;
    }

    private final Worker worker;
    private final LongSupplier nanos;
    private final Node root = new Node();
    private boolean isRunning;
    private boolean isPolling;

    LoginQueue(Worker worker, LongSupplier nanos) {
        this.worker = worker;
        this.nanos = nanos;
    }

    /**
     * @param isReady polled under the queue's lock; until it holds, the login keeps its place and others pass it
     * @return fails with {@code AUTHENTICATION_UNAVAILABLE} if the login is dropped, or is not ready in time
     */
    <T> CompletableFuture<T> submit(Owner owner, BooleanSupplier isReady, Futures.Computation<T> check) {
        var job = new Job<>(owner, isReady, check, nanos.getAsLong() + MAX_WAIT.toNanos(), new CompletableFuture<>());
        Job<?> dropped = add(job);
        if (job.equals(dropped)) {
            job.reject(FULL);
        } else if (dropped != null) {
            // The callbacks of another client must not run under the locks that this caller holds.
            try {
                worker.schedule(() -> dropped.reject(FULL), 0);
            } catch (RejectedExecutionException _) {
                dropped.reject(FULL);
            }
        }
        wake();
        return job.result();
    }

    /** The owner of each waiting login. */
    synchronized List<Owner> owners() {
        return jobs(root).stream().map(Job::owner).toList();
    }

    synchronized int size() {
        return root.size;
    }

    private synchronized @Nullable Job<?> add(Job<?> job) {
        Node node = root;
        node.size++;
        for (Object key : job.path()) {
            node = node.children.computeIfAbsent(key, _ -> new Node());
            node.size++;
        }
        node.job = job;
        return root.size > CAPACITY ? remove(ofLargestHolder()) : null;
    }

    private Job<?> ofLargestHolder() {
        Node node = root;
        while (node.job == null) {
            node = node.children.values().stream()
                    .reduce((earlier, later) -> earlier.size > later.size ? earlier : later)
                    .orElseThrow();
        }
        return node.job;
    }

    private Job<?> remove(Job<?> job) {
        Node node = root;
        node.size--;
        for (Object key : job.path()) {
            Node child = Objects.requireNonNull(node.children.get(key));
            if (--child.size == 0) {
                node.children.remove(key);
            }
            node = child;
        }
        return job;
    }

    private void wake() {
        synchronized (this) {
            if (isRunning) {
                return;
            }
            isRunning = true;
        }
        schedule(this::runNext, 0);
    }

    private void runNext() {
        Job<?> job;
        synchronized (this) {
            job = next(root, nanos.getAsLong());
            if (job != null) {
                remove(job);
            } else {
                isRunning = false;
                if (root.size == 0 || isPolling) {
                    return;
                }
                isPolling = true;
            }
        }
        if (job == null) {
            schedule(this::poll, POLL_INTERVAL_MS);
            return;
        }
        try {
            if (nanos.getAsLong() - job.deadlineNanos() < 0) {
                job.run();
            } else {
                job.reject("the login has waited too long");
            }
        } finally {
            schedule(this::runNext, 0);
        }
    }

    private void poll() {
        synchronized (this) {
            isPolling = false;
        }
        wake();
    }

    /** Finds the first job that is ready or overdue, and moves its holders to the end of their rounds. */
    private static @Nullable Job<?> next(Node node, long nowNanos) {
        Job<?> own = node.job;
        if (own != null) {
            return nowNanos - own.deadlineNanos() >= 0 || own.isReady().getAsBoolean() ? own : null;
        }
        for (Map.Entry<Object, Node> child : node.children.entrySet()) {
            Job<?> job = next(child.getValue(), nowNanos);
            if (job != null) {
                node.children.putLast(child.getKey(), child.getValue());
                return job;
            }
        }
        return null;
    }

    private void schedule(Runnable task, long delayMs) {
        try {
            worker.schedule(task, delayMs);
        } catch (RejectedExecutionException _) {
            rejectAll();
        }
    }

    /** Call once the worker has stopped. */
    void rejectAll() {
        List<Job<?>> left;
        synchronized (this) {
            left = jobs(root);
            left.forEach(this::remove);
            isRunning = false;
        }
        left.forEach(job -> job.result()
                .completeExceptionally(
                        new FailureException(ErrorReason.AUTHENTICATION_UNAVAILABLE, "this broker is stopping")));
    }

    private static List<Job<?>> jobs(Node node) {
        List<Job<?>> jobs = new ArrayList<>();
        if (node.job != null) {
            jobs.add(node.job);
        }
        node.children.values().forEach(child -> jobs.addAll(jobs(child)));
        return jobs;
    }
}
