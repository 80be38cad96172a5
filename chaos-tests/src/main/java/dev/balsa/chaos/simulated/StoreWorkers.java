package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.RejectedExecutionException;

/** A bounded pool for work on the object store. A task takes no time, unless a call hangs and occupies its thread. */
final class StoreWorkers extends ThreadlessExecutor {
    private final SimulatedThreads.Worker worker;
    private final FaultyStore store;
    private final boolean servesReads;
    private final boolean scrubs;
    private final int queueCapacity;
    private final Deque<Runnable> queue = new ArrayDeque<>();
    private int idleThreads;

    StoreWorkers(SimulatedThreads.Worker worker, FaultyStore store, String name, int threads, int queueCapacity) {
        this.worker = worker;
        this.store = store;
        this.servesReads = name.equals("balsa-object-read-");
        this.scrubs = name.equals("balsa-object-scrub-");
        this.idleThreads = threads;
        this.queueCapacity = queueCapacity;
    }

    @Override
    public void execute(Runnable task) {
        if (isShutdown() || queue.size() >= queueCapacity) {
            throw new RejectedExecutionException("shut down or full");
        }
        store.bucket().coverage().count(Coverage.Event.REMOTE_READS, servesReads ? 1 : 0);
        worker.in(store.nextDelayUs(scrubs), () -> {
            queue.add(task);
            runQueued();
        });
    }

    private void runQueued() {
        while (idleThreads > 0 && !queue.isEmpty()) {
            store.run(queue.remove()).ifPresent(this::occupy);
        }
    }

    private void occupy(FaultyStore.Hang hang) {
        idleThreads--;
        store.bucket().coverage().count(Coverage.Event.FULL_STORE_POOLS, idleThreads == 0 ? 1 : 0);
        var _ = hang.end()
                .thenRun(() -> worker.in(0, () -> {
                    hang.call().fail();
                    idleThreads++;
                    runQueued();
                }));
    }
}
