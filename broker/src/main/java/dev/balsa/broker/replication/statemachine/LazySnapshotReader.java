package dev.balsa.broker.replication.statemachine;

import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.IOException;
import java.io.PushbackInputStream;
import org.jspecify.annotations.Nullable;

/** Opens a snapshot at the first read, because readers are created on the event loop. One thread at a time. */
public final class LazySnapshotReader implements SnapshotReader {
    private final SnapshotSource source;
    private final Runnable release;
    private @Nullable PushbackInputStream in;
    private boolean isAtEnd;

    /** @param release frees what the source and its stream hold, whether or not it was opened; must not block */
    public LazySnapshotReader(SnapshotSource source, Runnable release) {
        this.source = source;
        this.release = release;
    }

    @Override
    public byte[] read(int maxBytes) throws IOException {
        if (in == null) {
            in = new PushbackInputStream(source.open());
        }
        byte[] chunk = in.readNBytes(maxBytes);
        int next = in.read();
        isAtEnd = next < 0;
        if (!isAtEnd) {
            in.unread(next);
        }
        return chunk;
    }

    @Override
    public boolean isAtEnd() {
        return isAtEnd;
    }

    @Override
    public void close() {
        release.run();
    }
}
