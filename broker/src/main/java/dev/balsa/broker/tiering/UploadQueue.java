package dev.balsa.broker.tiering;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.objectstore.ObjectStorage;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * The resources that a broker's tiered partitions share. Leaders take turns at the object store, one segment at a time,
 * so that a backlog cannot starve the other partitions. Thread-safe.
 */
public final class UploadQueue {
    private static final int PERMITS = 2;
    private static final int SEGMENT_HEAP_BYTES = 100;

    private final ObjectStorage objects;
    private final HeapAccount segments;

    /** At most one per replica. */
    private final Queue<Runnable> waiting = new ArrayDeque<>();

    private int running;

    public UploadQueue(ObjectStorage objects, HeapAccount segments) {
        this.objects = objects;
        this.segments = segments;
    }

    /** The remote segments that this broker's replicas list. Its leaders upload none beyond the limit. */
    public LimitUsage limit() {
        return new LimitUsage(
                Limit.REMOTE_SEGMENTS,
                segments.usedBytes() / SEGMENT_HEAP_BYTES,
                segments.limitBytes() / SEGMENT_HEAP_BYTES,
                0);
    }

    boolean isExhausted() {
        return segments.freeBytes() < SEGMENT_HEAP_BYTES;
    }

    void addSegments(int difference) {
        segments.add((long) difference * SEGMENT_HEAP_BYTES);
    }

    ObjectStorage objects() {
        return objects;
    }

    /** @param start runs on any thread, and must lead to one later call of {@link #releasePermit} */
    void awaitPermit(Runnable start) {
        synchronized (this) {
            if (running == PERMITS) {
                waiting.add(start);
                return;
            }
            running++;
        }
        start.run();
    }

    void releasePermit() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
            if (next == null) {
                running--;
                return;
            }
        }
        next.run();
    }
}
