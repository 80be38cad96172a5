package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking segment and snapshot I/O for one event loop. Bounds the number of tasks that are running or whose
 * results are unprocessed.
 */
final class BlockingIo {
    /** A blocking operation. */
    interface Task {
        void run() throws IOException;
    }

    /** A blocking read of entries. */
    interface Read {
        List<Entry> run() throws IOException;
    }

    /** Called on the event loop. */
    interface ReadListener {
        /** @param failure null on success, in which case {@code entries} are contiguous from the requested index */
        void onComplete(List<Entry> entries, @Nullable IOException failure);
    }

    private final Executor executor;
    private final Consumer<Runnable> loop;
    private final int limit;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private int inFlight;

    BlockingIo(Executor executor, Consumer<Runnable> loop, int limit) {
        this.executor = executor;
        this.loop = loop;
        this.limit = limit;
    }

    /**
     * Runs {@code task} once when capacity becomes available. The metadata group goes first, since after a restart it
     * competes with a thousand groups that depend on it. If the executor itself was full the task may never run, so
     * callers also retry on ticks.
     */
    void whenAvailable(RaftGroupId group, Runnable task) {
        if (group.equals(RaftGroupId.METADATA)) {
            waiting.addFirst(task);
        } else {
            waiting.addLast(task);
        }
    }

    /** Runs each waiter at most once, since one that the executor rejects queues again. */
    private void admitWaiting() {
        for (int left = waiting.size(); left > 0 && inFlight < limit; left--) {
            waiting.removeFirst().run();
        }
    }

    /** @return false if too many tasks are in flight, in which case the callback is not called */
    boolean submitRead(GroupLog log, long fromIndex, int maxBytes, ReadListener callback) {
        return submitRead(() -> log.read(fromIndex, maxBytes), fromIndex, callback);
    }

    /** Submits a read that must return the entries from {@code fromIndex} on. */
    boolean submitRead(Read source, long fromIndex, ReadListener callback) {
        List<Entry> entries = new ArrayList<>();
        return submit(() -> entries.addAll(read(source, fromIndex)), failure -> callback.onComplete(entries, failure));
    }

    /**
     * Submits any other blocking task.
     *
     * @param callback called on the event loop with the failure, or null on success
     * @return false if too many tasks are in flight, in which case the callback is not called
     */
    boolean submit(Task work, Consumer<@Nullable IOException> callback) {
        if (inFlight == limit) {
            return false;
        }
        inFlight++;
        try {
            executor.execute(() -> {
                IOException failure = runCatching(work);
                loop.accept(() -> {
                    inFlight--;
                    callback.accept(failure);
                    admitWaiting();
                });
            });
            return true;
        } catch (RejectedExecutionException full) {
            inFlight--;
            return false;
        }
    }

    private static @Nullable IOException runCatching(Task work) {
        try {
            work.run();
            return null;
        } catch (IOException e) {
            return e;
        } catch (RuntimeException e) {
            return new IOException(e.toString(), e);
        }
    }

    private static List<Entry> read(Read source, long fromIndex) throws IOException {
        try {
            List<Entry> entries = source.run();
            requireContiguous(entries, fromIndex);
            return entries;
        } catch (RuntimeException e) {
            throw new IOException("reading from entry " + fromIndex + " failed: " + e, e);
        }
    }

    private static void requireContiguous(List<Entry> entries, long fromIndex) throws IOException {
        if (entries.isEmpty()) {
            throw new IOException("read from index " + fromIndex + " returned no entries");
        }
        long expected = fromIndex;
        for (Entry entry : entries) {
            if (entry.index() != expected) {
                throw new IOException("entry " + entry.index() + " was read where " + expected + " was expected");
            }
            expected++;
        }
    }
}
