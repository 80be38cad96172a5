package dev.balsa.log.entry;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Signals that an encoded entry failed verification. Includes the file and position if known. */
public final class CorruptEntryException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable Path file;
    private final long position;

    public CorruptEntryException(String message) {
        super(message);
        this.file = null;
        this.position = -1;
    }

    /** @param position byte in {@code file} at which the corruption was detected; it may start earlier */
    public CorruptEntryException(Path file, long position, String message) {
        super(file + " at byte " + position + ": " + message);
        this.file = file;
        this.position = position;
    }

    /** Null if the bytes did not come from a known file. */
    public @Nullable Path file() {
        return file;
    }

    /** -1 when {@link #file} is null. */
    public long position() {
        return position;
    }
}
