package dev.balsa.log.segment;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

/**
 * Segment files in which a crash left data beyond the checkpoint. Replay overwrites that data in place: freeing it
 * first can take longer than the replay, since many file systems discard (TRIM) blocks file by file. Writer only.
 */
final class Leftovers {
    private final SegmentDirectory directory;
    private final Set<Path> files = new TreeSet<>();

    Leftovers(SegmentDirectory directory) {
        this.directory = directory;
    }

    void add(Path log) {
        files.add(log);
    }

    /** Returns whether the file has leftovers; the caller then overwrites them and truncates the rest. */
    boolean claim(Path log) {
        return files.remove(log);
    }

    /** Deletes the unclaimed files; returns whether there were any. */
    boolean delete() throws IOException {
        for (Path log : files) {
            directory.delete(log);
        }
        boolean any = !files.isEmpty();
        files.clear();
        return any;
    }
}
