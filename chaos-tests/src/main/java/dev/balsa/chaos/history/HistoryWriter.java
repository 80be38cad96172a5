package dev.balsa.chaos.history;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Streams a history to a file. Thread-safe.
 *
 * <p>Lines appear in call order, so an operation's invocation and completion enclose everything that happened during
 * it. The queue is bounded: callers block when it is full, and no event is dropped.
 */
public final class HistoryWriter implements HistoryRecorder, AutoCloseable {
    /** Queue capacity. An event weighs one, plus one per record. */
    private static final int MAX_QUEUED_WEIGHT = 200_000;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition notFull = lock.newCondition();
    private final Condition notEmpty = lock.newCondition();
    private final LongSupplier nanoTime;
    private final long startNs;
    private final BufferedWriter file;
    private final Thread thread;
    private final WorkloadProgress workloads = new WorkloadProgress();
    private ArrayDeque<Stamped> queue = new ArrayDeque<>();
    private int queuedWeight;
    private long nextOperation = 1;
    private boolean isClosing;
    private @Nullable IOException failure;

    private record Stamped(long timeNs, HistoryEvent event) {}

    private HistoryWriter(BufferedWriter file, LongSupplier nanoTime) {
        this.file = file;
        this.nanoTime = nanoTime;
        this.startNs = nanoTime.getAsLong();
        this.thread = Thread.ofPlatform().name("history").daemon().unstarted(this::run);
    }

    /**
     * @param file the file to create or overwrite
     * @param nanoTime a monotonic clock in nanoseconds
     */
    public static HistoryWriter create(Path file, HistoryHeader header, LongSupplier nanoTime) throws IOException {
        BufferedWriter out = Files.newBufferedWriter(file, StandardCharsets.UTF_8);
        try {
            out.write(HistoryJson.encode(header));
            // Flush, so that even a run that crashes immediately can be identified.
            out.flush();
        } catch (IOException e) {
            out.close();
            throw e;
        }
        HistoryWriter writer = new HistoryWriter(out, nanoTime);
        writer.thread.start();
        return writer;
    }

    @Override
    public long invoked(int process, Request request) {
        lock.lock();
        try {
            long operation = nextOperation++;
            append(new HistoryEvent.Invoked(process, operation, request), 1 + weight(request));
            return operation;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void event(HistoryEvent event) {
        if (event instanceof HistoryEvent.Invoked) {
            throw new IllegalArgumentException("use invoked(), which numbers the operation: " + event);
        }
        append(event, 1 + (event instanceof HistoryEvent.Succeeded ok ? weight(ok.response()) : 0));
    }

    /** Whether every workload has as many successful operations as the checker requires. */
    public boolean hasEnoughSuccesses() {
        lock.lock();
        try {
            return workloads.hasEnoughSuccesses();
        } finally {
            lock.unlock();
        }
    }

    private static int weight(Request request) {
        return request instanceof Request.Send send ? send.values().length : 0;
    }

    private static int weight(Response response) {
        int weight = 0;
        if (response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                weight += 1 + batch.offsets().length;
            }
        }
        return weight;
    }

    private void append(HistoryEvent event, int weight) {
        lock.lock();
        try {
            // An empty queue accepts an event that exceeds the capacity.
            while (queuedWeight > 0 && queuedWeight + weight > MAX_QUEUED_WEIGHT && failure == null && !isClosing) {
                notFull.awaitUninterruptibly();
            }
            if (failure != null) {
                throw new UncheckedIOException("failed to write the history; the run is inconclusive", failure);
            }
            if (isClosing) {
                throw new IllegalStateException("the history is closed; stop all clients before closing it");
            }
            queue.add(new Stamped(nanoTime.getAsLong() - startNs, event));
            queuedWeight += weight;
            workloads.observe(event);
            notEmpty.signal();
        } finally {
            lock.unlock();
        }
    }

    private void run() {
        try {
            for (List<Stamped> lines = take(); !lines.isEmpty(); lines = take()) {
                for (Stamped line : lines) {
                    file.write(HistoryJson.encode(line.timeNs(), line.event()));
                }
                file.flush();
            }
        } catch (IOException e) {
            failed(e);
        } catch (RuntimeException e) {
            // For example, a list modified after it was recorded. Blocked callers must see the failure.
            failed(new IOException("an event could not be encoded", e));
        }
    }

    /** Waits for events and drains the queue. Returns an empty list once closed. */
    private List<Stamped> take() {
        lock.lock();
        try {
            while (queue.isEmpty() && !isClosing) {
                notEmpty.awaitUninterruptibly();
            }
            List<Stamped> taken = new ArrayList<>(queue);
            queue = new ArrayDeque<>();
            queuedWeight = 0;
            notFull.signalAll();
            return taken;
        } finally {
            lock.unlock();
        }
    }

    private void failed(IOException exception) {
        lock.lock();
        try {
            failure = exception;
            queue = new ArrayDeque<>();
            queuedWeight = 0;
            notFull.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Writes the queued events and closes the file. */
    @Override
    public void close() throws IOException {
        lock.lock();
        try {
            isClosing = true;
            notEmpty.signalAll();
            notFull.signalAll();
        } finally {
            lock.unlock();
        }
        joinUninterruptibly();
        file.close();
        IOException exception = failure;
        if (exception != null) {
            throw exception;
        }
    }

    private void joinUninterruptibly() {
        boolean wasInterrupted = false;
        while (true) {
            try {
                thread.join();
                break;
            } catch (InterruptedException e) {
                wasInterrupted = true;
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
