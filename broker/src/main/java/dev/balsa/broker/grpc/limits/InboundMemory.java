package dev.balsa.broker.grpc.limits;

import dev.balsa.broker.limit.Holder;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the direct memory of inbound bytes that have not been parsed yet. HTTP/2 flow control limits them only
 * per stream, which is too weak for thousands of connections. Above the limit only a few large connections are
 * read at a time, so that messages complete and free their buffers. Holders that have little are read anyway, so that
 * the stalled messages of another cannot delay them. Thread-safe.
 */
final class InboundMemory {
    /** The number of large connections that are still read above the limit. */
    private static final int MAX_READERS = 8;

    /** The memory that a resumed connection is expected to need. */
    private static final long READER_BYTES = 1 << 20;

    private static final long CHECK_INTERVAL_MS = 50;

    private final long limitBytes;
    private final long connectionBytes;
    private final AtomicLong heldBytes = new AtomicLong();
    private final Map<String, Long> byHolder = new ConcurrentHashMap<>();
    private final AtomicInteger readers = new AtomicInteger();
    private final Set<ReadThrottle> large = ConcurrentHashMap.newKeySet();
    private final ConcurrentLinkedDeque<ReadThrottle> waiting = new ConcurrentLinkedDeque<>();
    private final AtomicInteger resumptions = new AtomicInteger();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    InboundMemory(long limitBytes) {
        this.limitBytes = limitBytes;
        this.connectionBytes = limitBytes / 4;
    }

    boolean isLow() {
        return heldBytes.get() > limitBytes || !waiting.isEmpty();
    }

    boolean isAnyPaused() {
        return !waiting.isEmpty();
    }

    /** Whether usage is high enough to justify compacting read buffers. */
    boolean isFilling() {
        return heldBytes.get() > limitBytes / 4;
    }

    long heldBytes() {
        return heldBytes.get();
    }

    /** Whether a connection with this many inbound bytes may be paused. */
    boolean isLarge(long bytes) {
        return bytes > ClientConnection.EXEMPT_BYTES;
    }

    /** Releases if negative. */
    void attribute(String holder, long bytes) {
        byHolder.merge(holder, bytes, (held, more) -> held + more == 0 ? null : held + more);
    }

    /** Such holders together have at most half of the limit. */
    private boolean hasLittle(ReadThrottle throttle) {
        Holder holder = throttle.connection().holder();
        return (holder.kind() == Holder.Kind.APPLICATION || holder.kind() == Holder.Kind.ADMINISTRATOR)
                && byHolder.getOrDefault(holder.name(), 0L) <= limitBytes / 2 / Math.max(1, byHolder.size());
    }

    /** Records a connection's new usage, and pauses or evicts it if necessary. Runs on its event loop. */
    void changed(ReadThrottle throttle, long beforeBytes, long nowBytes) {
        long held = heldBytes.addAndGet(nowBytes - beforeBytes);
        boolean wasLarge = isLarge(beforeBytes);
        boolean isLarge = isLarge(nowBytes);
        if (isLarge != wasLarge) {
            throttle.connection().setLarge(isLarge);
        }
        if (isLarge && !wasLarge) {
            large.add(throttle);
            readers.addAndGet(throttle.isPaused() ? 0 : 1);
        } else if (wasLarge && !isLarge) {
            large.remove(throttle);
            readers.addAndGet(throttle.isPaused() ? 0 : -1);
        }
        if (held <= limitBytes || !isLarge || throttle.isPaused()) {
            resumeReaders();
        } else if (nowBytes > connectionBytes
                && nowBytes - throttle.connection().largestMessageBytes() > connectionBytes) {
            throttle.evict("more than " + connectionBytes
                    + " bytes of partial messages on one connection, while others wait; send fewer calls at once");
        } else if (readers.get() > maxReaders(held) && !hasLittle(throttle)) {
            readers.decrementAndGet();
            throttle.pause();
            waiting.add(throttle);
            scheduleCheck(throttle);
        }
    }

    /** Keeps usage below twice the limit, plus one message if that exceeds 1/8 of the limit. At least 1. */
    private int maxReaders(long held) {
        return Math.clamp((2 * limitBytes - held) / Math.max(1, limitBytes / MAX_READERS), 1, MAX_READERS);
    }

    /**
     * Resumes paused connections while there is capacity. Alternates between the oldest and the newest, so that a
     * new client does not queue after hundreds of stalled ones.
     */
    private void resumeReaders() {
        long expected = heldBytes.get();
        while (!waiting.isEmpty() && (expected + READER_BYTES <= limitBytes || readers.get() < maxReaders(expected))) {
            ReadThrottle next = resumptions.getAndIncrement() % 2 == 0 ? waiting.pollFirst() : waiting.pollLast();
            if (next == null) {
                return;
            }
            expected += READER_BYTES;
            resume(next);
        }
    }

    private void resume(ReadThrottle throttle) {
        readers.incrementAndGet();
        throttle.resume(isLarge -> readers.addAndGet(isLarge ? 0 : -1));
    }

    /** Polls, because usage also drops without a read when handlers consume buffered messages. */
    private void scheduleCheck(ReadThrottle throttle) {
        if (checkScheduled.compareAndSet(false, true)) {
            throttle.schedule(
                    () -> {
                        checkScheduled.set(false);
                        large.forEach(ReadThrottle::scheduleUsageUpdate);
                        for (ReadThrottle paused : waiting) {
                            if (hasLittle(paused) && waiting.remove(paused)) {
                                resume(paused);
                            }
                        }
                        resumeReaders();
                        if (!waiting.isEmpty()) {
                            scheduleCheck(throttle);
                        }
                    },
                    CHECK_INTERVAL_MS,
                    TimeUnit.MILLISECONDS);
        }
    }
}
