package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Futures;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * Serves large metadata requests one at a time. After a broker fails, every client polls for its partitions, which
 * would take the threads that the elections and the groups' heartbeats need. The next request starts once the event
 * loops have run their queued work, or after a pause as long as the last request, whichever is sooner. The request
 * budget bounds the queue. Thread-safe.
 */
public final class MetadataPacer {
    /** A request that takes longer, for example because it creates a topic, no longer holds up the others. */
    private static final long MAX_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Supplier<CompletableFuture<Void>> probeLoops;
    private final Executor executor;
    private final ObjLongConsumer<Runnable> timer;
    private final MonotonicClock clock;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean isBusy;

    /**
     * @param probeLoops completes once every event loop has run the tasks that are queued now
     * @param executor starts the requests that have waited
     * @param timer runs a task after a delay in nanoseconds
     */
    public MetadataPacer(
            Supplier<CompletableFuture<Void>> probeLoops,
            Executor executor,
            ObjLongConsumer<Runnable> timer,
            MonotonicClock clock) {
        this.probeLoops = probeLoops;
        this.executor = executor;
        this.timer = timer;
        this.clock = clock;
    }

    <T> CompletableFuture<T> serve(RequestContext context, Futures.Start<T> handler) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletableFuture<T> response = turn.thenCompose(_ -> run(context, handler));
        synchronized (this) {
            if (isBusy) {
                waiting.add(() -> turn.complete(null));
                return response;
            }
            isBusy = true;
        }
        turn.complete(null);
        return response;
    }

    private <T> CompletableFuture<T> run(RequestContext context, Futures.Start<T> handler) {
        if (!context.isConnected()) {
            startNext();
            return Futures.failed(Failures.throttled("the client has stopped waiting for the metadata"));
        }
        CompletableFuture<Void> ended = new CompletableFuture<>();
        Runnable end = () -> ended.complete(null);
        var _ = ended.thenRun(this::startNext);
        timer.accept(end, MAX_TURN_NANOS);
        long startNanos = clock.nanos();
        return Futures.attempt(handler).whenComplete((_, _) -> {
            timer.accept(end, clock.nanos() - startNanos);
            var _ = probeLoops.get().thenRun(end);
        });
    }

    private void startNext() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
            isBusy = next != null;
        }
        if (next != null) {
            executor.execute(next);
        }
    }
}
