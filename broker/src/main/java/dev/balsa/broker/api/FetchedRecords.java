package dev.balsa.broker.api;

import dev.balsa.broker.partition.fetch.ReadOutcome;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Committed batches of one partition. The buffers may be pooled: they stay valid until {@link #release}, so a
 * front end can write them asynchronously. Buffers that are never released are garbage collected.
 */
public final class FetchedRecords {
    private final ReadOutcome.Found found;
    private final AtomicBoolean released = new AtomicBoolean();

    FetchedRecords(ReadOutcome.Found found) {
        this.found = found;
    }
    /**
     * Whole RecordBatch v2 batches in offset order, not to be modified. The first may start before the fetch offset.
     */
    public List<ByteBuffer> batches() {
        return found.batches();
    }
    /** The offset after the last batch. */
    public long nextOffset() {
        return found.nextOffset();
    }

    public long highWatermark() {
        return found.highWatermark();
    }

    public long logStartOffset() {
        return found.logStartOffset();
    }

    public int leaderEpoch() {
        return found.leaderEpoch();
    }
    /** Returns the buffers to their pool. Idempotent and thread-safe. */
    public void release() {
        if (released.compareAndSet(false, true)) {
            found.memory().close();
        }
    }
}
