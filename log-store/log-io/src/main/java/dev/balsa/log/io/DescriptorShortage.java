package dev.balsa.log.io;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Distinguishes a shortage of file descriptors from a disk failure, and waits for it to pass. */
public final class DescriptorShortage {
    /** The start of Linux's messages for EMFILE and ENFILE; Java does not expose errno. */
    private static final String REASON = "too many open files";

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    @FunctionalInterface
    interface Opening<T> {
        T open() throws IOException;
    }

    private DescriptorShortage() {}

    /** Whether an error message names a shortage of descriptors as its cause. */
    public static boolean isCauseOf(@Nullable String message) {
        return message != null && message.toLowerCase(Locale.ROOT).contains(REASON);
    }

    /** Repeats an operation that finds no free descriptor, until the timeout. */
    static <T> T await(Duration timeout, Opening<T> opening) throws IOException {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                return opening.open();
            } catch (FileSystemException e) {
                if (!isCauseOf(e.getReason()) || System.nanoTime() - startNanos >= timeout.toNanos()) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        }
    }
}
