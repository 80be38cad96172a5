package dev.balsa.chaos.cluster;

import java.io.Closeable;
import java.io.IOException;

/** Cleans up once: when it is closed, or else when the JVM exits. */
public final class ExitHook implements Closeable {
    private final Closeable cleanUp;
    private final Thread thread;

    public ExitHook(String name, Closeable cleanUp) {
        this.cleanUp = cleanUp;
        this.thread = Thread.ofPlatform().name(name).unstarted(() -> {
            try {
                cleanUp.close();
            } catch (IOException | RuntimeException e) {
                System.err.println("Cleanup failed; the next run will complete it: " + e.getMessage());
            }
        });
        Runtime.getRuntime().addShutdownHook(thread);
    }

    @Override
    public void close() throws IOException {
        try {
            if (!Runtime.getRuntime().removeShutdownHook(thread)) {
                return;
            }
        } catch (IllegalStateException e) {
            // The JVM is shutting down, so the hook cleans up.
            return;
        }
        cleanUp.close();
    }
}
