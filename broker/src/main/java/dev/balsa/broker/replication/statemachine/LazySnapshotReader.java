package dev.balsa.broker.replication.statemachine;

import dev.balsa.raft.runtime.SnapshotReader;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Encodes a snapshot at the first read, because readers are opened on the event loop. One thread at a time. */
public final class LazySnapshotReader implements SnapshotReader {
    private final Supplier<byte[]> encoder;
    private @Nullable ByteBuffer remaining;

    public LazySnapshotReader(Supplier<byte[]> encoder) {
        this.encoder = encoder;
    }

    @Override
    public byte[] read(int maxBytes) {
        if (remaining == null) {
            remaining = ByteBuffer.wrap(encoder.get());
        }
        byte[] chunk = new byte[Math.min(maxBytes, remaining.remaining())];
        remaining.get(chunk);
        return chunk;
    }

    @Override
    public boolean isAtEnd() {
        return remaining != null && !remaining.hasRemaining();
    }

    @Override
    public void close() {}
}
