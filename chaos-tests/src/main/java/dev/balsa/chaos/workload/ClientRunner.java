package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Runs a client on its own thread, and replaces it after each crash. */
final class ClientRunner {
    private final LoadKind kind;
    private final WorkloadContext context;
    private final IntFunction<Client> factory;
    private final long intervalNanos;
    private final AtomicBoolean isStopping = new AtomicBoolean();
    private final AtomicBoolean isCrashing = new AtomicBoolean();
    private volatile boolean isHeld;
    private volatile boolean isWaiting;
    private @Nullable Thread thread;
    private volatile @Nullable Throwable failure;

    /**
     * @param perSecond maximum operation rate
     * @param factory creates a client with the given process number
     */
    ClientRunner(LoadKind kind, WorkloadContext context, double perSecond, IntFunction<Client> factory) {
        this.kind = kind;
        this.context = context;
        this.factory = factory;
        this.intervalNanos = (long) (TimeUnit.SECONDS.toNanos(1) / perSecond);
    }

    void start() {
        // Kafka's consumers spin at times, and a virtual thread is never preempted.
        Thread.Builder builder = kind.usesKafkaListener() ? Thread.ofPlatform().daemon() : Thread.ofVirtual();
        thread = builder.name(kind.text()).start(() -> {
            try {
                work();
            } catch (RuntimeException | Error e) {
                // The report has only the message, and comes minutes later.
                System.getLogger(ClientRunner.class.getName())
                        .log(System.Logger.Level.ERROR, "A client of " + kind.text() + " failed", e);
                failure = e;
            }
        });
    }

    private void work() {
        while (!isStopping.get()) {
            int process = context.processes().getAndIncrement();
            context.history().event(new HistoryEvent.Joined(process, kind.text()));
            Client client = factory.apply(process);
            long nextNanos = System.nanoTime();
            while (!isStopping.get() && !isCrashing.get() && !client.needsReplacement()) {
                client.act();
                // Skip missed operations, so that a recovering cluster does not receive a burst.
                nextNanos = Math.max(nextNanos + intervalNanos, System.nanoTime());
                LockSupport.parkNanos(nextNanos - System.nanoTime());
            }
            if (isCrashing.getAndSet(false)) {
                client.crash();
            } else {
                client.close();
            }
            while (isHeld && !isStopping.get()) {
                isWaiting = true;
                LockSupport.parkNanos(intervalNanos);
            }
            isWaiting = false;
        }
    }

    void crash() {
        isCrashing.set(true);
    }

    /** Crashes the client, and starts no replacement before {@link #release}. */
    void hold() {
        isHeld = true;
        crash();
    }

    /** Whether a client still runs after {@link #hold}. */
    boolean hasClient() {
        return !isWaiting && thread != null && thread.isAlive();
    }

    void release() {
        isHeld = false;
    }

    void stop() {
        isStopping.set(true);
    }

    /** Waits for the thread after {@link #stop}. Throws if the client failed, which is a harness bug. */
    void join() {
        Thread running = thread;
        boolean isInterrupted = false;
        while (running != null && running.isAlive()) {
            try {
                running.join();
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        Throwable problem = failure;
        if (problem != null) {
            throw new IllegalStateException("a client of " + kind.text() + " failed", problem);
        }
    }
}
