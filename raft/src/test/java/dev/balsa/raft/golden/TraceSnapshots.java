package dev.balsa.raft.golden;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Reads and stages snapshots of one node's state, which is a string. */
final class TraceSnapshots {
    final Deque<Effects.ReadSnapshot> reads = new ArrayDeque<>();
    final Deque<Effects.StageSnapshot> stagings = new ArrayDeque<>();
    private final TraceDisk disk;
    private final StringBuilder staged = new StringBuilder();
    private String state = "";
    private long stateIndex = -1;

    TraceSnapshots(TraceDisk disk) {
        this.disk = disk;
    }

    /** Sets the state as of this index. */
    void replace(long index, String text) {
        stateIndex = index;
        state = text;
    }

    String state() {
        return state;
    }

    /** Replaces the state with the staged snapshot. */
    void install() {
        state = staged.toString();
        stateIndex = -1;
    }

    Input completeRead(boolean isUnavailable) {
        Effects.ReadSnapshot read = reads.remove();
        return new Input.SnapshotRead(read.forPeer(), read.session(), isUnavailable ? null : chunk(read));
    }

    private @Nullable SnapshotChunk chunk(Effects.ReadSnapshot read) {
        SnapshotMetadata snapshot = disk.snapshotAt(Math.max(disk.base().id().index(), stateIndex));
        int from = (int) read.position();
        int to = Math.min(state.length(), from + read.maxBytes());
        byte[] bytes = state.substring(from, to).getBytes(StandardCharsets.UTF_8);
        return new SnapshotChunk(snapshot, from, bytes, to == state.length());
    }

    Input stage() {
        Effects.StageSnapshot staging = stagings.remove();
        SnapshotChunk chunk = staging.chunk();
        staged.setLength((int) chunk.position());
        staged.append(new String(chunk.bytes(), StandardCharsets.UTF_8));
        return new Input.SnapshotStaged(staging.stagingId(), chunk.end());
    }

    void crash() {
        reads.clear();
        stagings.clear();
        staged.setLength(0);
    }
}
