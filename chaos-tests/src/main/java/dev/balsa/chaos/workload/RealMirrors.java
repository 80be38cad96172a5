package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.plan.Feature;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Runs the {@link MirrorLoad} against real brokers. Its processes share one event loop, and so the model source. */
final class RealMirrors {
    private static final long TIMEOUT_MS = 120_000;

    /** The plan may roll the cluster back, so the promotion follows the faults. */
    private static final Set<Feature> FEATURES = Set.of(Feature.QUEUES, Feature.LOSSY_RECOVERY);

    private final Bootstrap bootstrap;
    private final WorkloadContext context;
    private final FutureTask<Boolean> run = new FutureTask<>(this::run, true);
    private volatile boolean isHealed;

    RealMirrors(Bootstrap bootstrap, WorkloadContext context) {
        this.bootstrap = bootstrap;
        this.context = context;
    }

    void start() {
        Thread.ofPlatform().daemon().name("mirror").start(run);
    }

    /** Promotes and checks the copy. Throws for any violation since the start. */
    void finish() throws IOException {
        isHealed = true;
        try {
            run.get();
        } catch (ExecutionException e) {
            throw new IOException("the mirror workload failed", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the check of the mirror was interrupted", e);
        }
        context.history()
                .event(new HistoryEvent.Note(
                        "the mirror passed %d checks of records and %d of offsets"
                                .formatted(
                                        context.coverage().get(Invariant.MIRROR_RECORDS),
                                        context.coverage().get(Invariant.MIRROR_OFFSETS)),
                        null));
    }

    void cancel() {
        run.cancel(true);
    }

    private void run() {
        List<TaskProcess> started = new ArrayList<>();
        var loop = new RealProcess<>(
                context.processes().getAndIncrement(), bootstrap, host -> new ScriptedClient(host, context));
        loop.client().rest();
        try {
            MirrorLoad load = new MirrorLoad(
                    () -> {
                        started.add(new TaskProcess(
                                loop,
                                () -> {},
                                line -> context.history().event(new HistoryEvent.Note("mirror: " + line, null))));
                        return started.getLast();
                    },
                    context,
                    FEATURES,
                    loop.random());
            await(loop, load, load.setUp());
            CompletableFuture<?> promoted = load.start();
            while (!isHealed) {
                loop.act();
            }
            load.heal();
            await(loop, load, promoted);
            load.stop();
            await(loop, load, load.check());
        } finally {
            started.forEach(TaskProcess::kill);
            loop.crash();
        }
    }

    private static void await(RealProcess<?> loop, MirrorLoad load, CompletableFuture<?> step) {
        long deadlineMs = loop.nowMs() + TIMEOUT_MS;
        while (!step.isDone()) {
            if (loop.nowMs() > deadlineMs) {
                throw Invariant.MIRROR_PROGRESS.violation("After " + TIMEOUT_MS + " ms, " + load.obstacle());
            }
            loop.act();
        }
    }
}
