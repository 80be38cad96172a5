package dev.balsa.mirror;

import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.Reason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The tasks of one command. If one of them throws, or the command ends, each of the others ends at its next wait. */
final class Tasks implements AutoCloseable {
    private static final int MAX_PARALLEL = 16;

    private final Scheduler scheduler;
    private final MirrorSettings.Tuning tuning;
    private @Nullable Throwable end;

    Tasks(Scheduler scheduler, MirrorSettings.Tuning tuning) {
        this.scheduler = scheduler;
        this.tuning = tuning;
    }

    long nowMs() {
        return scheduler.nowMs();
    }

    long wallMs() {
        return scheduler.wallMs();
    }

    void start(Runnable task) {
        scheduler.start(() -> {
            try {
                checkRunning();
                task.run();
            } catch (RuntimeException | Error e) {
                // Also an OutOfMemoryError must end the process, whose other tasks would go on reporting.
                end = end == null ? e : end;
            }
        });
    }

    /** Starts a task that repeats a step, with a pause after each. */
    void repeat(long pauseMs, Runnable step) {
        start(() -> {
            while (true) {
                step.run();
                sleep(pauseMs);
            }
        });
    }

    void sleep(long ms) {
        await(new CompletableFuture<>(), ms);
    }

    /** Waits briefly, before a condition is checked again. */
    void pause() {
        sleep(pauseMs());
    }

    long pauseMs() {
        return Math.max(10, tuning.intervalMs() / 40);
    }

    <T> T await(CompletableFuture<T> future) {
        while (!future.isDone()) {
            await(future, tuning.intervalMs());
        }
        return future.join();
    }

    void await(CompletableFuture<?> future, long timeoutMs) {
        scheduler.await(future, timeoutMs);
        checkRunning();
    }

    /** Repeats a request while a cluster is briefly unavailable. */
    <T> T retry(Supplier<T> request) {
        long deadlineMs = nowMs() + tuning.stallMs();
        for (int attempt = 1; ; attempt++) {
            try {
                return request.get();
            } catch (MirrorException e) {
                if (e.kind() != MirrorException.Kind.UNAVAILABLE
                        || e.reason() == Reason.REASON_UNKNOWN_TOPIC
                        || nowMs() >= deadlineMs) {
                    throw e;
                }
                sleep(Backoff.exponential(20, tuning.intervalMs() / 2, attempt));
            }
        }
    }

    void retryRun(Runnable request) {
        retry(() -> {
            request.run();
            return true;
        });
    }

    /** Makes a request for each key, several at a time. */
    <K extends Comparable<K>, V> Lookup<K, V> forEach(Collection<K> keys, Function<K, V> request) {
        Lookup<K, V> results = new Lookup<>();
        Deque<K> remaining = new ArrayDeque<>(keys);
        Runnable work = () -> {
            for (K key = remaining.poll(); key != null; key = remaining.poll()) {
                try {
                    results.values().put(key, request.apply(key));
                } catch (MirrorException e) {
                    results.errors().put(key, e);
                }
            }
        };
        List<CompletableFuture<Boolean>> others = new ArrayList<>();
        for (int i = 1; i < Math.min(MAX_PARALLEL, keys.size()); i++) {
            var done = new CompletableFuture<Boolean>();
            others.add(done);
            start(() -> {
                work.run();
                done.complete(true);
            });
        }
        work.run();
        others.forEach(this::await);
        return results;
    }

    void checkRunning() {
        if (end instanceof Error error) {
            throw error;
        } else if (end != null) {
            throw new IllegalStateException("the mirror has ended: " + end, end);
        }
    }

    @Override
    public void close() {
        end = end == null ? new CancellationException() : end;
    }
}
