package dev.balsa.raft.core;

import dev.balsa.raft.log.SnapshotChunk;
import org.jspecify.annotations.Nullable;

/** The progress of a snapshot transfer to one peer. Retains the in-flight chunk for retransmission. */
final class SnapshotTransfer {
    private long position;
    private long snapshotIndex;
    private boolean isReading;
    private @Nullable SnapshotChunk chunk;
    private long lastActivityRound;

    /** The byte position of the first unacknowledged chunk. */
    long position() {
        return position;
    }

    /** The snapshot's last included index, or 0 until the first chunk is read. */
    long snapshotIndex() {
        return snapshotIndex;
    }

    boolean isReading() {
        return isReading;
    }

    void onReadStarted(long round) {
        isReading = true;
        lastActivityRound = round;
    }

    void onReadFailed() {
        isReading = false;
    }

    /** The in-flight chunk, or null while one is being read. */
    @Nullable
    SnapshotChunk chunk() {
        return chunk;
    }

    void onChunkRead(SnapshotChunk next) {
        isReading = false;
        chunk = next;
        snapshotIndex = next.metadata().id().index();
    }

    void onChunkSent(long round) {
        lastActivityRound = round;
    }

    /** The heartbeat round of the last read or send. */
    long lastActivityRound() {
        return lastActivityRound;
    }

    void onChunkAcked(SnapshotChunk last) {
        position = last.end();
        chunk = null;
    }
}
