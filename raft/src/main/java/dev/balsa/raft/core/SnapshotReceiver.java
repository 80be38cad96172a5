package dev.balsa.raft.core;

import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the snapshot a follower is receiving. The leader sends a chunk only after the previous one is staged, so
 * chunks never queue up here.
 */
final class SnapshotReceiver {
    private long lastStagingId;
    private long session;
    private @Nullable SnapshotMetadata snapshot;
    private long position;
    private long endWhenStaged;
    private boolean isStaging;
    private boolean isLast;

    /** Starts receiving a snapshot, discarding any partial one. */
    void begin(long newSession, SnapshotMetadata newSnapshot) {
        lastStagingId++;
        session = newSession;
        snapshot = newSnapshot;
        position = 0;
        isStaging = false;
        isLast = false;
    }

    /** Aborts the transfer. The completion of a chunk still being staged will be ignored. */
    void reset() {
        if (snapshot != null) {
            lastStagingId++;
            snapshot = null;
            isStaging = false;
        }
    }

    boolean isReceiving(long requestSession, SnapshotMetadata requestSnapshot) {
        return session == requestSession && requestSnapshot.equals(snapshot);
    }

    long session() {
        return session;
    }

    /** The number of bytes staged. */
    long position() {
        return position;
    }

    boolean isStaging() {
        return isStaging;
    }

    Effects.StageSnapshot stage(SnapshotChunk chunk) {
        isStaging = true;
        isLast = chunk.isLast();
        endWhenStaged = chunk.end();
        return new Effects.StageSnapshot(lastStagingId, chunk);
    }

    /** @return false if the chunk belongs to an aborted transfer */
    boolean onStaged(Input.SnapshotStaged staged) {
        if (!isStaging || staged.stagingId() != lastStagingId || staged.position() != endWhenStaged) {
            return false;
        }
        isStaging = false;
        position = endWhenStaged;
        return true;
    }

    /** The snapshot's metadata once all chunks are staged, otherwise null. */
    @Nullable
    SnapshotMetadata completedSnapshot() {
        return isLast && !isStaging ? snapshot : null;
    }
}
