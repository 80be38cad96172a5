package dev.balsa.broker.partition.produce;

import dev.balsa.broker.partition.state.WrittenBatch;
import org.jspecify.annotations.Nullable;

/** An idempotent batch that is proposed or appended, but not committed. Event loop only. */
final class TailBatch {
    private final long producerId;
    private final int epoch;
    private final int baseSequence;
    private final int lastSequence;
    private @Nullable WrittenBatch written;

    TailBatch(long producerId, int epoch, int baseSequence, int lastSequence) {
        this.producerId = producerId;
        this.epoch = epoch;
        this.baseSequence = baseSequence;
        this.lastSequence = lastSequence;
    }

    long producerId() {
        return producerId;
    }

    int epoch() {
        return epoch;
    }

    int lastSequence() {
        return lastSequence;
    }

    boolean matches(int otherEpoch, int otherBaseSequence, int otherLastSequence) {
        return epoch == otherEpoch && baseSequence == otherBaseSequence && lastSequence == otherLastSequence;
    }

    /** Returns the log position, or null until Raft accepts the proposal. */
    @Nullable
    WrittenBatch written() {
        return written;
    }

    WrittenBatch write(long baseOffset, long appendTimeMs, long index, int term) {
        WrittenBatch placed = new WrittenBatch(baseSequence, lastSequence, baseOffset, appendTimeMs, index, term);
        written = placed;
        return placed;
    }
}
