package dev.balsa.log.io;

import java.io.IOException;

/**
 * Signals a failed fsync, after which the disk contents are unknown. Linux marks the unwritten pages clean, so a retry
 * would succeed without writing them.
 */
public final class SyncFailedException extends IOException {
    private static final long serialVersionUID = 1L;

    public SyncFailedException(String message, IOException cause) {
        super(message + ": " + cause.getMessage(), cause);
    }
}
