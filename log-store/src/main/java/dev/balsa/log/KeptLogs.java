package dev.balsa.log;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Marks the logs that may hold the only copy of committed entries. When a marked log is dropped, its directory moves to
 * {@code orphans/} instead of being deleted. A mark is a file in that directory, so it survives restarts and the move.
 * All methods block, and a log must not be running while it is marked.
 */
public final class KeptLogs {
    /** The names of the marks. */
    public static final String DIVERGED_MARK = "diverged";

    public static final String UNVERIFIED_MARK = "unverified";

    private final FileIo io;
    private final List<Path> orphanRoots;
    private final Function<GroupLog, Path> directoryOf;

    /** @param orphanRoots the {@code orphans/} of each data directory */
    KeptLogs(FileIo io, List<Path> orphanRoots, Function<GroupLog, Path> directoryOf) {
        this.io = io;
        this.orphanRoots = List.copyOf(orphanRoots);
        this.directoryOf = directoryOf;
    }

    public Path directory(GroupLog log) {
        return directoryOf.apply(log);
    }

    /** Durably marks a log that could not be compared with its leader's. The reason is written for operators. */
    public void markUnverified(GroupLog log, String reason) throws IOException {
        mark(log, UNVERIFIED_MARK, reason);
    }

    /** Durably marks a log with a committed entry that its leader lacks. The reason is written for operators. */
    public void markDiverged(GroupLog log, String reason) throws IOException {
        mark(log, DIVERGED_MARK, reason);
    }

    public boolean hasDiverged(GroupLog log) throws IOException {
        return io.exists(directory(log).resolve(DIVERGED_MARK));
    }

    /** Returns the directories of the diverged logs that have been dropped, until an operator removes them. */
    public List<Path> divergedOrphans() throws IOException {
        return marked(io, orphanRoots, DIVERGED_MARK);
    }

    /** As {@link #divergedOrphans}, for the logs that could not be compared. */
    public List<Path> unverifiedOrphans() throws IOException {
        return marked(io, orphanRoots, UNVERIFIED_MARK);
    }

    static List<Path> marked(FileIo io, List<Path> roots, String mark) throws IOException {
        List<Path> marked = new ArrayList<>();
        for (Path root : roots) {
            for (String name : io.exists(root) ? io.list(root) : List.<String>of()) {
                Path directory = root.resolve(name);
                if (io.isDirectory(directory) && io.exists(directory.resolve(mark))) {
                    marked.add(directory);
                }
            }
        }
        return marked;
    }

    private void mark(GroupLog log, String name, String reason) throws IOException {
        Path directory = directory(log);
        io.createDirectories(directory);
        Path mark = directory.resolve(name);
        try (FileHandle file = io.exists(mark) ? io.open(mark) : io.create(mark)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap((reason + "\n").getBytes(StandardCharsets.UTF_8)), 0);
            file.force();
        }
        io.syncDirectory(directory);
        io.syncDirectory(Objects.requireNonNull(directory.getParent()));
    }
}
