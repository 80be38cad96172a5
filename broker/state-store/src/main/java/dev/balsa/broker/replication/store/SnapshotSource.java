package dev.balsa.broker.replication.store;

import java.io.IOException;
import java.io.InputStream;

/** The bytes of a snapshot, which may exceed the heap. They can be read repeatedly. */
@FunctionalInterface
public interface SnapshotSource {
    /** The caller closes the stream. Opening and reading may block. */
    InputStream open() throws IOException;
}
