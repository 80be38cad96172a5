package dev.balsa.log;

import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Remembers the Raft groups whose log is being replaced, from before the old log is dropped until the new one exists. A
 * broker that crashes in between, and also loses its state database, could otherwise take the next log for its first.
 * Each mark is an empty file. All methods block; calls for one group must not overlap.
 */
public final class RebuildMarks {
    private final FileIo io;
    private final Path root;

    RebuildMarks(FileIo io, Path root) {
        this.io = io;
        this.root = root;
    }

    /** Returns once the mark is durable. */
    public void add(RaftGroupId group) throws IOException {
        if (!contains(group)) {
            io.create(file(group)).close();
        }
        io.syncDirectory(root);
    }

    public boolean contains(RaftGroupId group) throws IOException {
        return io.exists(file(group));
    }

    /** A crash can bring the mark back, which is harmless. */
    public void remove(RaftGroupId group) throws IOException {
        if (contains(group)) {
            io.delete(file(group));
        }
    }

    private Path file(RaftGroupId group) {
        return root.resolve("balsa.rebuilding." + group.value());
    }
}
