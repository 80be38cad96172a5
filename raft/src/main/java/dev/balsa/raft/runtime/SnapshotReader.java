package dev.balsa.raft.runtime;

import java.io.IOException;

/** Reads a snapshot sequentially for transfer to a peer. */
public interface SnapshotReader extends AutoCloseable {
    /**
     * Reads the next bytes. Blocking; not called on the event loop.
     *
     * @return at most {@code maxBytes} bytes; empty only at the end
     */
    byte[] read(int maxBytes) throws IOException;

    boolean isAtEnd();

    /** Must not block. Never called during a read. */
    @Override
    void close();
}
