package dev.balsa.log.io;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;

/** Distinguishes temporary disk-full errors from permanent disk failures. */
public final class DiskFull {
    private DiskFull() {}

    /**
     * Whether a write or file creation failed only for lack of space. Never true for a failed fsync, which may have
     * dropped pages and must not be retried.
     */
    public static boolean isCauseOf(IOException failure) {
        if (failure instanceof SyncFailedException) {
            return false;
        }
        return matchesReason(failure.getMessage())
                || (failure instanceof FileSystemException atFile && matchesReason(atFile.getReason()))
                || (failure.getCause() instanceof IOException cause && isCauseOf(cause));
    }

    /** Returns a disk-full error for the caller to handle, and throws any other. */
    public static IOException rethrowUnlessFull(IOException failure) throws IOException {
        if (!isCauseOf(failure)) {
            throw failure;
        }
        return failure;
    }

    private static boolean matchesReason(@Nullable String message) {
        return Errno.ENOSPC.isNamedIn(message) || Errno.EDQUOT.isNamedIn(message);
    }
}
