package dev.balsa.log.segment;

import dev.balsa.log.file.FileHandle;
import dev.balsa.log.file.SyncFailedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Performs a log's fsyncs and remembers a failure, after which the disk state is unknown and writes must stop. Writer
 * only.
 */
final class SegmentSyncs {
    private final SegmentDirectory directory;
    private @Nullable IOException failure;

    SegmentSyncs(SegmentDirectory directory) {
        this.directory = directory;
    }

    void force(FileHandle file) throws IOException {
        try {
            file.force();
            directory.onForced(file);
        } catch (IOException failed) {
            failure = new SyncFailedException("a file of " + directory.path() + " cannot be synced", failed);
            throw failure;
        }
    }

    void forceDirectory() throws IOException {
        try {
            directory.io.syncDirectory(directory.path());
        } catch (IOException failed) {
            failure = new SyncFailedException(directory.path() + " cannot be synced", failed);
            throw failure;
        }
    }

    void requireNoFailure() throws IOException {
        if (failure != null) {
            throw new IOException(
                    "a sync of " + directory.path() + " failed before; restart after checking the disk", failure);
        }
    }
}
