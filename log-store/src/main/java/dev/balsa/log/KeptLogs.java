package dev.balsa.log;

import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Marks the logs that may hold the only copy of committed entries. When a marked log is dropped, its directory moves to
 * {@code orphans/} instead of being deleted. A mark is a file in that directory, so it survives restarts and the move.
 * All methods block, and a log must not be running while it is marked.
 */
public final class KeptLogs {
    private final FileIo io;
    private final List<StoreLayout> layouts;
    private final Function<GroupLog, StoreLayout> layoutOf;

    KeptLogs(FileIo io, List<StoreLayout> layouts, Function<GroupLog, StoreLayout> layoutOf) {
        this.io = io;
        this.layouts = List.copyOf(layouts);
        this.layoutOf = layoutOf;
    }

    public Path directory(GroupLog log) {
        return layoutOf.apply(log).group(log.descriptor());
    }

    /** Durably marks a log that could not be compared with its leader's. The reason is written for operators. */
    public void markUnverified(GroupLog log, String reason) throws IOException {
        mark(log, StoreLayout.UNVERIFIED_MARK, reason);
    }

    /** Durably marks a log with a committed entry that its leader lacks. The reason is written for operators. */
    public void markDiverged(GroupLog log, String reason) throws IOException {
        mark(log, StoreLayout.DIVERGED_MARK, reason);
    }

    public boolean hasDiverged(GroupLog log) throws IOException {
        return io.exists(directory(log).resolve(StoreLayout.DIVERGED_MARK));
    }

    /** Returns the directories of the diverged logs that have been dropped, until an operator removes them. */
    public List<Path> divergedOrphans() throws IOException {
        return orphans(StoreLayout.DIVERGED_MARK);
    }

    /** As {@link #divergedOrphans}, for the logs that could not be compared. */
    public List<Path> unverifiedOrphans() throws IOException {
        return orphans(StoreLayout.UNVERIFIED_MARK);
    }

    private List<Path> orphans(String mark) throws IOException {
        List<Path> marked = new ArrayList<>();
        for (StoreLayout layout : layouts) {
            for (String name : io.exists(layout.orphans()) ? io.list(layout.orphans()) : List.<String>of()) {
                Path directory = layout.orphans().resolve(name);
                if (io.isDirectory(directory) && io.exists(directory.resolve(mark))) {
                    marked.add(directory);
                }
            }
        }
        return marked;
    }

    private void mark(GroupLog log, String name, String reason) throws IOException {
        StoreLayout layout = layoutOf.apply(log);
        Path directory = directory(log);
        io.createDirectories(directory);
        Path mark = directory.resolve(name);
        try (FileHandle file = io.exists(mark) ? io.open(mark) : io.create(mark)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap((reason + "\n").getBytes(StandardCharsets.UTF_8)), 0);
            file.force();
        }
        io.syncDirectory(directory);
        io.syncDirectory(layout.topics());
    }
}
