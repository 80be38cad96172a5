package dev.balsa.client.producer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Enforces {@code buffer.memory}. Bytes are reserved on send and released when the batch completes. Blocked threads are
 * served in FIFO order.
 */
final class MemoryBudget {
    private final long totalBytes;
    private final Runnable onPressure;
    private final ReentrantLock lock = new ReentrantLock();
    private final Deque<Condition> waiting = new ArrayDeque<>();
    private final AtomicLong freeBytes;
    private volatile boolean hasWaiters;
    private long exhaustedCount;
    private long waitedNanos;
    private volatile boolean closed;

    /** @param onPressure called when a thread blocks, so that partial batches are sent early */
    MemoryBudget(long totalBytes, Runnable onPressure) {
        this.totalBytes = totalBytes;
        this.freeBytes = new AtomicLong(totalBytes);
        this.onPressure = onPressure;
    }

    /** Lock-free fast path: reserves the bytes if they are available and no thread is waiting. */
    boolean tryReserve(long bytes) {
        return !hasWaiters && !closed && take(bytes);
    }

    /** Reserves the bytes if they are available, ahead of any waiting threads. */
    boolean take(long bytes) {
        long free = freeBytes.get();
        while (free >= bytes) {
            if (freeBytes.compareAndSet(free, free - bytes)) {
                return true;
            }
            free = freeBytes.get();
        }
        return false;
    }

    /**
     * Reserves bytes, blocking if necessary.
     *
     * @return false on timeout or close
     */
    boolean reserve(long bytes, long timeoutMs) throws InterruptedException {
        if (tryReserve(bytes)) {
            return true;
        }
        lock.lockInterruptibly();
        try {
            return awaitInOrder(bytes, timeoutMs);
        } finally {
            lock.unlock();
        }
    }

    private boolean awaitInOrder(long bytes, long timeoutMs) throws InterruptedException {
        Condition waiter = lock.newCondition();
        waiting.addLast(waiter);
        hasWaiters = true;
        onPressure.run();
        long startNanos = System.nanoTime();
        try {
            long remainingNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
            while (!closed && !(waiter.equals(waiting.peekFirst()) && take(bytes))) {
                if (remainingNanos <= 0) {
                    exhaustedCount++;
                    return false;
                }
                remainingNanos = waiter.awaitNanos(remainingNanos);
            }
            // After close nothing is sent, so a leaked reservation is harmless.
            return !closed;
        } finally {
            waitedNanos += System.nanoTime() - startNanos;
            waiting.remove(waiter);
            hasWaiters = !waiting.isEmpty();
            wakeFirst();
        }
    }

    void release(long bytes) {
        freeBytes.addAndGet(bytes);
        // A waiter sets the flag before checking the free bytes, so no wakeup is lost.
        if (hasWaiters) {
            lock.lock();
            try {
                wakeFirst();
            } finally {
                lock.unlock();
            }
        }
    }

    private void wakeFirst() {
        Condition first = waiting.peekFirst();
        if (first != null) {
            first.signal();
        }
    }

    /** Returns whether more than half of the budget is in use, which indicates backpressure. */
    boolean isLow() {
        return freeBytes.get() < totalBytes / 2;
    }

    boolean hasWaiters() {
        return hasWaiters;
    }

    long totalBytes() {
        return totalBytes;
    }

    long freeBytes() {
        return freeBytes.get();
    }

    /** Returns the number of reservations that timed out. */
    long exhaustedCount() {
        lock.lock();
        try {
            return exhaustedCount;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the total time that threads have been blocked. */
    long waitedNanos() {
        lock.lock();
        try {
            return waitedNanos;
        } finally {
            lock.unlock();
        }
    }

    int waitingThreads() {
        lock.lock();
        try {
            return waiting.size();
        } finally {
            lock.unlock();
        }
    }

    /** Unblocks all waiting threads; their reservations fail. */
    void close() {
        lock.lock();
        try {
            closed = true;
            waiting.forEach(Condition::signalAll);
        } finally {
            lock.unlock();
        }
    }
}
